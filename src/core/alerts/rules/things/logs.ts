// The built-in rules about the logs of units and containers. The agent judges them (core/host/log-failures).
import { limits } from '../../../base/limits.ts';
import { type Entries, IS_SET } from './entry.ts';

/** A series has only one of the two labels. */
const SOURCE = '{labels.systemd.unit.name} {labels.container.name} on {host}';

export const OF_LOGS: Entries = {
  'logs-failures': {
    ...IS_SET,
    metric: 'log.failing',
    for: `${limits.logFailures.proofMs / 1000}s`,
    parts: 'log.failing.part',
    isSymptom: true,
    knowsCause: false,
    words: 'A unit or a container keeps logging a new kind of failure, or a usual one far more often',
    message: `The log of ${SOURCE} repeats a new error`,
    resolved: `The log of ${SOURCE} no longer repeats the error`,
    why: 'Some of its work fails again and again. Its log shows which.',
  },
  'logs-not-read': {
    ...IS_SET,
    metric: 'log.counts.stopped',
    for: '1m',
    // A new agent reports no value until it knows.
    needsWatching: false,
    words: 'The process that counts requests and failures in logs has stopped, or hangs',
    message: 'vedette has stopped reading the logs of {host}, so failing requests go untold',
    resolved: 'vedette reads the logs of {host} again',
    why: 'Alerts from these logs neither begin nor end. See `journalctl -u vedette-logs`, and restart that service. `--count-logs off` ends the readings.',
  },
};
