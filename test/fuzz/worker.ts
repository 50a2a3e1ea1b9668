// Runs parsers in a thread, each for a few seconds at a time.
import { parentPort, workerData } from 'node:worker_threads';
import { VedetteError } from '../../src/core/base/errors.ts';
import { cpuMs, inputOf, inputText, type Parser, problemWith, shrink, SLOW_MS } from './fuzz.ts';
import { parsers } from './parsers.ts';

export interface WorkerOptions {
  readonly seed: number;
  readonly inputs: number;
  /** The number of the current input, for the main thread. */
  readonly position: Int32Array;
}

export interface Turn {
  readonly name: string;
  readonly from: number;
}

export interface TurnResult {
  /** The number of the next input. */
  readonly next: number;
  readonly finding: { readonly problem: string; readonly input: string } | null;
}

const TURN_MS = 5_000;
/** Inputs are timed in batches, because reading the clock takes longer than some parsers do. */
const BATCH = 256;
/** The limit for the memory in buffers, which are not part of the heap. */
const BUFFERS_MAX = 1024 ** 3;

const { seed, inputs, position } = workerData as WorkerOptions;

/** @returns the number of the first input that caused an unexpected error; `from` if the batch was slow; otherwise `until`. */
async function runBatch(parser: Parser, from: number, until: number): Promise<number> {
  const began = cpuMs();
  for (let number = from; number < until; number++) {
    position[0] = number;
    try {
      const result = parser.parse(inputOf(parser, seed, number));
      if (result instanceof Promise) await result;
    } catch (error) {
      if (!(error instanceof VedetteError)) return number;
    }
  }
  return cpuMs() - began > SLOW_MS ? from : until;
}

/** Looks closely at the inputs of a batch in which there was a problem. */
async function findProblem(parser: Parser, from: number, until: number): Promise<TurnResult['finding']> {
  for (let number = from; number < until; number++) {
    position[0] = number;
    const input = inputOf(parser, seed, number);
    const problem = await problemWith(parser, input);
    if (problem === null) continue;
    const copy = input instanceof Uint8Array ? Buffer.from(input) : input;
    const smallest = await shrink(parser, { problem, input: copy });
    return { problem: smallest.problem, input: inputText(smallest.input) };
  }
  return null;
}

async function run({ name, from }: Turn): Promise<TurnResult> {
  const parser = parsers.find((each) => each.name === name);
  if (parser === undefined) throw new Error(`there is no parser ${name}`);
  const end = performance.now() + TURN_MS;
  let next = from;
  while (next < inputs && performance.now() < end) {
    const until = Math.min(inputs, next + BATCH);
    // Most inputs are refused, and capturing a stack trace takes longer than the parsing.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    const reached = await runBatch(parser, next, until);
    Error.stackTraceLimit = stackTraceLimit;
    if (reached < until) {
      const finding = await findProblem(parser, reached, until);
      if (finding !== null) return { next: position[0] ?? reached, finding };
    }
    next = until;
    // Buffers are freed only between two turns of the event loop.
    await new Promise(setImmediate);
  }
  if (process.memoryUsage().arrayBuffers > BUFFERS_MAX)
    return { next, finding: { problem: 'its buffers take more than 1 GiB', input: 'unknown' } };
  return { next, finding: null };
}

parentPort?.on('message', (turn: Turn) => void run(turn).then((result) => parentPort?.postMessage(result)));
