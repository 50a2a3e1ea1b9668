// A process that runs one test file repeatedly, each time with another mutant of a chart. Only the test file is loaded again, and the chart is
// changed in place. So a run takes milliseconds, while a new process would take a second.
//
// trial.ts sends messages that say what to run, and receives the results. `node --import tsx worker.ts CHART EXPORT TEST`.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type AnyStateMachine, type AnyStateNode, StateMachine } from 'xstate';
import { configOf } from './charts.ts';
import { eventKey, type Mutant, mutated } from './mutants.ts';

/** Asks for one run of the test file. `mutant` is null for the unchanged chart. */
export interface RunRequest {
  readonly mutant: Mutant | null;
}

export interface Outcome {
  /** The output of uvu for the first test that failed. */
  readonly failure: string | null;
  /** The error if the mutant is not a valid chart. This is a bug of this program, and does not count as found. */
  readonly invalidChart: string | null;
  readonly ms: number;
  /** The events that each state has received so far with the unchanged chart (`eventKey`). */
  readonly receivedEvents: readonly string[];
}

type Runner = () => Promise<readonly [errors: string | true, ...counts: number[]]>;
/** uvu's global registry, in which suites wait until they are run. */
const uvu = globalThis as { UVU_DEFER?: number; UVU_QUEUE?: (Runner | null)[][] };

const url = (file: string): string => pathToFileURL(join(process.cwd(), file)).href;
const [chart = '', exported = '', test = ''] = process.argv.slice(2);
uvu.UVU_DEFER = 1;
const machine = ((await import(url(chart))) as Readonly<Record<string, object>>)[exported];
if (machine === undefined) throw new RangeError(`${chart} exports no ${exported}`);
const original = { ...machine } as AnyStateMachine;
const receivedEvents = new Set<string>();
let runs = 0;

/** Records the events that a state receives. Both xstate and src/streams/charts/quiet-step.ts look them up here. */
class RecordingMap<Value> extends Map<string, Value> {
  readonly #path: readonly string[];
  constructor(entries: Iterable<readonly [string, Value]>, path: readonly string[]) {
    super(entries);
    this.#path = path;
  }
  override get(type: string): Value | undefined {
    receivedEvents.add(eventKey(this.#path, type));
    return super.get(type);
  }
}

function recordEvents(node: AnyStateNode): void {
  node.transitions = new RecordingMap(node.transitions, node.path);
  for (const inner of Object.values(node.states)) recordEvents(inner);
}

/** A mutant that sends events to itself endlessly throws an error instead of hanging. */
const options = { maxIterations: 10_000 };

function applyMutant(mutant: Mutant | null): void {
  const { implementations } = original;
  const other =
    mutant === null
      ? original
      : new StateMachine({ ...mutated(configOf(original), mutant), options } as never, implementations as never);
  Object.assign(machine as object, other);
}

// Discards the output of tests. When uvu prints a cross, a test has failed, and the rest does not matter. This error then ends the suite.
process.stdout.write = (text) => {
  if (String(text).includes('✘')) throw new Error('failed');
  return true;
};

async function runTests(): Promise<string | null> {
  const queue: (Runner | null)[] = [null];
  uvu.UVU_QUEUE = [queue];
  runs++;
  await import(`${url(test)}?run=${runs}`);
  for (const run of queue) {
    const [errors] = (await run?.()) ?? [true];
    if (errors !== true) return errors;
  }
  return queue.length > 1 ? null : 'it registers no test';
}

function answer(failure: string | null, invalidChart: string | null, began: number): void {
  process.send?.({
    failure,
    invalidChart,
    ms: Date.now() - began,
    receivedEvents: [...receivedEvents],
  } satisfies Outcome);
}

recordEvents(original.root);
process.on('message', ({ mutant }: RunRequest) => {
  const began = Date.now();
  try {
    applyMutant(mutant);
  } catch (error) {
    answer(null, String(error), began);
    return;
  }
  void runTests().then((failure) => {
    applyMutant(null);
    answer(failure, null, began);
  });
});
process.on('disconnect', () => process.exit());
