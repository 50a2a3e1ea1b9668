// The rights of a token that serves one host. "Add a host" and `vedette install server` ask for these.
import { filterValues } from '../../base/collections.ts';
import { hostIdFrom, isEscapedId } from '../../base/instances.ts';

export interface HostAgent {
  /** The value of its --host-id. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly runsChecks: boolean;
}

export interface AgentRights {
  readonly hosts: string[];
  readonly labels?: Record<string, string>;
  readonly runsChecks?: boolean;
}

/** In a prometheus.yml, a target's `instance` is its address. These are the ways to write the agent's own host there. */
const LOOPBACK = ['localhost', '127.0.0.1', '[::1]'];
const ANY_PORT = ':*';

/** Labels count only for checks, so a token that runs none has none. */
export function rightsOfHost({ name, labels, runsChecks }: HostAgent): AgentRights {
  // An id has no `*` or `?`, so a name cannot become a glob.
  const id = isEscapedId(name) ? name : hostIdFrom(name);
  const hosts = [...new Set([id, ...[id, ...LOOPBACK].map((host) => host + ANY_PORT)])];
  return runsChecks ? { hosts, labels: filterValues(labels, (value) => value !== ''), runsChecks } : { hosts };
}

/** Leaves out the patterns for a host's targets. With them, one host could make up agents, and have all votes about a check. */
export const withoutTargets = (hosts: readonly string[]): string[] => hosts.filter((host) => !host.endsWith(ANY_PORT));
