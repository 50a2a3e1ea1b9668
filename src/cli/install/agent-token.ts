// The token of a server's own agent. Root can make one there, so it has only the rights that the agent's flags need, and follows these flags.
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../actors/base/api/table/json.ts';
import { storedRights } from '../../actors/cluster/access/agent-rights.ts';
import { idIn } from '../../actors/cluster/access/tokens.ts';
import { localAddress } from '../../core/base/text/units.ts';
import { type AgentRights, rightsOfHost } from '../../core/features/sign-on/host-token.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { credentialsOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { labelsOf } from '../run/agent/flags.ts';
import { createToken } from './create-token.ts';
import type { Settings } from './installed.ts';

const NAME_START = 'agent of ';

export interface Renewal {
  /** The agent's flags for its new token. Empty if it keeps its token. */
  readonly flags: Settings;
  /** Call this when the agent is installed with them. */
  revokeOld(): Promise<void>;
}

const KEPT: Renewal = { flags: {}, async revokeOld() {} };

function rightsOf(agent: Values): AgentRights {
  // The hostname may change, and an agent that lacks a label of its token gets no checks.
  const { 'host.name': _, ...labels } = labelsOf(agent);
  const rights = rightsOfHost({ name: agent.text('host-id'), labels, runsChecks: agent.switch('run-checks') });
  // The targets of a prometheus.yml can be any hosts, and change while the agent runs.
  return agent.optional('scrape-config') ? { ...rights, hosts: [...rights.hosts.slice(0, 1), '*'] } : rights;
}

/** A token that somebody else has made, or a release before 0.7.0, may be in use elsewhere. It is never replaced. */
function isOutdated({ name, hosts, labels, runsChecks }: Json<'Token'>, wanted: AgentRights): boolean {
  const stored = storedRights({ role: 'agent', ...wanted });
  return (
    name.startsWith(NAME_START) && runsChecks !== undefined && !isDeepStrictEqual({ hosts, labels, runsChecks }, stored)
  );
}

/** @param token the one that the agent has. @param agent the flags with which it will be installed. */
export async function renewAgentToken(
  ask: AskBrokers,
  tokens: readonly Json<'Token'>[],
  token: string | null,
  agent: Values,
): Promise<Renewal> {
  const old = tokens.find(({ id }) => id === idIn(token ?? ''));
  const wanted = rightsOf(agent);
  if (old !== undefined && !isOutdated(old, wanted)) return KEPT;
  const name = agent.text('host-id');
  return {
    // The token serves only this name, so the agent must keep it if the hostname changes.
    flags: { 'host-id': name, token: await createToken(ask, 'agent', NAME_START + name, wanted) },
    async revokeOld() {
      if (old !== undefined) await ask('DELETE /api/v1/tokens/{id}', { params: { id: old.id } });
    },
  };
}

/**
 * For `vedette install agent` on a server. It asks the broker only if the new flags need other rights.
 * @param broker the flags of the installed broker, if there is one.
 */
export async function followFlags(before: Values, after: Values, broker: Settings | undefined): Promise<Renewal> {
  const { certs, grpc } = broker ?? {};
  if (certs === undefined || grpc === undefined || isDeepStrictEqual(rightsOf(before), rightsOf(after))) return KEPT;
  const { token } = credentialsOf(after);
  if (token !== credentialsOf(before).token) return KEPT;
  const optional = (name: string) => (name === 'certs' ? certs : undefined);
  const ask = await findBrokers({ ...after, text: () => localAddress(grpc), optional });
  const { tokens } = await ask('GET /api/v1/tokens');
  // The agent may report to another cluster.
  return tokens.some(({ id }) => id === idIn(token ?? '')) ? renewAgentToken(ask, tokens, token, after) : KEPT;
}
