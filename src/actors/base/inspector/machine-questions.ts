// Questions about running statecharts. Every process answers them for its own charts. A broker also passes them to its agents, and the
// dashboard to all brokers. So one question reaches every statechart.
//
//   page ─▶ dashboard ─┬─▶ brokers ─▶ agents
//                      └─▶ vedette up
import { hasCode, invalidArgument, notFound, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { isGlob, matchNames } from '../../../core/data/model/names.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector, MachineFilter } from '../../../streams/charts/inspector.ts';
import { describeChart } from './describe-chart.ts';
import type { Json } from '../api/table/json.ts';

export type MachineQuestion =
  | { readonly about: 'machines'; readonly filter: MachineFilter }
  | { readonly about: 'machine'; readonly id: string }
  /** Returns the changes of state in the last `withinMs`. `machines` has ids or globs; by default, all. */
  | { readonly about: 'transitions'; readonly withinMs: number; readonly machines?: readonly string[] }
  /** Returns the Raft messages of the control group in the last `withinMs`. All but votes are recorded only while this question keeps being asked. */
  | { readonly about: 'messages'; readonly withinMs: number }
  /** Returns the definition of a statechart, by its name. */
  | { readonly about: 'chart'; readonly name: string };

/** Rejects with NOT_FOUND if there is no such statechart. */
export type AskMachines = (question: MachineQuestion) => Promise<unknown>;

export type MachineList = Json<'MachineList'>;
export type TransitionList = Json<'TransitionList'>;

/** The messages that one process has sent and received. The dashboard joins the two ends of each message. */
export type SeenMessages = Json<'SeenMessages'>;

const unknownMachine = (id: string): VedetteError =>
  notFound('id', `no running statechart ${JSON.stringify(id)}; "vedette machines" and GET /api/v1/machines list them`);
const unknownChart = (name: string): VedetteError =>
  notFound('name', `no running statechart has the name ${JSON.stringify(name)}`);

export function answerMachines(inspector: Inspector, clock: Clock, question: MachineQuestion): unknown {
  switch (question.about) {
    case 'machines':
      return { machines: inspector.machines(question.filter), complete: true } satisfies MachineList;
    case 'transitions': {
      const kept = inspector.transitionsSince(clock.now() - question.withinMs, matchNames(question.machines ?? []));
      return { ...kept, complete: true } satisfies TransitionList;
    }
    case 'messages':
      return { seen: inspector.messages.since(clock.now() - question.withinMs), complete: true } satisfies SeenMessages;
    case 'machine': {
      const machine = inspector.machine(question.id) ?? inspector.endedMachine(question.id);
      if (machine === undefined) throw unknownMachine(question.id);
      return machine satisfies Json<'MachineDetail'>;
    }
    case 'chart': {
      const machine = inspector.definition(question.name);
      if (machine === undefined) throw unknownChart(question.name);
      return describeChart(machine) satisfies Json<'Chart'>;
    }
    default:
      throw invalidArgument('about', `unknown question ${JSON.stringify(question)}`);
  }
}

/** Agents have one kind of statechart, and no Raft messages. */
export function concernsAgents(question: MachineQuestion): boolean {
  if (question.about === 'machines') return (question.filter.kind ?? 'agent') === 'agent';
  if (question.about === 'transitions') return question.machines?.some(mayMatchAgent) ?? true;
  return question.about !== 'messages';
}

function mayMatchAgent(glob: string): boolean {
  const [start = ''] = glob.split(/[*?]/);
  return start.startsWith('agent/') || (isGlob(glob) && 'agent/'.startsWith(start));
}

function joinTransitions(lists: readonly TransitionList[]) {
  const transitions = lists.flatMap((list) => list.transitions);
  const forgotten = lists.flatMap(({ forgottenUntil }) => forgottenUntil ?? []);
  return {
    transitions: transitions.sort((a, b) => a.at - b.at),
    ...(forgotten.length > 0 && { forgottenUntil: Math.max(...forgotten) }),
  };
}

export interface OtherProcess {
  /** The ids of its statecharts are equal to this, or begin with it and a slash. */
  readonly name: string;
  readonly ask: AskMachines;
}

const isNotFound = (error: unknown): boolean => hasCode(error, 'NOT_FOUND');

/** Asks all processes, and joins the answers. @param own answers for this process; null if it has no statecharts. */
export function gatherMachines(own: AskMachines | null, others: () => readonly OtherProcess[]): AskMachines {
  async function askAll(question: MachineQuestion) {
    const targets = [...(own === null ? [] : [own]), ...others().map(({ ask }) => ask)];
    const answers = await Promise.allSettled(
      targets.slice(0, limits.inspector.processesMax).map((ask) => ask(question)),
    );
    const results = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    const isComplete = (answer: unknown) => (answer as { complete: boolean }).complete;
    return { given: results, complete: results.length === targets.length && results.every(isComplete) };
  }

  /** Asks this process first. Then asks the process whose name begins the id, or all of them if there is none. */
  async function askFor(question: MachineQuestion, id: string): Promise<unknown> {
    const problems: unknown[] = [];
    if (own !== null) {
      try {
        return await own(question);
      } catch (error) {
        problems.push(error);
      }
    }
    const likely = others().filter(({ name }) => id === name || id.startsWith(`${name}/`));
    const targets = likely.length > 0 ? likely : others();
    return Promise.any(targets.map(({ ask }) => ask(question))).catch((error: unknown) => {
      if (error instanceof AggregateError) problems.push(...error.errors);
      throw problems.find((problem) => !isNotFound(problem)) ?? problems[0] ?? unknownMachine(id);
    });
  }

  return async (question) => {
    if (question.about === 'machine') return askFor(question, question.id);
    if (question.about === 'chart') return askFor(question, question.name);
    const { given, complete } = await askAll(question);
    if (question.about === 'transitions')
      return { ...joinTransitions(given as TransitionList[]), complete } satisfies TransitionList;
    if (question.about === 'messages')
      return { seen: given.flatMap((answer) => (answer as SeenMessages).seen), complete } satisfies SeenMessages;
    const machines = given.flatMap((answer) => (answer as MachineList).machines);
    return {
      machines: machines.sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0)),
      complete,
    } satisfies MachineList;
  };
}
