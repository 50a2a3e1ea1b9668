// Asks an agent over its session: for its statecharts, for lines of its logs, and to forget a service.
import { invalidArgument, unavailable, VedetteError } from '../../../core/base/errors.ts';
import { checkJsonSize } from '../../../core/base/text/json-size.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { durationText } from '../../../core/base/text/units.ts';
import { agentMachine } from '../../../machines/agent.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { askOverChannel } from '../../base/inspector/machine-channel.ts';
import type { AskMachines, MachineQuestion } from '../../base/inspector/machine-questions.ts';

/** After this many timeouts in a row, the agent is not asked again, unless a late answer arrives. */
const UNANSWERED_MAX = 3;

/** Rejects with UNAVAILABLE if the agent does not answer. The answer is as the agent has sent it. */
type AskLogs = (question: vedette.v1.ILogQuestion) => Promise<vedette.v1.ILogAnswer>;
type AskToForget = (question: vedette.v1.IForgetQuestion) => Promise<vedette.v1.IForgetAnswer>;

type Kind = 'machines' | 'logs' | 'forget';

export interface LogAgent {
  readonly hostId: string;
  readonly access: vedette.v1.LogAccess;
  /** True if its heartbeat is late. */
  readonly isOverdue: boolean;
  readonly ask: AskLogs;
  /** Missing if the agent watches no services. */
  readonly forget?: AskToForget;
}

export interface AgentQuestions {
  readonly ask: AskMachines;
  /** Null unless the Hello is that of a host's own agent. */
  logAgent(hello: vedette.v1.IHello | null, isOverdue: boolean): LogAgent | null;
  /** False if the agent seems to ignore the questions about statecharts. */
  readonly areAnswered: boolean;
  /** Handles an answer of the agent. */
  take(answer: Pick<vedette.v1.IReportRequest, Kind>): void;
  end(): void;
}

export function createAgentQuestions(
  clock: Clock,
  send: (question: Pick<vedette.v1.IReportResponse, Kind>) => void,
): AgentQuestions {
  const { agentTimeoutMs, sharedMs } = limits.inspector;
  const waiting = new Map<string, { readonly settle: (answer: unknown) => void; readonly fail: () => void }>();
  /** The latest answers, by question. Everyone who asks the same question within `sharedMs` gets the same answer. */
  const shared = new Map<string, { readonly at: Millis; readonly answer: Promise<unknown> }>();
  let lastNumber = 0;
  let unanswered = 0;

  /** @param kind only an answer of this kind counts. @param timedOut returns the error. */
  function askAgent(
    kind: Kind,
    sendAs: (number: number) => void,
    timeoutMs: Millis,
    timedOut: () => Error,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const number = ++lastNumber;
      const end = () => {
        timer.cancel();
        waiting.delete(kind + number);
      };
      const fail = (error: Error = unavailable('the agent does not answer')) => {
        end();
        reject(error);
      };
      const timer = clock.after(timeoutMs, () => fail(timedOut()));
      const settle = (answer: unknown) => {
        end();
        resolve(answer);
      };
      waiting.set(kind + number, { settle, fail });
      sendAs(number);
    });
  }

  function askMachines(question: string): Promise<unknown> {
    return askAgent(
      'machines',
      (number) => send({ machines: { number, question } }),
      agentTimeoutMs,
      () => {
        unanswered++;
        return unavailable('the agent does not answer');
      },
    );
  }

  const askLogs: AskLogs = async (question) => {
    const { answerMs } = limits.logSearch;
    const timedOut = () => unavailable(`its agent has not answered within ${durationText(answerMs)}`);
    return fieldsIn(await askAgent('logs', (number) => send({ logs: { ...question, number } }), answerMs, timedOut));
  };

  const askToForget: AskToForget = async (question) => {
    const sendAs = (number: number) => send({ forget: { ...question, number } });
    const timedOut = () => unavailable('the agent does not answer; it may still forget the service when it does');
    return fieldsIn(await askAgent('forget', sendAs, limits.logSearch.answerMs, timedOut));
  };

  const ask = askOverChannel((question) => {
    const text = JSON.stringify(question);
    const now = clock.monotonic();
    for (const [key, { at }] of shared) if (now - at > sharedMs) shared.delete(key);
    const entry = shared.get(text) ?? { at: now, answer: askMachines(text) };
    shared.set(text, entry);
    return entry.answer;
  });

  return {
    ask: async (question) => keepAgentMachines(question, fieldsIn(await ask(question))),
    get areAnswered() {
      return unanswered < UNANSWERED_MAX;
    },
    logAgent(hello, isOverdue) {
      const hostId = hello?.hostId ?? '';
      if (hostId === '' || isOwnHost(hostId)) return null;
      return {
        hostId,
        access: hello?.logs ?? 0,
        isOverdue,
        ask: askLogs,
        ...(hello?.forgets && { forget: askToForget }),
      };
    },
    take({ machines, logs, forget }) {
      if (forget) waiting.get(`forget${forget.number}`)?.settle(forget);
      if (logs) waiting.get(`logs${logs.number}`)?.settle(logs);
      if (!machines) return;
      unanswered = 0;
      waiting.get(`machines${machines.number}`)?.settle(parse(machines.answer ?? ''));
    },
    end() {
      for (const { fail } of waiting.values()) fail();
    },
  };
}

/**
 * Keeps only valid statecharts of agents. An agent must not pose as a broker, or break the lists that its answer is added to. A process that
 * forwards samples also answers with its other statecharts, which are listed already.
 */
function keepAgentMachines(question: MachineQuestion, answer: Fields): unknown {
  const { about } = question;
  if (about === 'machines') return { machines: listIn(answer['machines']).filter(isMachine), complete: true };
  const transitions = listIn(answer['transitions']).filter(isTransition);
  if (about === 'transitions') {
    const { forgottenUntil } = answer;
    const forgotten = typeof forgottenUntil === 'number' && { forgottenUntil };
    return { transitions: transitions.filter(hasAgentId), complete: true, ...forgotten };
  }
  if (about === 'machine' && isMachine(answer)) return { ...answer, transitions };
  if (about === 'chart' && question.name === agentMachine.id) return answer;
  throw new VedetteError('NOT_FOUND', 'the agent has no such statechart');
}

type Fields = Readonly<Record<string, unknown>>;

const fieldsIn = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});
const listIn = (value: unknown): Fields[] => (Array.isArray(value) ? value.map(fieldsIn) : []);
const areTexts = (...values: unknown[]) => values.every((value) => typeof value === 'string');
const hasAgentId = ({ id }: Fields) => typeof id === 'string' && id.startsWith('agent/');
const isTransition = ({ at, event, from, to }: Fields) => typeof at === 'number' && areTexts(event, from, to);
const isMachine = (fields: Fields) =>
  hasAgentId(fields) &&
  fields['kind'] === 'agent' &&
  typeof fields['since'] === 'number' &&
  areTexts(fields['machine'], fields['state']);

function parse(answer: string): unknown {
  checkJsonSize(answer, 'machines.answer');
  try {
    return JSON.parse(answer);
  } catch {
    throw invalidArgument('machines.answer', 'the answer about statecharts is not JSON');
  }
}
