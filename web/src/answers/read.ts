// The one way to ask for data. TanStack Query shares, caches and repeats the requests; this file turns its results into answers.
import { keepPreviousData, QueryClient, QueryObserver, type QueryObserverOptions } from '@tanstack/solid-query';
import {
  type Accessor,
  batch,
  createComputed,
  createMemo,
  createSignal,
  createUniqueId,
  on,
  onCleanup,
  untrack,
} from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import {
  type AnswerOf,
  ApiError,
  type Call,
  type CallArguments,
  isTransient,
  request,
  type RouteKey,
} from '../parts/api.ts';
import { duration } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { type Answer, answerOf, isSameAnswer, serversDoubt } from './answer.ts';
import { reasonOf } from './words.ts';

export interface ReadOptions<Value> {
  /** The pause between requests. Without it, the value is taken never to change, and is asked for until it arrives. Infinity says that of one value. */
  readonly everyMs?: number | ((last: Value | undefined) => number);
  /** After this time without a response, the answer is old or failed. Raise it for queries that may take long. */
  readonly patienceMs?: number;
  /** While it is true, nothing is asked, and the value stays. */
  readonly isPaused?: Accessor<boolean>;
  /** Also asks while the tab is hidden. */
  readonly inBackground?: boolean;
  /** Only for the question that finds out if the page is cut off: `noteCutOff` does not make its answer old. */
  readonly ignoresCutOff?: boolean;
  /** After a change of the input, shows the previous value as old until the new one arrives. */
  readonly keepsPrevious?: boolean;
  /** Makes the value a store, in which the items of lists keep their identity by this field. So their rows keep the focus. */
  readonly rowKey?: string;
  /** The reason why a value that has just arrived is not fresh. By default, that of `complete: false`. */
  readonly doubt?: (value: Value) => string | undefined;
}

export interface Question<Input, Value> extends ReadOptions<Value> {
  /** Questions with the same name and input share their requests and their value. Without a name, it is neither shared, kept nor compared. */
  readonly name?: string;
  /** All that the value depends on, as JSON. While it is null, nothing is asked, and the answer is loading. */
  readonly input?: Accessor<Input | null>;
  /** Must not resolve to undefined. */
  readonly ask: (input: Input, signal: AbortSignal) => Promise<Value>;
}

export interface Reading<Value> extends Accessor<Answer<Value>> {
  /** Asks again at once. It never rejects. */
  readonly refresh: () => Promise<void>;
  /** Takes a value that a stream or a change has brought. That puts off the next request. */
  readonly take: (value: Value) => void;
}

const PATIENCE_MS = 5_000;
/** A slow server gets this many times the patience. Then the request is given up, and a new one is sent. */
const GIVE_UP_FACTOR = 4;
const RETRY_MS = 2_000;
const SLOW_RETRY_MS = 10_000;
/** These errors are about the request itself, so repeating it does not help. */
const REFUSALS = ['INVALID_ARGUMENT', 'RESOURCE_EXHAUSTED'];

// `networkMode`: a browser that is offline still reaches a dashboard on its own machine.
const queries = new QueryClient({ defaultOptions: { queries: { retry: false, networkMode: 'always' } } });
queries.mount();

/** When the page learned that it is cut off from the dashboard or the brokers; 0 while it is not. */
const [cutOffMs, setCutOffMs] = createSignal(0);

/** While the page is cut off, no earlier value that can change is fresh. Each is asked for again, because the dashboard answers some alone. */
export const noteCutOff = (isCutOff: boolean): void => void setCutOffMs(isCutOff ? Date.now() : 0);

type Meta = { readonly changes: (last: unknown) => boolean };

/** Asks again for all that can change, or has failed. Responses that are on their way are dropped: they may be from before a change. */
export async function refreshAnswers(): Promise<void> {
  const due = new Set(
    queries.getQueryCache().findAll({
      type: 'active',
      predicate: ({ meta, state }) =>
        (meta as Meta | undefined)?.changes(state.data) === true || state.status === 'error',
    }),
  );
  await queries.cancelQueries({ predicate: (query) => due.has(query) });
  // What no view shows now is asked for when one does.
  await queries.refetchQueries({ predicate: (query) => due.has(query) });
}

const noAnswer = (ms: number): string => `no answer came within ${duration(ms)}`;

/** Rejects after `ms`, even if `ask` ignores its signal. */
export function within<Value>(ms: number, ask: (signal: AbortSignal) => Promise<Value>): Promise<Value> {
  const controller = new AbortController();
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new ApiError('DEADLINE_EXCEEDED', noAnswer(ms)));
      controller.abort();
    }, ms);
    void ask(controller.signal)
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });
}

/** For what only helps, such as suggestions: asks unless an answer is younger than `keptMs`. A failure is not kept. */
export const askOnce = <Value>(
  key: readonly unknown[],
  keptMs: number,
  ask: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> =>
  queries.fetchQuery({
    queryKey: key,
    staleTime: keptMs,
    gcTime: keptMs,
    queryFn: () => within(PATIENCE_MS * GIVE_UP_FACTOR, ask),
  });

function pauseAfter(error: unknown, everyMs: number | undefined): number | false {
  if (error === null || (error instanceof ApiError && REFUSALS.includes(error.code))) return everyMs ?? false;
  return Math.min(everyMs ?? SLOW_RETRY_MS, isTransient(error) ? RETRY_MS : SLOW_RETRY_MS);
}

/** Keeps an answer up to date while the calling component exists. */
export function createAnswer<Value, Input = undefined>(question: Question<Input, Value>): Reading<Value> {
  const { name = createUniqueId(), everyMs, patienceMs = PATIENCE_MS, rowKey, doubt = serversDoubt } = question;
  const pause = (last: Value | undefined) => (typeof everyMs === 'function' ? untrack(() => everyMs(last)) : everyMs);
  const changes = (last: Value | undefined) => Number.isFinite(pause(last));
  const options = createMemo((): QueryObserverOptions<Value> => {
    const input = question.input?.();
    return {
      // A question that is asked once would take a kept value of any age for fresh, so it shares none with one that repeats.
      queryKey: [name, input, everyMs === undefined],
      enabled: input !== null && question.isPaused?.() !== true,
      queryFn: ({ signal }) =>
        within(patienceMs * GIVE_UP_FACTOR, (late) =>
          untrack(async () => question.ask(input as Input, AbortSignal.any([signal, late]))),
        ),
      // A value that the server doubts may be complete the next time.
      refetchInterval: ({ state: { data, error } }) =>
        pauseAfter(
          error,
          data !== undefined && !changes(data) && doubt(data) !== undefined ? SLOW_RETRY_MS : pause(data),
        ),
      refetchIntervalInBackground: question.inBackground === true,
      staleTime: ({ state }) => (changes(state.data) ? 0 : Infinity),
      ...(question.name === undefined && { structuralSharing: false }),
      // Without a pause, nothing tells when a kept value has become old.
      ...((everyMs === undefined || question.name === undefined) && { gcTime: 0 }),
      ...(question.keepsPrevious && { placeholderData: keepPreviousData as never }),
      meta: { changes },
    };
  });

  const observer = new QueryObserver(queries, untrack(options));
  const [result, setResult] = createSignal(observer.getCurrentResult());
  const [askedMs, setAskedMs] = createSignal(Date.now());
  // While it asks again, the library forgets the error of a query that has no value.
  const [failure, setFailure] = createSignal<unknown>(null);
  let hash = '';
  function update(): void {
    const next = observer.getCurrentResult();
    const { queryHash } = observer.getCurrentQuery();
    const isOther = queryHash !== hash;
    hash = queryHash;
    batch(() => {
      if (isOther || !untrack(result).isFetching) setAskedMs(Date.now());
      if (isOther || next.error !== null || next.dataUpdatedAt >= next.errorUpdatedAt) setFailure(next.error);
      setResult(next);
    });
  }
  onCleanup(observer.subscribe(update));
  createComputed(() => {
    observer.setOptions(options());
    update();
  });

  const data = createMemo(() => result().data);
  const value = rowKey === undefined ? data : keepRows(data, rowKey);
  const isBeforeCutOff = (): boolean =>
    question.ignoresCutOff !== true && changes(data()) && result().dataUpdatedAt < cutOffMs();
  createComputed(
    on(cutOffMs, () => isBeforeCutOff() && options().enabled && void observer.refetch({ cancelRefetch: false }), {
      defer: true,
    }),
  );
  function problem(): string | null {
    const { isFetching, isPlaceholderData, dataUpdatedAt } = result();
    if (failure() !== null) return reasonOf(failure());
    if (isFetching && browserNow() - askedMs() > patienceMs) return noAnswer(patienceMs);
    // The value is from an earlier visit to the page, or from before the tab was hidden.
    const isAged = browserNow() - dataUpdatedAt > (pause(data()) ?? Infinity) + patienceMs;
    return isPlaceholderData || isAged || isBeforeCutOff() ? '' : null;
  }
  let atMs = 0;
  const answer = createMemo(
    () => {
      const last = value();
      atMs = result().dataUpdatedAt || atMs;
      return answerOf(last === undefined ? undefined : { value: last, atMs, doubt: doubt(last) }, problem());
    },
    undefined,
    { equals: isSameAnswer },
  );
  return Object.assign(answer, {
    refresh: async () => void (untrack(options).enabled && (await observer.refetch())),
    take(taken: Value): void {
      const { queryKey } = untrack(options);
      void queries.cancelQueries({ queryKey, exact: true });
      queries.setQueryData(queryKey, taken);
    },
  });
}

function keepRows<Value>(data: Accessor<Value | undefined>, key: string): Accessor<Value | undefined> {
  const [store, setStore] = createStore<{ value: Value | undefined }>({ value: undefined });
  // A store changes the objects that it gets, and these belong to the cache.
  createComputed(() => setStore(reconcile({ value: structuredClone(data()) }, { key })));
  return () => store.value;
}

/** The answer of one route. @param call its parameters; while they are null, nothing is asked. */
export function createRouteAnswer<Key extends RouteKey>(
  route: Key,
  { call, ...options }: ReadOptions<AnswerOf<Key>> & { readonly call?: Accessor<Call<Key> | null> } = {},
): Reading<AnswerOf<Key>> {
  return createAnswer<AnswerOf<Key>, Call<Key>>({
    ...options,
    ...(call && { input: call }),
    name: route,
    ask: (input, signal) => request(route, ...([{ ...input, signal }] as CallArguments<Key>)),
  });
}
