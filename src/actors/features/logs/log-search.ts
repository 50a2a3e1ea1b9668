// A search in the logs of hosts. An agent has a session with one broker, so the broker that gets the search asks all brokers for their agents.
//
//   search ─▶ all brokers: whose sessions do you have? ─▶ the broker of each host ─▶ its agent ─▶ merged by time
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { plainText } from '../../../core/host/log-lines/lines.ts';
import { type FoundLine, mergeNewest, type Newest, plainFound } from '../../../core/host/log-search/lines.ts';
import { isGlob, matchNames } from '../../../core/data/model/names.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { CallClient } from '../../base/api/monitor-client.ts';
import type { Handlers } from '../../base/api/monitor-service.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { LogAgent } from '../../storage/ingest/agent-questions.ts';
import type { Directory } from '../../cluster/shard/directory.ts';

export interface Search {
  /** Names and globs. None means all. */
  readonly hosts: readonly string[];
  readonly question: vedette.v1.ILogQuestion & { readonly fromMs: Millis; readonly limit: number };
  /** While following: the time up to which each host has been searched, by its own clock. */
  readonly seen: ReadonlyMap<string, Millis>;
}

export interface Problem {
  readonly host: string;
  readonly reason: string;
}

type HostLine = FoundLine & { readonly host: string };

export interface Found extends Newest<HostLine> {
  /** The hosts that were not searched. */
  readonly missing: readonly Problem[];
  /** The hosts that were searched in part. */
  readonly partial: readonly Problem[];
  /** Why further hosts may be missing; '' if none are. */
  readonly unlisted: string;
  readonly seen: ReadonlyMap<string, Millis>;
}

export type SearchLogs = (search: Search, signal?: AbortSignal) => Promise<Found>;

export interface LogSearchPorts {
  readonly directory: Pick<Directory, 'self' | 'brokers' | 'client' | 'slackMs'>;
  /** Asks this broker. */
  readonly pool: QueryPool;
}

interface Session {
  readonly client: CallClient;
  readonly agent: vedette.v1.ILogAgent;
}

const { hostsMax, findMs, answerMs, hostBytesMax, answerBytesMax } = limits.logSearch;
const { LOG_ACCESS_ON } = vedette.v1.LogAccess;
const PAGE_HOSTS = 1_000;
const PROBLEMS_MAX = 5;

/** The part of each broker. @param agents those that have a session here, oldest first. */
export function logAgentHandlers(agents: () => readonly LogAgent[]): Handlers<'findLogAgents' | 'askLogAgent'> {
  return {
    async findLogAgents({ hosts }) {
      const isWanted = matchNames(hosts);
      const wanted = agents().filter(({ hostId }) => isWanted(hostId));
      return { agents: wanted.map(({ hostId, access, isOverdue }) => ({ hostId, access, isOverdue })) };
    },
    async askLogAgent({ hostId, question }) {
      const agent = agents().findLast((one) => one.hostId === hostId && one.access === LOG_ACCESS_ON);
      return agent === undefined ? { refusal: 'its agent is not connected' } : agent.ask(question ?? {});
    },
  };
}

export async function findSessions({ directory }: LogSearchPorts, own: CallClient, hosts: readonly string[]) {
  const sessions = new Map<string, Session>();
  /** Why a host that is online may have no known session. */
  const doubts: string[] = [];
  const asked = directory.brokers.map(async ({ id, state }) => {
    const client = id === directory.self ? own : directory.client(id);
    if (client === null || state === 'down') return;
    try {
      const { agents } = await client.findLogAgents(
        { hosts: [...hosts] },
        { deadlineMs: findMs + directory.slackMs() },
      );
      // A broker keeps the session of an agent that has moved until it notices that.
      for (const agent of agents)
        if (!agent.isOverdue || !sessions.has(agent.hostId ?? '')) sessions.set(agent.hostId ?? '', { client, agent });
    } catch {
      doubts.push(`${id}, which does not answer`);
    }
  });
  await Promise.all(asked);
  return { sessions, doubts: doubts.sort() };
}

/** The read is not linearizable, so that logs can be searched without a majority. */
async function listHosts(own: CallClient, hosts: readonly string[]) {
  const isWanted = matchNames(hosts);
  const states = new Map<string, string>();
  let unlisted = '';
  let pageToken = '';
  try {
    do {
      const page = await own.listHosts({ limit: PAGE_HOSTS, pageToken, consistency: vedette.v1.Consistency.EVENTUAL });
      for (const { hostId, kind, state } of page.hosts) {
        const id = hostId ?? '';
        const hasAgent = kind !== 'target' && !isOwnHost(id);
        if (hasAgent ? isWanted(id) : hosts.includes(id)) states.set(id, hasAgent ? (state ?? '') : 'agentless');
      }
      unlisted ||= page.incompleteReason;
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
  } catch (error) {
    unlisted = describeError(error);
  }
  return { states, unlisted };
}

/** Null if the host can be asked. */
function whyNot(session: Session | undefined, state: string | undefined, doubts: readonly string[]): string | null {
  if (state === 'offline' && session?.agent.isOverdue !== false) return 'it is offline';
  if (session?.agent.access === LOG_ACCESS_ON) return null;
  if (session !== undefined) return 'its agent has no --logs';
  if (state === undefined) return 'there is no such host';
  if (state === 'agentless') return 'it has no agent';
  return doubts.length > 0 ? `it may report to ${doubts.join(', or to ')}` : 'its agent is not connected';
}

export async function searchLogs(ports: LogSearchPorts, search: Search, signal?: AbortSignal): Promise<Found> {
  const { hosts, question } = search;
  const own = await ports.pool.call(async (client) => client);
  const [{ sessions, doubts }, { states, unlisted }] = await Promise.all([
    findSessions(ports, own, hosts),
    listHosts(own, hosts),
  ]);
  const known = [...states.keys(), ...sessions.keys()];
  const unmatched = hosts.filter((pattern) => !isGlob(pattern) || !known.some(matchNames([pattern])));
  const missing: Problem[] = [];
  const partial: Problem[] = [];
  const seen = new Map(search.seen);
  const asked: Promise<Newest<HostLine>>[] = [];

  async function ask(host: string, { client }: Session): Promise<Newest<HostLine>> {
    const fromMs = Math.max(question.fromMs, (seen.get(host) ?? -1) + 1);
    const deadlineMs = answerMs + findMs + ports.directory.slackMs();
    const answer: vedette.v1.ILogAnswer = await client
      .askLogAgent({ hostId: host, question: { ...question, fromMs } }, { deadlineMs, signal })
      .catch((error: unknown) => ({ refusal: describeError(error) }));
    const problems = answer.problems ?? [];
    const shown = [...problems.slice(0, PROBLEMS_MAX), ...(problems.length > PROBLEMS_MAX ? ['and more'] : [])];
    if (answer.refusal) missing.push({ host, reason: plainText(answer.refusal) });
    else if (problems.length > 0) partial.push({ host, reason: plainText(shown.join('; ')) });
    if (answer.toMs) seen.set(host, answer.toMs);
    // An agent's answer is not trusted to be plain, or within the limits.
    const sent = answer.lines ?? [];
    const lines = sent.slice(-question.limit).map((line) => ({ ...plainFound(line), host }));
    const hasMore = answer.hasMore === true || lines.length < sent.length;
    return mergeNewest([{ lines, hasMore }], { limit: question.limit, bytesMax: hostBytesMax });
  }

  for (const host of [...new Set([...known, ...unmatched])].sort()) {
    const session = sessions.get(host);
    const full = asked.length < hostsMax ? null : `a search asks at most ${hostsMax} hosts`;
    const reason = whyNot(session, states.get(host), doubts) ?? full;
    if (reason !== null) missing.push({ host, reason });
    else if (session !== undefined) asked.push(ask(host, session));
  }
  const merged = mergeNewest(await Promise.all(asked), { limit: question.limit, bytesMax: answerBytesMax });
  return { ...merged, missing, partial, unlisted, seen };
}
