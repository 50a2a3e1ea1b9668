// The built-in rules about what `vedette read-disks` finds. core/host/disks judges it.
import { type Entries, IS_SET } from './entry.ts';

export const OF_DISKS: Entries = {
  'disk-failing': {
    ...IS_SET,
    metric: 'smartctl_device_problem',
    reasons: 'smartctl_device_problem_reason',
    for: '10s',
    severity: 'critical',
    staysIfGone: true,
    words: 'A disk fails its own assessment or a self-test, has bad sectors or new errors, or is worn out',
    message: 'Disk {labels.model_name} with the serial number {labels.serial_number} on {host} is failing: {reason}',
    why: 'It may soon lose data. Check your backup, and replace it. `smartctl -x` has the details. New errors count for three days, and a failed self-test until `smartctl -t long` passes.',
  },
  'thin-pool-full': {
    metric: 'lvm_thin_pool_used_ratio',
    threshold: 0.9,
    recover: 0.85,
    for: '30s',
    severity: 'critical',
    staysIfGone: true,
    words: 'A thin pool of LVM is more than {share} full',
    message: 'Thin pool {labels.pool} on {host} has used {value} of its room for {labels.part}',
    why: 'When it is full, writes to all its volumes hang or fail, although their file systems show free space. Run `lvextend` or `fstrim`, or remove snapshots.',
  },
  'disks-not-read': {
    ...IS_SET,
    metric: 'disks_problem',
    reasons: 'disks_problem_reason',
    // Longer than the timer's interval, so that one bad reading is quiet.
    for: '6m',
    words: 'The health of a disk or a thin pool cannot be read',
    message: 'The health of the disks of {host} is not known: {reason}',
    why: 'A disk may fail unnoticed, or has failed already. `journalctl -u vedette-disks` has the errors. `vedette install agent --disks off` ends the readings.',
  },
};
