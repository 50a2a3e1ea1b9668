// A dashboard's copy of all status pages.
//
// 1. The work of the brokers depends on the time, and neither on the number of visitors nor on the names that they ask for.
// 2. A failure keeps what was read before.
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { HttpReply } from '../../base/api/http-route.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { RouteKey } from '../../base/api/table/routes.ts';
import { overGaps } from '../../query/queries/over-gaps.ts';
import { type CheckHistory, readHistory } from '../checks/check-history.ts';

export interface StatusPorts {
  readonly ask: (key: RouteKey, path: string, call: { method: 'GET'; body: undefined }) => Promise<HttpReply>;
  readonly pool: QueryPool;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export interface Copy {
  readonly pages: ReadonlyMap<string, Json<'StatusPage'>>;
  readonly histories: ReadonlyMap<string, CheckHistory>;
  readonly updatedMs: Millis;
}

export interface StatusCache {
  /** Returns the same object until something has been read; null if no broker has ever answered. */
  visit(name: string): Promise<Copy | null>;
  /** Makes the next visitor wait for a new list. */
  expire(): void;
  stop(): void;
}

const { busy, idle, waitMs } = limits.statusPages;

/** Runs `work` at most once at a time. */
function createRefresh(what: string, ports: StatusPorts, work: () => Promise<void>) {
  const { clock } = ports;
  const report = createProblemLog(`reading ${what}`, ports, LASTING_MS);
  let [endedAt, isExpired, hasFailed] = [0, true, false];
  let running: Promise<void> | null = null;
  return {
    expire: () => void (isExpired = true),
    /** Resolves at once if the last result is recent enough to show meanwhile, and else within `waitMs`. */
    async after(everyMs: Millis): Promise<void> {
      const ageMs = isExpired ? Number.POSITIVE_INFINITY : clock.monotonic() - endedAt;
      if (running === null && ageMs >= (hasFailed ? Math.min(everyMs, busy.todayMs) : everyMs)) {
        isExpired = false;
        const done = work()
          .then(() => '', describeError)
          .then((problem) => {
            [running, endedAt, hasFailed] = [null, clock.monotonic(), problem !== ''];
            report(problem);
          });
        running = ageMs < 2 * everyMs ? Promise.resolve() : withTimeout(clock, waitMs, what, done).catch(() => {});
      }
      await running;
    },
  };
}

export function createStatusCache(ports: StatusPorts): StatusCache {
  const { clock } = ports;
  const histories = new Map<string, CheckHistory>();
  let copy: Copy | null = null;
  /** The checks of all pages, with the times of their creation. */
  let listed: ReadonlyMap<string, Millis> = new Map();

  const states = createRefresh('the status pages', ports, async () => {
    // A call with a method gets the long timeout, which a busy broker needs.
    const call = { method: 'GET', body: undefined } as const;
    const { status, body } = await ports.ask('GET /api/v1/status-pages', '/api/v1/status-pages', call);
    const list = body as Partial<Json<'StatusPageList'>>;
    const pages = list['status-pages'];
    if (pages === undefined) throw unavailable(`a broker answers with status ${status}`);
    if (!list.complete) throw unavailable('a broker cannot confirm that its states are current');
    const before = listed;
    listed = new Map(
      pages.flatMap(({ checks, createdMs }) => Object.values(checks).map((check) => [check, createdMs?.[check] ?? 0])),
    );
    if ([...listed].some(([check, createdMs]) => before.get(check) !== createdMs)) history.expire();
    for (const [check, { createdMs }] of histories) if (listed.get(check) !== createdMs) histories.delete(check);
    copy = { pages: new Map(pages.map((page) => [page.name, page])), histories, updatedMs: Math.floor(clock.now()) };
  });

  // A gap shows as a time without results. Visitors need no notice about it for months.
  const pool = overGaps(ports.pool);

  const history = createRefresh('the history of the status pages', ports, async () => {
    for (const [name, createdMs] of listed) {
      const now = Math.floor(clock.now());
      histories.set(name, await readHistory(pool, { name, createdMs }, now, histories.get(name)));
      copy &&= { ...copy };
    }
  });

  const timer = repeat(
    clock,
    idle.statesMs,
    () => void states.after(busy.statesMs).then(() => history.after(idle.historyMs)),
  );
  return {
    async visit(name) {
      await states.after(busy.statesMs);
      if (copy?.pages.has(name)) await history.after(busy.todayMs);
      return copy;
    },
    expire: states.expire,
    stop: () => timer.cancel(),
  };
}
