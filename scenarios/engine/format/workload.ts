// The senders of a scenario, and the settings of its simulation.
import { duration, field, list, oneOf, orNull, type Read, record, text, whole } from '../fields.ts';

/** The ways in which samples can be untidy. docs/scenarios.md describes them. */
export const QUIRKS = [
  ...(['churn', 'resets', 'gaps', 'nan', 'labels'] as const),
  ...(['markers', 'late', 'repeats', 'corrections', 'shared-host', 'targets', 'deletions', 'senders'] as const),
];
export type Quirk = (typeof QUIRKS)[number];

export const workload = record({
  hosts: field('hosts', whole(1, 1000), 10, 'Agents that report'),
  exporters: field('exporters', whole(0, 1000), 0, 'Exporters whose samples come by remote write'),
  scraped: field('scraped', whole(0, 1000), 0, 'Targets that the agents share as one group, and scrape'),
  metrics: field('metrics', whole(1, 1000), 5, 'Series of each host, and pods of each exporter'),
  everyMs: field('every', duration, 1_000, 'Between two samples'),
  pastMs: field('past', duration, 0, 'Each sender begins with the samples of this much time before the run'),
  pastEveryMs: field('past-every', duration, 15_000, 'Between two of those samples'),
  scrapeFailsMs: field(
    'scrape-fails',
    orNull(duration),
    null as number | null,
    'After this time, the first exporter has only an `up` of 0',
  ),
  senderStopsMs: field(
    'sender-stops',
    orNull(duration),
    null as number | null,
    'After this time, the exporters send nothing',
  ),
  untidy: field('untidy', list(oneOf('quirk', QUIRKS)), [] as readonly Quirk[], 'The ways in which samples are untidy'),
});

export type Workload = Read<typeof workload>;

const instant = text(
  'time: write 2026-01-31T12:59:50Z',
  (given) => (/^2\d{3}-\d\d-\d\dT[\d:.]+Z$/.test(given) ? Date.parse(given) || undefined : undefined),
  (ms) => new Date(ms).toISOString(),
);

export const simulation = record({
  startMs: field('start', orNull(instant), null as number | null, 'The time at which the brokers start'),
  heartbeatMs: field('heartbeat', duration, 50, 'The heartbeat of Raft. An election begins after five to ten'),
  retentionMs: field('retention', orNull(duration), null as number | null, 'Of the history; default: for ever'),
  rollupsMs: field(
    'retention-rollups',
    orNull(duration),
    null as number | null,
    'Of rollups, and of samples that are 5s or more apart; default: retention',
  ),
  retentionBytes: field(
    'retention-bytes',
    orNull(whole(1, 2 ** 40)),
    null as number | null,
    'The size limit of the history of each broker',
  ),
  freeBytes: field(
    'free-bytes',
    orNull(whole(0, 2 ** 40)),
    null as number | null,
    'The free space on the disk of each broker',
  ),
  refusals: field(
    'remote-write-refusals',
    orNull(whole(0, 2 ** 30)),
    null as number | null,
    'The brokers send their rows on to a system that refuses so many requests',
  ),
  lostFiles: field('lost-files', whole(0, 100), 0, 'History files of shard 0 that every broker has lost'),
  logBytes: field(
    'log-bytes',
    orNull(whole(100, 2 ** 30)),
    null as number | null,
    'Each replica takes a snapshot after this many bytes of entries, and keeps no more of its log than it must',
  ),
});
