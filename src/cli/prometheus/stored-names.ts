// Shows a Prometheus with the names that its targets have in vedette. On a second machine, `localhost:9100` is stored as `web-2:9100`, so its
// past must go there, and be compared with that (core/features/names/writers.ts).
import { hostname } from 'node:os';
import type { HostAnswer } from '../../actors/query/queries/fetch-hosts.ts';
import { createIsNear } from '../../actors/transports/host/near.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { type HostId, parseHostName } from '../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../core/base/instances.ts';
import { isObject } from '../../core/base/is-object.ts';
import { isLocalName } from '../../core/base/net/local-name.ts';
import { shortList } from '../../core/base/text/units.ts';
import { prometheus } from '../../core/data/proto/proto.ts';
import { ownIdOf } from '../../core/features/names/writers.ts';
import { hostFinder } from '../../core/features/checks/owner.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import type { Values } from '../common/flags.ts';
import { hint } from '../common/process/process.ts';
import { anyOf } from './compare/comparison.ts';
import type { Api, Prometheus } from './systems.ts';

/** The id of the host on which Prometheus runs; '' if no machine, or several, fit. @param writers those of its local names. */
async function machineOf(
  values: Values,
  { name: url }: Prometheus,
  agents: readonly HostAnswer[],
  writers: readonly string[],
): Promise<string> {
  const given = values.optional('host-id');
  if (given !== undefined) return parseHostName(given, 'host-id');
  const name = (await createIsNear(createRealClock())(url)) ? hostname() : new URL(url).hostname;
  const fitting = agents.filter((agent) => hostFinder([agent])(name) !== '');
  // One machine may run a second agent, such as for scraping. Clones with one hostname differ in their addresses.
  if (new Set(fitting.map(({ addresses }) => String(addresses))).size > 1) return '';
  return (fitting.find(({ hostId }) => writers.includes(hostId)) ?? fitting[0])?.hostId ?? '';
}

/** Copies an answer. @param change returns the new `instance`, or null to leave out the series, the target or the alert. */
function withInstances(value: unknown, change: (instance: string) => string | null): unknown {
  const isKept = (item: unknown): boolean => {
    const labels = isObject(item) ? (item['metric'] ?? item['labels']) : null;
    return !isObject(labels) || typeof labels['instance'] !== 'string' || change(labels['instance']) !== null;
  };
  if (Array.isArray(value)) return value.filter(isKept).map((item) => withInstances(item, change));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [
      name,
      name === 'instance' && typeof part === 'string' ? change(part) : withInstances(part, change),
    ]),
  );
}

function renamed(from: Prometheus, stored: ReadonlyMap<string, string>): Prometheus {
  const storedName = (name: string) => stored.get(name) ?? name;
  const spellings = (name: string) => [JSON.stringify(name), anyOf([name])].map((text) => text.slice(1, -1));
  const sentName = new Map(
    [...stored].flatMap(([sent, own]) => spellings(own).map((text, at) => [text, spellings(sent)[at] ?? sent])),
  );
  const asSent = (query: string) =>
    query.replace(/(?<=\binstance=~?")[^"]*/g, (text) => text.replace(/[^|]+/g, (name) => sentName.get(name) ?? name));
  async function api(path: string, { query, ...others }: Readonly<Record<string, string>> = {}): Promise<unknown> {
    const answer = await from.api<string[]>(path, query === undefined ? others : { ...others, query: asSent(query) });
    if (path === 'label/instance/values') return { ...answer, data: answer.data.map(storedName) };
    return withInstances(answer, storedName);
  }
  return {
    name: from.name,
    api: api as Api,
    async *read(...range) {
      for await (const series of from.read(...range)) {
        const labels = prometheus.TimeSeries.decode(series.labels).labels.map(({ name = '', value }) => ({
          name,
          value: name === 'instance' ? storedName(value ?? '') : (value ?? ''),
        }));
        yield { ...series, labels: prometheus.TimeSeries.encode({ labels }).finish() };
      }
    },
  };
}

/**
 * Returns Prometheus with the stored names, and a function that hides the local targets of other machines in the answers of vedette.
 * @throws VedetteError INVALID_ARGUMENT if a local name belongs to a host, and it is not known whether Prometheus runs there.
 */
export async function withStoredNames(values: Values, from: Prometheus) {
  const { hosts } = await (await findBrokers(values))('GET /api/v1/hosts');
  if (hosts.every(({ writer }) => writer === undefined)) return { from, withoutForeign: (api: Api) => api };
  const byName = new Map(hosts.map((host) => [instanceName(host.hostId), host]));
  const agents = hosts.filter(({ agentVersion }) => agentVersion !== undefined);
  const { data: instances } = await from.api<string[]>('label/instance/values');
  const writerOf = (name: string) => byName.get(name)?.writer;
  const writers = instances.flatMap((name) => writerOf(name) ?? []);
  const machine = await machineOf(values, from, agents, writers);
  const taken = instances.find((name) => isLocalName(name) && writerOf(name) !== undefined);
  if (machine === '' && taken !== undefined)
    throw invalidArgument(
      'host-id',
      `in vedette, ${taken} is a target of ${writerOf(taken)}. Name the host on which this Prometheus runs, such as with --host-id ${writerOf(taken)}`,
    );
  const stored = new Map<string, string>();
  for (const name of machine === '' ? [] : instances) {
    const own = instanceName(ownIdOf({ host: machine as HostId }, hostIdFrom(name)));
    const signs = [isLocalName(name), writerOf(name) !== undefined, byName.has(own)];
    // The name of a deleted host has no writer, and that of a container is not local by its spelling.
    if (writerOf(name) !== machine && signs.filter(Boolean).length >= 2) stored.set(name, own);
  }
  const pairs = Array.from(stored, ([name, own]) => `${name} is ${own}`);
  if (pairs.length > 0) hint(`This Prometheus runs on ${instanceName(machine)}. In vedette, ${shortList(pairs, 5)}.`);
  const here = new Set(instances.map((name) => stored.get(name) ?? name));
  const others = new Set(agents.flatMap(({ hostId }) => (hostId === machine || machine === '' ? [] : hostId)));
  const isForeign = (name: string) => !here.has(name) && others.has(writerOf(name) ?? /^(.*?):/.exec(name)?.[1] ?? '');
  const withoutForeign = (api: Api): Api =>
    others.size === 0
      ? api
      : async (...asked) => withInstances(await api(...asked), (name) => (isForeign(name) ? null : name)) as never;
  return { from: stored.size === 0 ? from : renamed(from, stored), withoutForeign };
}
