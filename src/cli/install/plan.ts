// The plan of `vedette install`: the files to write and the command to run. With --print, it is only printed.
import { invalidArgument } from '../../core/base/errors.ts';
import { parseNames } from '../../core/host/log-search/scope.ts';
import { challengeAddress } from '../manage/access/domain.ts';
import { disksFileOf } from '../run/agent/own-pages.ts';
import { isPlainWord } from '../common/files/yaml.ts';
import { shutdownUnitFile } from './shutdown-unit.ts';
import { disksTimerFiles } from './disks-timer.ts';
import { logsRelayFile, relayFiles } from './relays.ts';
import { type Role, ROLES } from './roles.ts';
import {
  ACME_DIRECTORY,
  CERTIFICATE_DIRECTORY,
  configFile,
  DISKS_FILE,
  PROGRAM_DIRECTORY,
  STATE_DIRECTORY,
  tokenFileOf,
  unitFile,
} from './paths.ts';
import { dataDirectoryOf, JOURNAL_GROUP, serviceUser, unitText } from './unit.ts';

export interface Program {
  /** The directory of the running program. */
  readonly root: string;
  /** The Node.js that came with the program. Null if the program uses the Node.js of the host; then the program is not copied. */
  readonly node: string | null;
  /** True if it is the Debian package, and PROGRAM_DIRECTORY leads to it. */
  readonly isLinked?: boolean;
}

export interface PlannedFile {
  readonly path: string;
  readonly text: string;
  /** True if only root and the service may read it. */
  readonly secret: boolean;
}

export interface Plan {
  /** The directory to copy to PROGRAM_DIRECTORY. Null if the program already runs from there, or has no Node.js of its own. */
  readonly copyFrom: string | null;
  /** Certificates and tokens to copy, as destination → source. The two are equal if a file is already in place. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly files: readonly PlannedFile[];
  readonly hasDisksTimer: boolean;
  readonly dataDirectory: string | null;
  /** The command that starts the process without systemd. */
  readonly command: readonly string[];
}

/** The files of `vedette certs init` that each role needs. */
const CERTIFICATES: Readonly<Record<Role, readonly string[]>> = {
  agent: ['ca.crt'],
  broker: ['ca.crt', 'broker.crt', 'broker.key'],
  dashboard: ['ca.crt', 'dashboard.crt', 'dashboard.key'],
};

/** Flags with addresses that a service listens on. The advice for a used port 80 covers `listen`, too, so it comes first. */
export const LISTEN_FLAGS = ['grpc', 'http', 'acme-listen', 'listen', 'node-metrics-listen'] as const;

/** The directory from which services run the program. */
export const homeOf = ({ root, node }: Program): string => (node === null ? root : PROGRAM_DIRECTORY);

const isSet = (value = ''): boolean => /^(?:true|1|yes|on)$/i.test(value);

/** @param settings flags and their values, without defaults. Paths are absolute. */
export function planInstall(role: Role, settings: ReadonlyMap<string, string>, program: Program): Plan {
  const config = new Map(settings);
  const secrets: Record<string, string> = {};
  const [certs, tokenFile] = [settings.get('certs'), settings.get('token-file')];
  if (certs !== undefined) {
    config.set('certs', CERTIFICATE_DIRECTORY);
    for (const name of CERTIFICATES[role]) secrets[`${CERTIFICATE_DIRECTORY}/${name}`] = `${certs}/${name}`;
  }
  if (tokenFile !== undefined) {
    const own = tokenFileOf(role);
    config.set('token-file', own);
    secrets[own] = tokenFile;
  }

  if (config.has('domain')) {
    config.set('acme-dir', ACME_DIRECTORY);
    if (!config.has('acme-listen')) config.set('acme-listen', challengeAddress(config.get('listen')));
  }

  const home = homeOf(program);
  const command = [`${home}/bin/vedette`, role, '--config', configFile(role)];
  const dataDirectory = config.get('data') ?? null;
  if (dataDirectory !== null) checkDataDirectory(role, dataDirectory);
  const user = serviceUser(role);
  const listens = LISTEN_FLAGS.flatMap((flag) => config.get(flag) ?? []);
  const logs = parseNames(config.get('logs') ?? '', 'logs');
  const textFlags = isSet(config.get('journal')) ? ['--journal'] : [];
  const lineFlags = [...textFlags, ...logs.map((pattern) => `--logs=${pattern}`)];
  const readsJournal = lineFlags.length > 0;
  const runsScripts = Boolean(config.get('scripts'));
  const mayPing = runsScripts || isSet(config.get('run-checks'));
  const groups = readsJournal ? `--groups=${JOURNAL_GROUP}` : '--clear-groups';
  const hasRelays = role === 'agent' && !/^(?:off|false)$/i.test(config.get('containers') ?? '');
  const countsLogs = config.has('count-logs')
    ? isSet(config.get('count-logs'))
    : role === 'agent' && config.get('watch') !== 'basic';
  const relayFlags = countsLogs ? [...lineFlags, '--count-logs'] : lineFlags;
  const countFlags = hasRelays ? textFlags : [...textFlags, '--containers=off'];
  const hasDisksTimer = role === 'agent' && disksFileOf(config.get('disks')) === DISKS_FILE;
  return {
    copyFrom: home === program.root || program.isLinked ? null : program.root,
    secrets,
    files: [
      { path: configFile(role), text: yamlOf(config), secret: true },
      {
        path: unitFile(role),
        text: unitText({ role, command, dataDirectory, listens, readsJournal, mayPing, runsScripts }),
        secret: false,
      },
      ...(hasRelays ? relayFiles(`${home}/bin/vedette`, relayFlags) : []),
      ...(countsLogs ? [logsRelayFile(`${home}/bin/vedette`, countFlags)] : []),
      ...(role === 'agent' ? [shutdownUnitFile] : []),
      ...(hasDisksTimer ? disksTimerFiles(`${home}/bin/vedette`) : []),
    ],
    hasDisksTimer,
    dataDirectory,
    command: ['setpriv', `--reuid=${user}`, `--regid=${user}`, groups, ...command],
  };
}

function checkDataDirectory(role: Role, directory: string): void {
  const refuse = (why: string) => invalidArgument('data', `--data ${directory}: ${why}. Use ${dataDirectoryOf(role)}`);
  if (directory === STATE_DIRECTORY) throw refuse('all services share this directory');
  const owner = ROLES.find((each) => `${directory}/`.startsWith(`${dataDirectoryOf(each)}/`)) ?? role;
  if (owner !== role) throw refuse(`this directory belongs to the ${owner}`);
  if (/^\/(home|root|tmp|var\/tmp)\//.test(`${directory}/`))
    throw refuse('services cannot keep data in home directories or temporary ones');
}

const withoutSecrets = (text: string): string =>
  text.replace(/^token: .*/m, 'token: (hidden)').replace(/:\/\/[^/\s]*@/g, '://(hidden)@');

export function describePlan({ copyFrom, secrets, files }: Plan): string {
  const copies = Object.entries({ ...(copyFrom === null ? {} : { [PROGRAM_DIRECTORY]: copyFrom }), ...secrets });
  return [
    ...copies.filter(([to, from]) => to !== from).map(([to, from]) => `# ${to}: a copy of ${from}\n`),
    ...files.map(({ path, text }) => `# ${path}\n${withoutSecrets(text)}`),
  ].join('\n');
}

/** JSON strings are valid in YAML. Without quotes, a host id such as 007 would become a number, and `null` would be no value. */
export const yamlOf = (config: ReadonlyMap<string, string>): string =>
  [...config].map(([name, value]) => `${name}: ${isPlainWord(value) ? value : JSON.stringify(value)}\n`).join('');
