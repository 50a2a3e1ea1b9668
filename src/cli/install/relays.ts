// The relays through which an installed agent asks Docker and Podman (transports/containers/relay.ts). Each has a path unit, which starts
// it when the engine's socket appears. So a host without that engine runs nothing. The service that counts log lines is a relay, too.
import { existsSync, rmSync, statSync } from 'node:fs';
import { ENGINE_SOCKETS } from '../../actors/transports/containers/find-engine.ts';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import { type Runtime, RUNTIMES } from '../../core/host/containers/container.ts';
import { run } from './system.ts';
import { CONFIG_DIRECTORY, LOG_COUNTS_FILE, LOGS_UNIT, STATE_DIRECTORY } from './paths.ts';
import { commandLine, ISOLATION, JOURNAL_GROUP, SANDBOX, serviceUser } from './unit.ts';

const UNIT_DIRECTORY = '/etc/systemd/system';
const UNITS = [LOGS_UNIT, ...RUNTIMES.flatMap((runtime) => [`vedette-${runtime}.path`, `vedette-${runtime}.service`])];
const GROUP_MAY_WRITE = 0o020;

/** The group that may use the engine's socket; null if only root may. Podman's is in a directory that only root can enter. */
function groupOf(runtime: Runtime): string | null {
  if (runtime === 'podman') return null;
  const socket = statSync(ENGINE_SOCKETS.docker, { throwIfNoEntry: false });
  if (socket === undefined) return 'docker';
  return (socket.mode & GROUP_MAY_WRITE) === 0 ? null : String(socket.gid);
}

/** Docker's socket is a link if Podman stands in for it. */
const pathText = (runtime: Runtime): string => `[Unit]
Description=vedette waits for ${runtime}
ConditionPathIsSymbolicLink=!${ENGINE_SOCKETS[runtime]}

[Path]
PathExists=${ENGINE_SOCKETS[runtime]}

[Install]
WantedBy=multi-user.target
`;

/**
 * It has the agent's group, so that only the agent can reach its socket. That group may also read the agent's token, which is hidden.
 * With RuntimeDirectoryPreserve, systemd would move the socket of a dynamic user to where only root can reach it.
 */
function serviceText(runtime: Runtime, command: readonly string[]): string {
  const group = groupOf(runtime);
  return `[Unit]
Description=vedette relay of ${runtime}
StartLimitIntervalSec=0

[Service]
ExecStart=${commandLine(command)}
${group === null ? 'User=root' : `DynamicUser=yes\nSupplementaryGroups=${group}`}
Group=${serviceUser('agent')}
Restart=on-failure
RestartSec=3

RuntimeDirectory=vedette-${runtime}
RuntimeDirectoryMode=0750
UMask=0007
InaccessiblePaths=-${CONFIG_DIRECTORY} -${STATE_DIRECTORY}
${ISOLATION}
PrivateDevices=yes
ProtectClock=yes
CapabilityBoundingSet=
SystemCallFilter=@system-service
${SANDBOX}
`;
}

/** @param program the path of `vedette`. @param flags say which log lines the relays pass on. */
export const relayFiles = (program: string, flags: readonly string[]) =>
  RUNTIMES.flatMap((runtime) => {
    const command = [program, 'engine-relay', runtime, ...flags];
    const base = `${UNIT_DIRECTORY}/vedette-${runtime}`;
    return [
      { path: `${base}.path`, text: pathText(runtime), secret: false },
      { path: `${base}.service`, text: serviceText(runtime, command), secret: false },
    ];
  });

/** It is not root, so its capabilities let it read, but not write. It must never get ProtectProc or PrivateUsers. */
const logsText = (command: readonly string[]): string => `[Unit]
Description=vedette counts requests and failures in logs
StartLimitIntervalSec=0

[Service]
ExecStart=${commandLine(command)}
DynamicUser=yes
User=vedette-logs
Group=${serviceUser('agent')}
SupplementaryGroups=${JOURNAL_GROUP}
Restart=always
RestartSec=3

# The first opens logs of any mode. The second shows which files a process has open.
CapabilityBoundingSet=CAP_DAC_READ_SEARCH CAP_SYS_PTRACE
AmbientCapabilities=CAP_DAC_READ_SEARCH CAP_SYS_PTRACE
SystemCallFilter=@system-service
# These are the other uses of the two capabilities.
SystemCallFilter=~@debug @ipc @privileged @resources get_robust_list kcmp link linkat userfaultfd
# It serves nobody. io_uring, which is in @aio, would get around these filters.
SystemCallFilter=~@aio @keyring accept accept4 bind listen mknod mknodat symlink symlinkat
SystemCallFilter=pipe pipe2
# Its memory has lines of logs.
LimitCORE=0
RuntimeDirectory=vedette-logs
RuntimeDirectoryMode=0750
InaccessiblePaths=-${CONFIG_DIRECTORY} -${STATE_DIRECTORY}
InaccessiblePaths=-/etc/shadow -/etc/shadow- -/etc/gshadow -/etc/gshadow- -/etc/ssh -/etc/ssl/private -/etc/letsencrypt
${ISOLATION}
PrivateDevices=yes
ProtectClock=yes
${SANDBOX}

[Install]
WantedBy=multi-user.target
`;

export const logsRelayFile = (program: string, flags: readonly string[]) => ({
  path: `${UNIT_DIRECTORY}/${LOGS_UNIT}`,
  text: logsText([program, 'count-logs', `--to=${LOG_COUNTS_FILE}`, ...flags]),
  secret: false,
});

const installedUnits = (): string[] => UNITS.filter((unit) => existsSync(`${UNIT_DIRECTORY}/${unit}`));

/** Those that run start again, with their new program and flags. */
export function restartRelays(): void {
  const services = installedUnits().filter((unit) => unit.endsWith('.service'));
  if (services.length > 0) run('systemctl', ['try-restart', ...services]);
}

export function enableRelays(): void {
  const units = installedUnits().filter((unit) => unit.endsWith('.path') || unit === LOGS_UNIT);
  if (units.length > 0) run('systemctl', ['enable', '--now', '--quiet', ...units]);
}

/** Returns the files that it has removed. @param kept these stay. */
export function removeRelays(kept: readonly { readonly path: string }[] = []): string[] {
  const units = installedUnits().filter((unit) => !kept.some(({ path }) => path === `${UNIT_DIRECTORY}/${unit}`));
  // A path unit comes before its service, which it would start again.
  if (isSystemdRunning()) for (const unit of units) run('systemctl', ['disable', '--now', '--quiet', unit]);
  const files = units.map((unit) => `${UNIT_DIRECTORY}/${unit}`);
  for (const file of files) rmSync(file);
  return files;
}
