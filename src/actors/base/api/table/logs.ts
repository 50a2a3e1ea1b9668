// The route for searches in the logs of hosts.
import { limits } from '../../../../core/base/limits.ts';
import type { Entries } from './entry.ts';

const TIME = 'Milliseconds since 1970, an RFC 3339 time, or a duration before now such as `-5m`.';
const { findMs, answerMs, lines, linesMax } = limits.logSearch;

export const logs = {
  'GET /api/v1/logs': {
    summary: 'Searches the logs of the hosts whose agents have `--logs`, and returns the newest lines that match.',
    at: 'forwarded',
    access: 'operator',
    query: {
      host: { about: 'Names and globs, with commas. By default, all hosts.' },
      unit: { about: 'Likewise. Without `unit` and `container`, all of both are searched.' },
      container: { about: 'Likewise.' },
      text: { about: 'Plain text that a line must contain, in any case.' },
      priority: { about: 'The least urgent priority, from `emerg` (0) to `debug` (7).' },
      from: { about: `${TIME} By default, an hour before the end.` },
      to: { about: `${TIME} By default, there is no end.` },
      limit: { about: `The most lines: ${lines} by default, and up to ${linesMax}.`, type: 'integer' },
      follow: { about: '`start`, and then `next` of the last answer. Each answer has the lines since the last one.' },
    },
    answer: 'LogLines',
    waitMs: 2 * findMs + answerMs,
  },
} as const satisfies Entries;
