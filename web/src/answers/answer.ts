// What a page knows about something that it has asked for. Only a fresh answer may be drawn as "none", or in green.

export type Answer<Value> =
  | { readonly state: 'loading' }
  | { readonly state: 'fresh'; readonly value: Value }
  | {
      readonly state: 'old';
      readonly value: Value;
      /** When the value arrived, by the clock of the browser. Null if it is the server that doubts the value. */
      readonly sinceMs: number | null;
      /** '' while a newer value is on its way, and nothing has failed. */
      readonly reason: string;
    }
  | { readonly state: 'failed'; readonly reason: string };

export const LOADING: Answer<never> = { state: 'loading' };

export const fresh = <Value>(value: Value): Answer<Value> => ({ state: 'fresh', value });

/** The value, even if it is old. What is drawn from it must be inside `Answered`, or an element with `data-answer`. */
export const lastValue = <Value>(answer: Answer<Value>): Value | undefined =>
  'value' in answer ? answer.value : undefined;

export const freshValue = <Value>(answer: Answer<Value>): Value | undefined =>
  answer.state === 'fresh' ? answer.value : undefined;

export function mapAnswer<From, To>(answer: Answer<From>, convert: (value: From) => To): Answer<To> {
  return 'value' in answer ? { ...answer, value: convert(answer.value) } : answer;
}

/** Joins answers into one, which has the worst of their states. If several are old, it is as old as the oldest. */
export function combine<Values extends object>(
  answers: { readonly [Name in keyof Values]: Answer<Values[Name]> },
): Answer<Values> {
  const entries = Object.entries<Answer<unknown>>(answers);
  const all = entries.map(([, answer]) => answer);
  const failed = all.find((answer) => answer.state === 'failed');
  if (failed !== undefined) return failed;
  if (all.some((answer) => answer.state === 'loading')) return LOADING;
  const value = Object.fromEntries(entries.map(([name, answer]) => [name, lastValue(answer)])) as Values;
  const old = all.filter((answer) => answer.state === 'old');
  const [oldest] = old.toSorted((a, b) => (a.sinceMs ?? Number.MAX_VALUE) - (b.sinceMs ?? Number.MAX_VALUE));
  if (oldest === undefined) return fresh(value);
  return { ...oldest, value, reason: oldest.reason || (old.find(({ reason }) => reason !== '')?.reason ?? '') };
}

/** The reason why a server doubts its own answer, which it marks with `complete: false`. */
export function serversDoubt(value: unknown): string | undefined {
  const said = (value ?? {}) as { complete?: boolean; incompleteReason?: string; reason?: string };
  return said.complete === false ? said.incompleteReason || said.reason || 'not every broker has answered' : undefined;
}

/**
 * Decides the state of an answer, for requests and streams alike.
 * @param last the newest value, and the server's doubt about it.
 * @param problem why no newer value has arrived; '' if one is on its way; null if none is due.
 */
export function answerOf<Value>(
  last: { readonly value: Value; readonly atMs: number; readonly doubt: string | undefined } | undefined,
  problem: string | null,
): Answer<Value> {
  if (last === undefined) return problem ? { state: 'failed', reason: problem } : LOADING;
  const { value, atMs, doubt } = last;
  if (problem) return { state: 'old', value, sinceMs: atMs, reason: problem };
  if (doubt !== undefined) return { state: 'old', value, sinceMs: null, reason: doubt };
  return problem === null ? fresh(value) : { state: 'old', value, sinceMs: atMs, reason: '' };
}

export function isSameAnswer<Value>(a: Answer<Value>, b: Answer<Value>): boolean {
  const fields: Readonly<Record<string, unknown>> = b;
  return Object.entries(a).every(([name, value]) => value === fields[name]);
}
