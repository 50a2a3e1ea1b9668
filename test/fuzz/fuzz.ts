// Feeds a parser mutations of real inputs. The parser may refuse them with a VedetteError. Everything else is a bug: another error, a hang, or
// unbounded memory use.
import { VedetteError } from '../../src/core/base/errors.ts';
import { isObject } from '../../src/core/base/is-object.ts';
import { tryJson } from '../../src/core/base/text/loose-json.ts';
import { Draws } from './draws.ts';
import { mutateBytes, mutateText, mutateValue } from './mutate.ts';

export interface Parser {
  readonly name: string;
  /** The same numbers always give the same input. An input is valid only until the next one is made. */
  readonly input: (draws: Draws) => unknown;
  readonly parse: (input: unknown) => unknown;
}

export const ofBytes = (
  name: string,
  samples: readonly Uint8Array[],
  parse: (input: Uint8Array) => unknown,
): Parser => ({
  name,
  input: (draws) => mutateBytes(draws, samples),
  parse: parse as Parser['parse'],
});

export const ofText = (name: string, samples: readonly string[], parse: (input: string) => unknown): Parser => ({
  name,
  input: (draws) => mutateText(draws, samples),
  parse: parse as Parser['parse'],
});

/** For parsers of values that have already been decoded from JSON, YAML or protobuf. */
export const ofValues = (name: string, samples: readonly unknown[], parse: (input: unknown) => unknown): Parser => ({
  name,
  input: (draws) => mutateValue(draws, samples),
  parse,
});

/** For requests that are written as `METHOD PATH BODY`. Their bodies stay valid JSON, which few changes of the text do. */
export function ofBodies(name: string, samples: readonly string[], parse: (request: string) => unknown): Parser {
  const requests = samples.flatMap((sample) => {
    const [, head, body = ''] = /^(\w+ \S+) (\{.*\})$/.exec(sample) ?? [];
    return isObject(tryJson(body)) ? [{ head, body: tryJson(body) }] : [];
  });
  function input(draws: Draws): string {
    const { head, body } = draws.pick(requests);
    return `${head} ${JSON.stringify(mutateValue(draws, [body]))}`;
  }
  return { name, input, parse: parse as Parser['parse'] };
}

const REFUSED = new VedetteError('INVALID_ARGUMENT', 'the parser has refused the input');

/** For parsers whose callers handle every error. Only hangs and unbounded memory use are bugs. */
export const ofGuarded = (
  name: string,
  samples: readonly Uint8Array[],
  parse: (bytes: Uint8Array) => unknown,
): Parser =>
  ofBytes(name, samples, (bytes) => {
    try {
      parse(bytes);
    } catch {
      throw REFUSED;
    }
  });

/** Inputs are small, so a parse that takes longer than this counts as a hang. */
export const SLOW_MS = 2_000;

/** Returns the processor time of this process. Elapsed time would mislead on a busy machine. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

export interface Finding {
  readonly problem: string;
  readonly input: unknown;
}

/** @returns what is wrong with the parser; null if it has read or refused the input. */
export async function problemWith({ parse }: Parser, input: unknown): Promise<string | null> {
  let took = 0;
  // The garbage collector or another thread can slow down a single attempt.
  for (let attempt = 0; attempt < 3; attempt++) {
    const began = cpuMs();
    try {
      await parse(input);
    } catch (error) {
      if (!(error instanceof VedetteError))
        return error instanceof Error ? (error.stack ?? error.message) : String(error);
    }
    took = cpuMs() - began;
    if (took < SLOW_MS) return null;
  }
  return `it took ${Math.round(took)} ms`;
}

const draws = new Draws();
export const inputOf = (parser: Parser, seed: number, number: number): unknown =>
  parser.input(draws.begin(seed, number));

/** Removes parts of the input, as long as the same problem remains. */
export async function shrink(parser: Parser, { problem, input }: Finding): Promise<Finding> {
  const kind = (text: string) => text.split('\n').slice(0, 2).join();
  let smallest = { problem, input };
  const length = () =>
    typeof smallest.input === 'string' || smallest.input instanceof Uint8Array ? smallest.input.length : 0;
  for (let size = length(); size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < length(); ) {
      const { input: now } = smallest;
      const shorter =
        typeof now === 'string'
          ? now.slice(0, at) + now.slice(at + size)
          : Buffer.concat([(now as Uint8Array).subarray(0, at), (now as Uint8Array).subarray(at + size)]);
      const found = await problemWith(parser, shorter);
      if (found !== null && kind(found).replace(/\d+/g, '') === kind(problem).replace(/\d+/g, ''))
        smallest = { problem: found, input: shorter };
      else at += size;
    }
  }
  return smallest;
}

/** Returns the input as source code, to paste into a test. */
export function inputText(input: unknown): string {
  if (input instanceof Uint8Array) return `Buffer.from('${Buffer.from(input).toString('hex')}', 'hex')`;
  return JSON.stringify(input) ?? String(input);
}
