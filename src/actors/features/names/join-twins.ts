// Runs on the leader of the control group: joins each node_exporter to the agent of its machine (core/features/names/twins.ts). Its
// `instance` is a target from then on (shard/hosts/host-kind.ts), whoever scrapes it.
//
// Invariant: two that are joined stay so while either is silent. So a machine that dies or reboots is still one host.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { hostIdFrom } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { type AgentMachine, type ExporterPage, isSameBoot, twinsOf } from '../../../core/features/names/twins.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import { fromTimestamp } from '../../query/queries/timestamps.ts';
import type { NameStore } from './name-store.ts';

const PAGES =
  'group by (instance, nodename) (node_uname_info{nodename!=""}) * on (instance) group_left max by (instance) (node_boot_time_seconds)';
const STARTS = 'max by (instance) (process_start_time_seconds and on (instance, job) node_boot_time_seconds)';
/** The rows of agents have no job. */
const BOOTS = 'max by (instance) (timestamp(system_uptime_seconds{job=""}) - system_uptime_seconds{job=""})';
/** With --prefer-exporter, an agent leaves this to the exporter. That one must stay a host then, or nobody has the figure. */
const MEASURING = 'group by (instance) (system_memory_utilization_ratio{job=""})';

const { apartMs, joinsAtOnce, settleMs, settledEveryMs } = limits.names;
const RENAMED_MS: Millis = 60_000;

const hasAgent = ({ labels }: HostAnswer): boolean => labels['host.name'] !== undefined;

/** The time since which an agent has reported the machine, under any of its names. */
async function firstSeenOf(store: NameStore, host: HostId): Promise<Millis> {
  const names = [host, ...(store.names.othersOf(host)?.formerNames.slice(-1) ?? [])];
  const hosts = await Promise.all(names.map((name) => store.host(name)));
  return Math.min(store.clock.now(), ...hosts.flatMap((one) => fromTimestamp(one?.firstSeen) ?? []));
}

async function byInstance(store: NameStore, query: string): Promise<Map<HostId, number>> {
  return new Map((await store.ask(query)).map(({ labels, value }) => [hostIdFrom(labels['instance'] ?? ''), value]));
}

/** Returns the pages, the agents that report now, and those among them that measure their machine. */
async function survey(store: NameStore, found: Awaited<ReturnType<NameStore['ask']>>, hosts: readonly HostAnswer[]) {
  const { names } = store;
  const boots = await byInstance(store, BOOTS);
  const withAgent = hosts.filter(hasAgent);
  const agents = new Map<string, AgentMachine>();
  for (const { hostId, labels, addresses = [], state } of withAgent) {
    const id = hostId as HostId;
    const bootSeconds = boots.get(id);
    if (bootSeconds !== undefined && state === 'online')
      agents.set(id, { id, hostname: labels['host.name'] ?? '', bootSeconds, addresses });
  }
  if (agents.size === 0) return { pages: [], agents, measuring: [] };
  const measures = await byInstance(store, MEASURING);
  const starts = await byInstance(store, STARTS);
  const own = new Set(withAgent.map(({ hostId }) => hostId));
  const pages = found.flatMap(({ labels, value }): ExporterPage | [] => {
    const id = hostIdFrom(labels['instance'] ?? '');
    const holder = names.of(id).writer?.host;
    const writer = holder && names.current(holder);
    const page = { id, hostname: labels['nodename'] ?? '', bootSeconds: value, writer, startSeconds: starts.get(id) };
    return own.has(id) ? [] : page;
  });
  return { pages, agents, measuring: [...agents.values()].filter(({ id }) => measures.has(id)) };
}

/** The function returns true if its last changes or doubts need another look soon. */
function createRound(store: NameStore): () => Promise<boolean> {
  const { names, clock } = store;
  /** Since when each joined exporter has had another time of boot than its agent. After a reboot, one of them tells it first. */
  let differing = new Map<HostId, Millis>();

  return async function joinTwins(): Promise<boolean> {
    const found = await store.ask(PAGES);
    if (found.length === 0 && names.twins().length === 0) return false;
    const joined = new Map(names.twins().map(({ exporter, host }) => [exporter, host]));
    const hosts = new Map((await store.allHosts()).map((host) => [host.hostId, host]));
    const { pages, agents, measuring } = await survey(store, found, found.length === 0 ? [] : [...hosts.values()]);
    const twins = twinsOf(pages, measuring);
    const measures = new Set(measuring);
    const before = differing;
    differing = new Map();
    const at = clock.monotonic();

    // A node that has left its cluster is not listed, and nobody deletes it.
    const hasLeft = (host: HostId) => !hosts.has(host) && names.current(host) === host;
    const parted = [...joined].flatMap(([exporter, host]) => (hasLeft(host) ? exporter : []));
    for (const page of pages) {
      const agent = agents.get(joined.get(page.id) ?? '');
      if (agent === undefined || twins.has(page.id)) continue;
      if (!isSameBoot(agent, page)) differing.set(page.id, before.get(page.id) ?? at);
      if (!measures.has(agent) || at - (differing.get(page.id) ?? at) >= apartMs) parted.push(page.id);
    }
    for (const exporter of parted) await store.write(exporter, { machine: undefined });

    const added = [...twins].filter(([exporter, { id }]) => {
      const host = joined.get(exporter);
      // An agent under a new name is not taken for another machine, although its renaming may not be recorded yet.
      return host === undefined || (host !== id && clock.now() - (hosts.get(id)?.firstSeen ?? 0) >= RENAMED_MS);
    });
    // Each change makes the readers index all names again, so nothing is looked up between the changes.
    const machines = new Map<HostId, { host: HostId; fromMs: Millis }>();
    for (const [exporter, { id }] of added.slice(0, joinsAtOnce))
      machines.set(exporter, { host: id, fromMs: await firstSeenOf(store, id) });
    for (const [exporter, machine] of machines)
      await store.write(exporter, { machine: { ...machine, joinedMs: Math.round(clock.now()) } });
    return parted.length + added.length + differing.size > 0;
  };
}

/** A round reads a few series of every machine, so a settled fleet gets few rounds. An exporter that is not joined is listed as a host. */
export function createTwinJoiner(store: NameStore): () => Promise<void> {
  const round = createRound(store);
  /** Whether each machine has had an agent. An agent may be listed before its labels are. */
  let known = new Map<string, boolean>();
  let settledAt = 0;
  let dueAt = 0;

  return async () => {
    const at = store.clock.monotonic();
    const machines = [...store.listedHosts()].filter(({ kind, state }) => kind === 'host' && state === 'online');
    const mayHaveTwins = machines.some(hasAgent) && !machines.every(hasAgent);
    if (mayHaveTwins && machines.some((one) => known.get(one.hostId) !== hasAgent(one))) settledAt = at + settleMs;
    known = new Map(machines.map((one) => [one.hostId, hasAgent(one)]));
    if (at >= settledAt && at < dueAt) return;
    if (await round()) settledAt = at + settleMs;
    dueAt = at + settledEveryMs;
  };
}
