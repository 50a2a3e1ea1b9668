// The systemd unit of an installed process.
import { invalidArgument } from '../../core/base/errors.ts';
import { splitAddress } from '../../core/base/text/units.ts';
import { STATE_DIRECTORY } from './paths.ts';
import type { Role } from './roles.ts';

/** Each role has its own system user, so that a dashboard or an agent cannot read the key and the data of a broker on the same host. */
export const serviceUser = (role: Role): string => `vedette-${role}`;
export const JOURNAL_GROUP = 'systemd-journal';

export const dataDirectoryOf = (role: Role): string => `${STATE_DIRECTORY}/${role}`;

export interface UnitOptions {
  readonly role: Role;
  /** The program and its arguments. */
  readonly command: readonly string[];
  readonly dataDirectory: string | null;
  /** Addresses that the process listens on. */
  readonly listens: readonly string[];
  readonly readsJournal: boolean;
  /** True for an agent that runs checks or scripts. The program `ping` cannot gain its right in the sandbox, so it must inherit it. */
  readonly mayPing: boolean;
  /** Plugins need temporary files, and many ignore TMPDIR. */
  readonly runsScripts: boolean;
}

/**
 * The agent runs without these settings, because it measures all file systems, and asks the kernel about the clock. It must never get
 * ProtectProc or PrivatePIDs, which would hide the programs of other users.
 */
const HIDE_HOST = ['ProtectHome=yes', 'PrivateTmp=yes', 'PrivateDevices=yes', 'ProtectClock=yes'];
/** Without CAP_SYS_TIME, these calls can only read. */
const CLOCK_CALLS = ' adjtimex clock_adjtime clock_adjtime64';

const STOPS_FIRST = `# Units stop in the opposite order, and the agent needs these to announce a shutdown.
After=dbus.service vedette-broker.service
`;

const RUNTIME = '/run/vedette-agent';
/** A killed agent leaves rows and their schemas there (queue-tails.ts). The host may shut down before the next agent finds them. */
export const KEEP_TAILS = [
  'cd "$0" || exit',
  `[ -s schemas ] && [ -s ${RUNTIME}/schemas ] && [ "$(head -c $(wc -c <schemas) ${RUNTIME}/schemas | cksum)" = "$(cksum <schemas)" ] && cat ${RUNTIME}/schemas 1<>schemas`,
  `for file in */*.q; do [ -s $file ] || [ ! -s ${RUNTIME}/$file ] || cp ${RUNTIME}/$file $file; done`,
].join('; ');

const runtimeLines = (data: string): string => `RuntimeDirectory=vedette-agent
RuntimeDirectoryMode=0750
RuntimeDirectoryPreserve=yes
Environment=VEDETTE_RUNTIME_DIRECTORY=${RUNTIME}
ExecStopPost=-${commandLine(['/bin/sh', '-c', KEEP_TAILS, data])}
`;

/** All services have these. Code that V8 compiles needs memory that is writable and executable, so MemoryDenyWriteExecute cannot be set. */
export const SANDBOX = `SystemCallArchitectures=native
SystemCallErrorNumber=EPERM
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
NoNewPrivileges=yes
LockPersonality=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes`;

/** For the units that have more rights than the agent. They get no network, and cannot change the host's files. */
export const ISOLATION = `PrivateNetwork=yes
IPAddressDeny=any
RestrictAddressFamilies=AF_UNIX
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes`;

export function unitText(options: UnitOptions): string {
  const { role, command, dataDirectory, listens, readsJournal, mayPing, runsScripts } = options;
  const needsPrivilege = listens.some((address) => splitAddress(address).port < 1024);
  const capability = [...(needsPrivilege ? ['CAP_NET_BIND_SERVICE'] : []), ...(mayPing ? ['CAP_NET_RAW'] : [])].join(
    ' ',
  );
  const isElsewhere = dataDirectory !== null && dataDirectory !== dataDirectoryOf(role);
  return `[Unit]
Description=vedette ${role}
Wants=network-online.target
After=network-online.target
${role === 'agent' ? STOPS_FIRST : ''}StartLimitIntervalSec=0

[Service]
ExecStart=${commandLine(command)}
User=${serviceUser(role)}
${readsJournal ? `SupplementaryGroups=${JOURNAL_GROUP}\n` : ''}# Retries after every error: at boot, an address or a disk may come late.
Restart=on-failure
RestartSec=3
TimeoutStopSec=15
LimitNOFILE=65536
# Once it has started, the process turns on a watchdog, which ends it if it hangs.
NotifyAccess=all
WatchdogSignal=SIGKILL

${role === 'agent' ? runtimeLines(dataDirectory ?? dataDirectoryOf(role)) : ''}StateDirectory=vedette/${role}
StateDirectoryMode=0750
${isElsewhere ? `ReadWritePaths=${quoted(dataDirectory)}\n` : ''}ProtectSystem=strict
${runsScripts ? 'ReadWritePaths=-/tmp -/var/tmp\nEnvironment=TMPDIR=/tmp\n' : ''}${(role === 'agent' ? ['ProtectHome=read-only'] : HIDE_HOST).join('\n')}
CapabilityBoundingSet=${capability}
AmbientCapabilities=${capability}
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
SystemCallFilter=@system-service${role === 'agent' ? CLOCK_CALLS : ''}
${SANDBOX}
UMask=0027

[Install]
WantedBy=multi-user.target
`;
}

/** systemd expands $ only in the arguments of a command. It refuses a program with quotes or backslashes in its path, so a shell runs that one. */
export function commandLine(command: readonly string[]): string {
  const [program = '', ...args] = /["'\\]/.test(command[0] ?? '') ? ['/bin/sh', ...command] : command;
  return [program, ...args.map((arg) => arg.replaceAll('$', '$$$$'))].map(quoted).join(' ');
}

/** Quotes a word for a unit file. % is doubled, because systemd would expand it. */
export function quoted(word: string): string {
  if (/\p{Cc}/u.test(word))
    throw invalidArgument(
      'data',
      `systemd cannot use ${JSON.stringify(word)}: choose a path without control characters`,
    );
  const escaped = word.replaceAll('%', '%%').replace(/["\\]/g, '\\$&');
  return /[\s"'\\]/.test(word) ? `"${escaped}"` : escaped;
}
