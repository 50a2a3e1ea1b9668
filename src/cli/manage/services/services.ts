// `vedette services`: what agents have found, and how far it is watched.
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { matchNames } from '../../../core/data/model/names.ts';
import { type Covered, gapsOf, namesOfServices } from '../../../core/host/services/coverage.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { print, succeed } from '../../common/print/output.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { runAction } from '../../common/actions.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { credentialFlags } from '../../common/connect.ts';
import type { Command, Values } from '../../common/flags.ts';
import type { Style } from '../../common/print/paint.ts';
import { printable } from '../../common/print/printable.ts';
import { cell, table } from '../../common/print/table.ts';
import { SUMMARIES } from '../../summaries.ts';
import { gapText } from './coverage-text.ts';
import { type Coverage, fetchCoverage } from './fetch-coverage.ts';

type Words = readonly string[];

const NAMED = 10;
const WATCHED = { full: 'outages, figures', outages: 'outages', none: '–' } as const;
const STYLES: Partial<Record<Covered['health'], Style>> = { up: 'green', down: 'red', failing: 'red' };

const wordOf = ({ name, port }: Covered): string => `${name}:${port}`;

const notFound = (text: string, { lacking }: Coverage): VedetteError =>
  new VedetteError('NOT_FOUND', lacking === '' ? text : `${text} (the list is incomplete: ${lacking})`);

function onHosts(coverage: Coverage, pattern: string): Covered[] {
  const isWanted = matchNames([pattern]);
  if (coverage.hostIds.some(isWanted)) return coverage.services.filter(({ host }) => isWanted(host));
  const advice = didYouMean(pattern, coverage.hostIds, '"vedette hosts" lists them');
  throw notFound(`there is no host ${JSON.stringify(pattern)}${advice}`, coverage);
}

/** Finds the services that the words HOST NAME[:PORT] mean; at least one. */
async function choose(values: Values, [host, word, extra]: Words) {
  if (host === undefined || word === undefined || extra !== undefined)
    throw invalidArgument('words', `write vedette services ${values.words[0]} HOST NAME[:PORT], such as web-1 redis`);
  const ask = await findBrokers(values);
  const coverage = await fetchCoverage(ask);
  const all = onHosts(coverage, host);
  const chosen = all.filter((one) => word === one.name || word === wordOf(one));
  if (chosen.length > 0) return { ask, chosen };
  const known = shortList([...new Set(all.map(wordOf))], NAMED) || 'none';
  throw notFound(`${host} has no service ${JSON.stringify(word)}; it has ${known}`, coverage);
}

async function list(values: Values, [pattern, extra]: Words): Promise<number> {
  if (extra !== undefined) throw invalidArgument('words', 'write vedette services list [HOST]');
  const coverage = await fetchCoverage(await findBrokers(values));
  const { lacking } = coverage;
  const services = pattern === undefined ? coverage.services : onHosts(coverage, pattern);
  if (values.switch('json'))
    return succeed(values, { services, complete: lacking === '', ...(lacking && { incompleteReason: lacking }) }, '');
  const rows = services.map(({ host, name, port, health, watch }) => [
    cell(host),
    cell(name),
    cell(`${port || '–'}`),
    cell(health, STYLES[health]),
    cell(WATCHED[watch]),
  ]);
  print(
    rows.length === 0 ? 'No service is known.\n' : table(['host', 'service', 'port', 'state', 'watched for'], rows),
  );
  for (const gap of gapsOf(services)) print(`\n${gapText(gap)}`);
  if (lacking !== '') print(`\nThe list is incomplete: ${printable(lacking)}.\n`);
  return 0;
}

async function forget(values: Values, words: Words): Promise<number> {
  const { ask, chosen } = await choose(values, words);
  const [service, second] = chosen;
  if (service === undefined || second !== undefined) {
    const choices = chosen.map((one) => `${one.host} ${wordOf(one)}`);
    throw invalidArgument('words', `${words.join(' ')} fits several services; name one: ${shortList(choices, NAMED)}`);
  }
  const { host, name, port } = service;
  const answer = await ask('POST /api/v1/services/forget', { body: { host, name, port } });
  return succeed(values, answer, `${namesOfServices(chosen)} is forgotten. If it comes back, it is watched again`);
}

async function dismiss(values: Values, words: Words): Promise<number> {
  const { ask, chosen } = await choose(values, words);
  const dismissed = !values.switch('undo');
  const services = chosen.map(({ host, name, port }) => ({ host, name, port }));
  const answer = await ask('POST /api/v1/services/dismissals', { body: { services, dismissed } });
  const names = namesOfServices(chosen.filter(({ watch }) => !dismissed || watch !== 'full'));
  return succeed(values, answer, dismissed ? `Dismissed: ${names}. --undo takes that back` : `Not dismissed: ${names}`);
}

/** Loaded on demand, because it brings the readers of the agent with it. */
const connect = async (values: Values, words: Words): Promise<number> =>
  (await import('./connect.ts')).connect(values, words);

export const servicesCommand: Command = {
  name: 'services',
  summary: SUMMARIES.services,
  words: 'list [HOST] | connect [NAME[:PORT]] | forget HOST NAME[:PORT] | dismiss HOST NAME[:PORT]',
  details:
    'connect creates the role, account, status page or password file that the agent of this host lacks; it needs root, and asks first. forget ends the alert about a service that was removed on purpose. dismiss accepts that a service is not watched, or has no figures. HOST may be a glob.',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    yes: { help: 'connect: make the changes without asking' },
    'dry-run': { help: 'connect: only show the changes' },
    undo: { help: 'dismiss: take the dismissal back' },
    json: { help: 'print JSON' },
  },
  run: runAction('services', { list, connect, forget, dismiss }),
};
