// Limits of public status pages. See limits.ts.
export const statusPages = {
  /** The status pages of a cluster. More are refused. */
  max: 50,
  /** The checks on one page. More are refused. */
  checksMax: 100,
  /** The characters of a title or a public name. */
  nameLengthMax: 100,
  /** The notes of one page. A further one replaces the one that ended first. */
  notesMax: 50,
  /** The characters of a note. */
  noteLengthMax: 1_000,
  /** The days that a page shows. */
  days: 90,
  /** A page lists this many outages, and says so if there were more. */
  outagesMax: 20,
  /** Failures with less time between them are one outage. */
  outageGapMs: 5 * 60_000,
  /** While there are visitors, a dashboard reads the pages with their states, today's history, and that of earlier days at these intervals. */
  busy: { statesMs: 5_000, todayMs: 30_000, pastMs: 10 * 60_000 },
  /** The intervals without visitors. So the dashboard has something to show when the brokers fail. */
  idle: { statesMs: 60_000, historyMs: 6 * 60 * 60_000 },
  /** A page with older states says that it is out of date. */
  staleMs: 20_000,
  /** The longest time that the first visitors after a quiet time wait for the brokers. */
  waitMs: 2_000,
} as const;
