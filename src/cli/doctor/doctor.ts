// `vedette doctor`: looks for common problems on this host, and says how to solve them.
import { describeError } from '../../core/base/errors.ts';
import { localAddress, parseAddresses } from '../../core/base/text/units.ts';
import { findBrokers, listBrokers } from '../common/ask-brokers.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { adminCredentialsOf, credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { paintFor } from '../common/print/paint.ts';
import { printableLines } from '../common/print/printable.ts';
import { installedRoles, installedSettings, type Settings } from '../install/installed.ts';
import { fetchCoverage } from '../manage/services/fetch-coverage.ts';
import { checkBrokers } from './check-brokers.ts';
import { checkHistograms } from './check-histograms.ts';
import { checkCertificates, checkDisk, checkFileLimit, checkService, checkTimeSync } from './check-host.ts';
import { checkCoverage, checkLogCounts, checkOwnServices } from './check-services.ts';
import { checkTokens } from './check-tokens.ts';
import { checkHeartbeat, checkUpkeep } from './check-upkeep.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

export interface Finding {
  readonly about: string;
  /** `bad`: something does not work, or will soon fail. */
  readonly state: 'ok' | 'warning' | 'bad';
  readonly text: string;
  /** Instructions for the user. */
  readonly advice?: string;
}

export const doctorCommand: Command = {
  name: 'doctor',
  summary: SUMMARIES.doctor,
  flags: {
    brokers: { value: 'ADDR,…', help: 'gRPC addresses of some brokers; by default the installed or local ones' },
    data: { value: 'DIR', help: 'data directory; by default those of the installed services, or the current one' },
    ...credentialFlags,
    json: { help: 'print JSON' },
  },
  run: runDoctor,
};

async function runDoctor(values: Values): Promise<number> {
  const { installed, problems } = readInstalled();
  const all = (name: string) => [...new Set(installed.flatMap((each) => each[name] ?? []))];
  const certs = values.optional('certs') ?? all('certs')[0];
  const installedBrokers = [...all('brokers'), ...all('grpc').map(localAddress), ...all('join')].join();
  const brokers = values.optional('brokers') ?? installedBrokers;
  const hasToken = ['token', 'token-file'].some((name) => values.optional(name) !== undefined);
  // Only a broker has an `id`. On its host, the broker's key is used instead of the token of another service.
  const installedToken =
    hasToken || all('id').length > 0 ? {} : { token: all('token')[0], 'token-file': all('token-file')[0] };
  const found: Readonly<Record<string, string | undefined>> = { certs, ...installedToken };
  const credentials = { ...values, optional: (name: string) => found[name] ?? values.optional(name) };
  const seeds =
    brokers === '' ? await localBrokers(credentials).catch(() => []) : [...new Set(parseAddresses(brokers, 'brokers'))];
  const data = values.optional('data');
  const directories = data !== undefined ? [data] : installed.length > 0 ? all('data') : ['.'];
  const isOnlyAgent = installedRoles().join() === 'agent';

  const findings: Finding[] = [
    ...installedRoles().map(checkService),
    ...problems,
    ...checkLogCounts(),
    ...directories.flatMap(checkDisk),
    checkTimeSync(),
    checkFileLimit(),
    ...(certs === undefined ? [] : checkCertificates(certs)),
  ];
  // These run side by side, so that the user waits only once for a silent broker.
  const asked = await Promise.all([
    checkBrokers(seeds, () => adminCredentialsOf(credentials), !isOnlyAgent),
    // An agent's token may not list receivers.
    seeds.length > 0 && !isOnlyAgent ? checkCluster({ ...credentials, text: () => seeds.join() }) : [],
  ]);
  findings.push(...asked.flat());
  if (isOnlyAgent) findings.push(...installed.flatMap(checkOwnServices));
  printAnswer(values, { findings }, () => findings.map(textOf).join(''));
  return findings.some(({ state }) => state === 'bad') ? 1 : 0;
}

/** Looks where the other commands look by default. A cluster of `vedette up` may use only some of these addresses. */
async function localBrokers(values: Values): Promise<string[]> {
  const brokers = await listBrokers(parseAddresses(brokersFlag.default ?? '', 'brokers'), adminCredentialsOf(values));
  return brokers.flatMap(({ grpcAddress }) => grpcAddress || []);
}

async function checkCluster(values: Values): Promise<Finding[]> {
  const asking = findBrokers(values);
  return [
    ...(await asking.then(checkUpkeep).catch((error) => [unchecked('upkeep', 'backups and certificates', error)])),
    await asking.then(checkHeartbeat).catch((error) => unchecked('heartbeat', 'the receivers', error)),
    ...(await asking.then(checkTokens).catch((error) => [unchecked('tokens', 'the tokens', error)])),
    ...(await asking.then(checkHistograms).catch((error) => [unchecked('histograms', 'rules and panels', error)])),
    ...(await asking.then(fetchCoverage).then(checkCoverage, (error) => [unchecked('watching', 'services', error)])),
  ];
}

function unchecked(about: string, what: string, error: unknown): Finding {
  return { about, state: 'warning', text: `${what} were not checked: ${describeError(error)}` };
}

function readInstalled(): { readonly installed: readonly Settings[]; readonly problems: readonly Finding[] } {
  try {
    return { installed: installedSettings(), problems: [] };
  } catch (error) {
    const advice = 'Use sudo to check the installed services';
    return { installed: [], problems: [{ about: 'service', state: 'warning', text: describeError(error), advice }] };
  }
}

const MARKS = { ok: ['✔', 'green'], warning: ['!', 'yellow'], bad: ['✘', 'red'] } as const;

function textOf({ about, state, text, advice }: Finding): string {
  const [mark, colour] = MARKS[state];
  const lines = printableLines(`${[text, ...(advice?.split('\n') ?? [])].join(`\n${' '.repeat(16)}`)}\n`);
  return `${paintFor(process.stdout)(colour, mark)} ${about.padEnd(13)} ${lines}`;
}
