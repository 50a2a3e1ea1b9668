// The one way to change something: it shows that it is under way, is never sent twice at once, and can be tried again.
import { type Accessor, createSignal } from 'solid-js';
import { ApiError, isTransient } from '../parts/api.ts';
import { type Answer, lastValue } from './answer.ts';
import { refreshAnswers, within } from './read.ts';
import { type Labels, problemOf } from './words.ts';

export interface Attempt {
  /** Stays the same until the change has succeeded. What is created under this id is created only once. */
  readonly id: string;
  /** True if an earlier attempt got no answer, and so may have taken effect. Look for that before adding anything. */
  readonly isRepeat: boolean;
}

export interface Change<Input, Result> {
  /** Resolves to undefined if it has failed, or is already under way. It never rejects. */
  readonly run: (input: Input) => Promise<{ readonly result: Result } | undefined>;
  /** Give it to the button as `aria-busy`. */
  readonly isUnderWay: Accessor<boolean>;
  /** Why the last attempt has failed. Give it to `Problem`. */
  readonly problem: Accessor<string | null>;
}

/** Longer than the brokers wait for a change. */
const GIVE_UP_MS = 45_000;
/** A change counts as under way until the page shows it, but does not wait for a request that hangs. */
const REFRESH_MS = 1_500;

/** `crypto.randomUUID` is missing on pages without HTTPS. */
const newId = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, '0')).join('');

/**
 * After each attempt, all answers of the page that have `everyMs` are asked for again.
 * @param isSettled true once the page shows what has become of an attempt without an answer. It then no longer offers to try again.
 * Give it for a change such as a move, which builds on what the page shows, and so would be made twice.
 */
export function createChange<Input = void, Result = unknown>(
  send: (input: Input, attempt: Attempt) => Promise<Result>,
  labels?: Labels,
  isSettled?: (input: Input) => boolean,
): Change<Input, Result> {
  const [isUnderWay, setUnderWay] = createSignal(false);
  const [problem, setProblem] = createSignal<string | null>(null);
  const [unanswered, setUnanswered] = createSignal<{ readonly input: Input }>();
  let attempt: Attempt = { id: newId(), isRepeat: false };
  function hasSettled(): boolean {
    const last = unanswered();
    return last !== undefined && isSettled?.(last.input) === true;
  }

  async function run(input: Input): Promise<{ result: Result } | undefined> {
    if (isUnderWay()) return undefined;
    if (hasSettled()) attempt = { id: newId(), isRepeat: false };
    setUnderWay(true);
    setProblem(null);
    setUnanswered(undefined);
    try {
      const result = await within(GIVE_UP_MS, async () => send(input, attempt));
      attempt = { id: newId(), isRepeat: false };
      await within(REFRESH_MS, refreshAnswers).catch(() => {});
      return { result };
    } catch (error) {
      setProblem(problemOf(error, labels, attempt.isRepeat));
      if (isTransient(error)) {
        attempt = { id: attempt.id, isRepeat: true };
        setUnanswered({ input });
      }
      void refreshAnswers();
      return undefined;
    } finally {
      setUnderWay(false);
    }
  }
  return { run, isUnderWay, problem: () => (hasSettled() ? null : problem()) };
}

/** For `catch`: what is already gone counts as deleted, because an earlier attempt may have done that. */
export function unlessGone(error: unknown): void {
  if (!(error instanceof ApiError && error.code === 'NOT_FOUND')) throw error;
}

/** Asks before a deletion. @param dependents a sentence for each thing that it affects. */
export function confirmDeletion(question: string, dependents?: Answer<readonly string[]>): boolean {
  const known = dependents === undefined ? [] : (lastValue(dependents) ?? []);
  const isSure = dependents === undefined || dependents.state === 'fresh';
  const doubt = isSure ? [] : ['The page does not know just now what else depends on it.'];
  return confirm([question, ...known, ...doubt].join('\n\n'));
}
