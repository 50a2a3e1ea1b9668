// The timer that reads the disks for an installed agent (../run/agent/read-disks.ts). A host without smartctl and LVM runs nothing.
import { existsSync, rmSync } from 'node:fs';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import { limits } from '../../core/base/limits.ts';
import { CONFIG_DIRECTORY, DISKS_DIRECTORY, DISKS_FILE, STATE_DIRECTORY } from './paths.ts';
import { run } from './system.ts';
import { commandLine, ISOLATION, SANDBOX } from './unit.ts';

const TIMER = 'vedette-disks.timer';
const SERVICE = 'vedette-disks.service';
const fileOf = (unit: string): string => `/etc/systemd/system/${unit}`;
const PROGRAMS = ['/usr/sbin/smartctl', '/usr/bin/smartctl', '/usr/local/sbin/smartctl', '/usr/local/bin/smartctl'];
/** Once the file exists, it must be renewed. */
const REASONS_TO_RUN = [...PROGRAMS, '/usr/sbin/lvm', '/sbin/lvm', DISKS_FILE];
const { everyMs, staleMs } = limits.disks;

/** It must never get PrivateDevices or ProtectClock, which would forbid it to open the disks. */
const serviceText = (program: string): string => `[Unit]
Description=vedette reads SMART and thin pools
${REASONS_TO_RUN.map((path) => `ConditionPathExists=|${path}`).join('\n')}

[Service]
Type=oneshot
ExecStart=${commandLine([program, 'read-disks'])}
User=root
TimeoutStartSec=${staleMs / 1000}
Nice=10

# ATA and SCSI need the first, NVMe and the device mapper the second, and MegaRAID the third.
CapabilityBoundingSet=CAP_SYS_RAWIO CAP_SYS_ADMIN CAP_MKNOD
StateDirectory=vedette/disks
UMask=0022
InaccessiblePaths=-${CONFIG_DIRECTORY} -${STATE_DIRECTORY}/kept
${ISOLATION}
SystemCallFilter=@system-service
${SANDBOX}
`;

const TIMER_TEXT = `[Unit]
Description=vedette reads SMART and thin pools, every ${everyMs / 60_000} minutes

[Timer]
OnActiveSec=1
OnUnitActiveSec=${everyMs / 1000}
AccuracySec=1

[Install]
WantedBy=timers.target
`;

/** @param program the path of `vedette`. */
export const disksTimerFiles = (program: string) => [
  { path: fileOf(SERVICE), text: serviceText(program), secret: false },
  { path: fileOf(TIMER), text: TIMER_TEXT, secret: false },
];

export function enableDisksTimer(): void {
  if (existsSync(fileOf(TIMER))) run('systemctl', ['enable', '--now', '--quiet', TIMER]);
}

/** Returns what it has removed. The readings go, too, because an agent would take them for ones that have stopped. */
export function removeDisksTimer(): string[] {
  if (!existsSync(fileOf(TIMER))) return [];
  if (isSystemdRunning()) {
    run('systemctl', ['disable', '--now', '--quiet', TIMER]);
    run('systemctl', ['stop', SERVICE]);
  }
  const paths = [fileOf(TIMER), fileOf(SERVICE), DISKS_DIRECTORY].filter((path) => existsSync(path));
  for (const path of paths) rmSync(path, { recursive: true });
  return paths;
}
