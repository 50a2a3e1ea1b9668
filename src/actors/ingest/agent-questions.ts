// Asks an agent for its statecharts over its session.
import { invalidArgument, unavailable, VedetteError } from '../../core/errors.ts';
import { checkJsonSize } from '../../core/json-size.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import { agentMachine } from '../../machines/agent.ts';
import type { Clock } from '../../streams/clock.ts';
import { askOverChannel } from '../inspector/machine-channel.ts';
import type { AskMachines, MachineQuestion } from '../inspector/machine-questions.ts';

/**
 * After this many timeouts in a row, the agent is not asked again, unless a late answer arrives. Old versions of the agent ignore these
 * questions.
 */
const UNANSWERED_MAX = 3;

export interface AgentQuestions {
  readonly ask: AskMachines;
  /** False if the agent seems to ignore the questions. */
  readonly areAnswered: boolean;
  /** Handles an answer of the agent. */
  take(answer: vedette.v1.IMachineAnswer): void;
  end(): void;
}

export function createAgentQuestions(
  clock: Clock,
  send: (question: vedette.v1.IMachineQuestion) => void,
): AgentQuestions {
  const { agentTimeoutMs, sharedMs } = limits.inspector;
  const waiting = new Map<number, { readonly settle: (answer: unknown) => void; readonly fail: () => void }>();
  /** The latest answers, by question. Everyone who asks the same question within `sharedMs` gets the same answer. */
  const shared = new Map<string, { readonly at: Millis; readonly answer: Promise<unknown> }>();
  let lastNumber = 0;
  let unanswered = 0;

  function askAgent(question: string): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const number = ++lastNumber;
      const end = () => {
        timer.cancel();
        waiting.delete(number);
      };
      const fail = () => {
        end();
        reject(unavailable('the agent does not answer'));
      };
      const timer = clock.after(agentTimeoutMs, () => {
        unanswered++;
        fail();
      });
      const settle = (answer: unknown) => {
        end();
        resolve(answer);
      };
      waiting.set(number, { settle, fail });
      send({ number, question });
    });
  }

  const ask = askOverChannel((question) => {
    const text = JSON.stringify(question);
    const now = clock.monotonic();
    for (const [key, { at }] of shared) if (now - at > sharedMs) shared.delete(key);
    const entry = shared.get(text) ?? { at: now, answer: askAgent(text) };
    shared.set(text, entry);
    return entry.answer;
  });

  return {
    ask: async (question) => keepAgentMachines(question, fieldsIn(await ask(question))),
    get areAnswered() {
      return unanswered < UNANSWERED_MAX;
    },
    take({ number, answer }) {
      unanswered = 0;
      waiting.get(number ?? 0)?.settle(parse(answer ?? ''));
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
  if (about === 'transitions') return { transitions: transitions.filter(hasAgentId), complete: true };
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
