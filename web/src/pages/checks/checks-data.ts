// The checks with their states, their availability over a day and a month, and the status pages.
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { createSaver } from '../../answers/save-document.ts';
import { type Json, request } from '../../parts/api.ts';

export type Check = Json<'Check'>;
export type Availability = Json<'Availability'>;

export const titleOf = ({ title, name }: Pick<Check, 'title' | 'name'>): string => title ?? name;

/** For each request: the time between two, and how much each check adds to it. */
const PACES = { list: [2_000, 20], day: [10_000, 100], month: [10_000, 1_000] } as const;

const PAGES_EVERY_MS = 10_000;
/** The availability of a month is read from files. */
const PATIENCE_MS = 15_000;

const paceOf = (what: keyof typeof PACES) => (last: { readonly checks: readonly unknown[] } | undefined) =>
  PACES[what][0] + (last?.checks.length ?? 0) * PACES[what][1];

export function createChecksData() {
  const list = createRouteAnswer('GET /api/v1/checks', { everyMs: paceOf('list'), rowKey: 'name' });
  const checks = () => lastValue(list())?.checks ?? [];
  const follow = (over: 'day' | 'month') =>
    createRouteAnswer('GET /api/v1/availability', {
      call: () => ({ query: { over } }),
      everyMs: paceOf(over),
      patienceMs: PATIENCE_MS,
    });
  return {
    list,
    checks,
    names: () => checks().map(({ name }) => name),
    day: follow('day'),
    month: follow('month'),
    pages: createRouteAnswer('GET /api/v1/status-pages', { everyMs: PAGES_EVERY_MS }),
  };
}

export const createCheckSaver = () =>
  createSaver('a check', (name) => request('GET /api/v1/checks/{name}', { params: { name } }));

export type ChecksData = ReturnType<typeof createChecksData>;
