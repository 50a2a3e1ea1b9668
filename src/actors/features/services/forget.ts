// Makes an agent forget a service. The request takes the way of a search in logs: to the broker that has the session, and over that.
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { plainText } from '../../../core/host/log-lines/lines.ts';
import type { ServiceId } from '../../../core/host/services/coverage.ts';
import type { Handlers } from '../../base/api/monitor-service.ts';
import type { LogAgent } from '../../storage/ingest/agent-questions.ts';
import { findSessions, type LogSearchPorts } from '../logs/log-search.ts';

export type ForgetService = (service: ServiceId) => Promise<void>;

const OFFLINE = 'its agent is not connected. Start the agent, or delete the host if that is gone, too';
const { findMs, answerMs } = limits.logSearch;

/** The part of the broker that has the session. @param agents oldest first. */
export const forgetHandler =
  (agents: () => readonly LogAgent[]): Handlers['forgetService'] =>
  async ({ hostId, question }) => {
    const agent = agents().findLast((one) => one.hostId === hostId);
    if (agent === undefined) return { refusal: OFFLINE };
    return agent.forget?.(question ?? {}) ?? { refusal: 'its agent watches no services' };
  };

/** Resolves to the reason why it is not forgotten, or to ''. */
async function askAgent(ports: LogSearchPorts, { host, name, port }: ServiceId): Promise<string> {
  const { sessions, doubts } = await findSessions(ports, await ports.pool.call(async (own) => own), [host]);
  const client = sessions.get(host)?.client;
  if (client === undefined) return doubts.length > 0 ? `its agent may report to ${doubts.join(', or to ')}` : OFFLINE;
  const deadlineMs = answerMs + findMs + ports.directory.slackMs();
  return plainText((await client.forgetService({ hostId: host, question: { name, port } }, { deadlineMs })).refusal);
}

export async function forgetService(ports: LogSearchPorts, service: ServiceId): Promise<void> {
  const refusal = await askAgent(ports, service);
  if (refusal !== '')
    throw new VedetteError('FAILED_PRECONDITION', `${service.name} on ${service.host} is not forgotten: ${refusal}`);
}
