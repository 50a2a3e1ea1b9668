// The built-in rules by which vedette tells of its own failures, as far as its brokers can.
import type { Entries } from '../../alerts/rules/things/entry.ts';

export const UPKEEP_RULES: Entries = {
  'dashboard-down': {
    severity: 'critical',
    metric: 'vedette.dashboard.down',
    threshold: 0.5,
    // A dashboard counts as silent after a minute.
    for: '1m',
    words: 'No installed dashboard has reported within a minute',
    message: 'No dashboard answers; the last one ran on {host}',
    why: 'The pages, the status pages and the URLs of scheduled jobs are down. Alerts still work. `journalctl -u vedette-dashboard` shows the reason.',
  },
  'dashboard-certificate': {
    metric: 'vedette.dashboard.certificate_failing',
    threshold: 0.5,
    words: 'The certificate of a dashboard cannot be renewed, or expires within two weeks',
    message: 'The certificate of the dashboard on {host} {reason}',
    why: 'Browsers and scheduled jobs refuse a certificate that has expired. `journalctl -u vedette-dashboard` shows each attempt to renew it.',
  },
  'backup-failing': {
    metric: 'vedette.backup.failing',
    threshold: 0.5,
    // A server that was switched off begins its missed backup when it starts.
    for: '1m',
    words: 'A nightly backup has failed or is late, or no backup has some shard',
    message: 'The backup of broker {host} {reason}',
    why: '`journalctl -u vedette-backup` shows the last runs, and `systemctl start vedette-backup` makes another.',
  },
  'nothing-watched': {
    metric: 'vedette.cluster.unwatched',
    threshold: 0.5,
    isPast: true,
    words: 'The brokers are back after all were down for more than five minutes',
    message: 'Nothing was watched for {reason}',
    why: 'No broker was running, so no alert was sent and no check ran. Agents have kept their samples. A heartbeat receiver tells of this while it lasts.',
  },
};
