// The changes of state of the cluster's statecharts, as a stream. Each process keeps its last ones, so the client asks for them again and
// again. The requests overlap, and it emits what it has not seen yet.
import { Observable } from 'rxjs';
import type { Json } from '../actors/base/api/table/json.ts';
import { compileGlob } from '../core/data/model/names.ts';
import { ApiError, isRefusal, isTransient } from './api-error.ts';
import type { Request } from './request.ts';

export interface TransitionsWatch {
  /** Ids or globs, such as `broker-1/raft/*`. By default, all. */
  readonly machines?: string | readonly string[];
  /** Begins this long ago: by default 2 s, and at most 15 minutes. */
  readonly backfillMs?: number;
  /** Called when transitions may be late or missing, or an entry of `machines` matches nothing. The stream continues. By default, the client prints a warning. */
  readonly onProblem?: (problem: ApiError) => void;
}

/** `machine` is the id of the statechart, such as `broker-1/raft/control`. */
export type Transition = Json<'Transition'> & { readonly machine: string };

type Answer = Json<'TransitionList'>;

const EVERY_MS = 500;
const TIMEOUT_MS = 10_000;
/** A request reaches a process later than it was sent, and an agent's answer may be a second old. */
const OVERLAP_MS = 2_000;
/** The limit of the route. */
const WITHIN_MAX_MS = 15 * 60_000;
/** What a silent process has done is asked for this long. A dead one would otherwise make all requests large. */
const SILENT_MAX_MS = 60_000;
/** Each entry of `machines` without transitions costs a request. */
const CHECKED_MAX = 10;
const OPTIONS = ['machines', 'backfillMs', 'onProblem'];

function checkOptions(options: TransitionsWatch): void {
  function refuse(field: string, value: unknown, wanted: string): never {
    throw new ApiError('INVALID_ARGUMENT', `${field} is ${JSON.stringify(value)}; it must be ${wanted}`, field);
  }
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    refuse('options', options, "an object such as { machines: '*/raft/*' }");
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined)
    throw new ApiError('INVALID_ARGUMENT', `there is no option ${unknown}; use ${OPTIONS.join(', ')}`, unknown);
  const { machines = [], backfillMs = 0, onProblem = warn } = options;
  if ([machines].flat().some((glob) => typeof glob !== 'string'))
    refuse('machines', machines, 'an id or a glob, or a list of them');
  if (!(typeof backfillMs === 'number' && backfillMs >= 0 && backfillMs <= WITHIN_MAX_MS))
    refuse('backfillMs', backfillMs, `a number of milliseconds from 0 to ${WITHIN_MAX_MS} (15 minutes)`);
  if (typeof onProblem !== 'function') refuse('onProblem', onProblem, 'a function');
}

/** False if that is not known, because a process does not answer. */
async function matchesNothing(request: Request, glob: string, first: Answer, signal: AbortSignal): Promise<boolean> {
  const matches = compileGlob(glob);
  if (glob === '' || first.transitions.some(({ id }) => matches(id))) return false;
  const q = glob.split(/[*?]/).reduce((longest, part) => (part.length > longest.length ? part : longest));
  const list = await request('GET /api/v1/machines', { query: { q }, signal }).catch(() => null);
  return list?.complete === true && !list.machines.some(({ id }) => matches(id));
}

/** Returns a function that picks the new transitions of an answer. @param since no later request reaches further back. */
function createNewsFilter(): (answer: Answer, since: number) => Transition[] {
  const seen = new Map<string, number>();
  return ({ transitions }, since) => {
    // A statechart can take the same transition twice in one millisecond.
    const counts = new Map<string, number>();
    const news = transitions.filter((transition) => {
      const { id, at, event, from, to } = transition;
      const text = JSON.stringify([id, at, event, from, to]);
      counts.set(text, (counts.get(text) ?? 0) + 1);
      const key = text + counts.get(text);
      const isNew = !seen.has(key);
      if (isNew) seen.set(key, performance.now());
      return isNew;
    });
    for (const [key, seenAt] of seen) if (seenAt < since - TIMEOUT_MS) seen.delete(key);
    return news.map(({ id, ...transition }) => ({ machine: id, ...transition }));
  };
}

function problemOf({ complete, forgottenUntil }: Answer, newestAt: number): ApiError | null {
  if (forgottenUntil !== undefined && forgottenUntil > newestAt) {
    const time = new Date(forgottenUntil).toISOString();
    return new ApiError('DATA_LOSS', `some transitions until ${time} are missing, because they are no longer kept`);
  }
  return complete
    ? null
    : new ApiError('UNAVAILABLE', 'a broker or an agent does not answer, so its transitions are missing');
}

const warn = ({ message }: ApiError) => console.warn(`vedette: ${message}`);

export const watchTransitions = (request: Request, options: TransitionsWatch = {}): Observable<Transition> =>
  new Observable((subscriber) => {
    checkOptions(options);
    const { machines, backfillMs = OVERLAP_MS, onProblem = warn } = options;
    const newsIn = createNewsFilter();
    const stopped = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    /** Only durations go to the server, so the clocks need not agree. */
    let since = performance.now() - backfillMs;
    let newestAt = 0;
    let hasAnswered = false;
    let reported: string | undefined;

    async function ask(): Promise<ApiError | null> {
      const began = performance.now();
      const query = { machines, within: `${Math.min(WITHIN_MAX_MS, Math.ceil(began - since) + 1)}ms` };
      const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const answer = await request('GET /api/v1/transitions', { query, signal });
      if (!hasAnswered) void reportUnmatched(answer);
      hasAnswered = true;
      since = Math.max(since, began - (answer.complete ? OVERLAP_MS : SILENT_MAX_MS));
      const problem = problemOf(answer, newestAt);
      newestAt = answer.transitions.reduce((newest, { at }) => Math.max(newest, at), answer.forgottenUntil ?? newestAt);
      for (const transition of newsIn(answer, since)) subscriber.next(transition);
      return problem;
    }

    async function reportUnmatched(first: Answer): Promise<void> {
      for (const glob of [machines ?? []].flat().slice(0, CHECKED_MAX)) {
        if (!(await matchesNothing(request, glob, first, stopped.signal)) || subscriber.closed) continue;
        const message = `no statechart matches ${JSON.stringify(glob)} yet; an id looks like broker-1/raft/control`;
        onProblem(new ApiError('NOT_FOUND', message, 'machines'));
      }
    }

    function survive(caught: unknown): ApiError {
      const error =
        caught instanceof ApiError ? caught : new ApiError('UNREACHABLE', 'the server does not answer in time');
      // Before the first answer, the address is probably wrong. Later, a proxy may answer anything while the server restarts.
      if (isRefusal(error) || (!hasAnswered && !isTransient(error))) throw error;
      return error;
    }

    async function poll(): Promise<void> {
      const problem = await ask().catch(survive);
      if (subscriber.closed) return;
      timer = setTimeout(start, EVERY_MS);
      if (problem !== null && problem.message !== reported) onProblem(problem);
      reported = problem?.message;
    }

    const start = () => void poll().catch((error: unknown) => subscriber.error(error));
    start();
    return () => {
      clearTimeout(timer);
      stopped.abort();
    };
  });
