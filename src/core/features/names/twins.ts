// Finds the agent of the machine that a node_exporter describes.
//
// The two must have the same hostname and the same time of boot: containers share the time, and clones the name. Clones that were started
// together share both. Then the exporter must also be at the agent's address, or be the only one that fits.
import { groupBy } from '../../base/collections.ts';
import type { HostId } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { isOwnName } from '../../base/net/local-name.ts';
import { BOOT_SLACK_SECONDS } from '../../data/host-figures/derived.ts';

interface Machine {
  readonly id: HostId;
  readonly hostname: string;
  readonly bootSeconds: number;
}

export interface AgentMachine extends Machine {
  readonly addresses: readonly string[];
}

export interface ExporterPage extends Machine {
  /** The host whose local name it has. */
  readonly writer: HostId | undefined;
  /** Tells an exporter that is scraped under two names from two exporters. */
  readonly startSeconds: number | undefined;
}

export const isSameBoot = (a: Machine, b: Machine): boolean =>
  Math.abs(a.bootSeconds - b.bootSeconds) <= BOOT_SLACK_SECONDS;

/** Docker names a container like this unless it is told otherwise. */
const isContainerId = (hostname: string): boolean => /^[\da-f]{12}$/.test(hostname);

function isAt({ id, writer }: ExporterPage, agent: AgentMachine): boolean {
  const name = instanceName(id);
  const address = name.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return writer === agent.id || isOwnName(instanceName(agent.id), name) || agent.addresses.includes(address);
}

/** Returns the agent for each page that has one. */
export function twinsOf(pages: readonly ExporterPage[], agents: readonly AgentMachine[]): Map<HostId, AgentMachine> {
  const agentsByName = groupBy(agents, ({ hostname }) => hostname);
  const agentsByBoot = groupBy(agents, ({ bootSeconds }) => Math.round(bootSeconds));
  const pagesByName = groupBy(pages, ({ hostname }) => hostname);

  /** An exporter in a container measures the machine below it. An agent in a container may see less of that. */
  const hostsOfContainer = (page: ExporterPage): AgentMachine[] =>
    Array.from(
      { length: 2 * BOOT_SLACK_SECONDS + 1 },
      (_, at) => Math.round(page.bootSeconds) - BOOT_SLACK_SECONDS + at,
    )
      .flatMap((second) => agentsByBoot.get(second) ?? [])
      .filter((agent) => !isContainerId(agent.hostname) && isAt(page, agent));

  const hasLookalike = (page: ExporterPage): boolean =>
    (pagesByName.get(page.hostname) ?? []).some(
      (other) =>
        other !== page &&
        isSameBoot(other, page) &&
        (page.startSeconds === undefined || other.startSeconds !== page.startSeconds),
    );

  function agentOf(page: ExporterPage): AgentMachine | undefined {
    const named = agentsByName.get(page.hostname) ?? (isContainerId(page.hostname) ? hostsOfContainer(page) : []);
    const alike = named.filter((agent) => isSameBoot(agent, page));
    const near = alike.filter((agent) => isAt(page, agent));
    if (near.length === 1) return near[0];
    return alike.length === 1 && !hasLookalike(page) ? alike[0] : undefined;
  }

  const twins = new Map<HostId, AgentMachine>();
  for (const page of pages) {
    const agent = agentOf(page);
    if (agent !== undefined) twins.set(page.id, agent);
  }
  return twins;
}
