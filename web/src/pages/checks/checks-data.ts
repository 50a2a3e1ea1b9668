// The checks with their states, and their availability over a day and a month.
import { createSignal } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { type Json, messageOf, request } from '../../parts/api.ts';
import { timeOfDay } from '../../parts/format.ts';
import { createLoader } from '../../parts/loader.ts';
import { poll } from '../../parts/poll.ts';

export type Check = Json<'Check'>;
export type Availability = Json<'Availability'>;

export const titleOf = ({ title, name }: Pick<Check, 'title' | 'name'>): string => title ?? name;

/** For each request: the time between two, and how much each check adds to it. */
const PACES = { list: [2_000, 20], day: [10_000, 100], month: [10_000, 1_000] } as const;

export function createChecksData() {
  // Keeps the objects that have not changed, so that their buttons keep the focus.
  const [store, setStore] = createStore<{ checks: readonly Check[] }>({ checks: [] });
  const [incomplete, setIncomplete] = createSignal('');
  const { load, error, loadedMs } = createLoader(
    () => request('GET /api/v1/checks'),
    ({ checks, incompleteReason = '' }) => {
      setStore('checks', reconcile(checks, { key: 'name' }));
      setIncomplete(incompleteReason && `The checks and their states may be old: ${incompleteReason}.`);
    },
  );

  function failure(): string {
    if (error() === null) return '';
    const asOf = loadedMs();
    const shown = asOf === null ? '' : ` These are their states as of ${timeOfDay(asOf)}.`;
    return `The checks cannot be read: ${messageOf(error())}.${shown}`;
  }

  const paceOf = (what: keyof typeof PACES) => () => PACES[what][0] + store.checks.length * PACES[what][1];

  function follow(over: 'day' | 'month') {
    const [answer, setAnswer] = createSignal<Availability | null>(null);
    const shares = createLoader(() => request('GET /api/v1/availability', { query: { over } }), setAnswer);
    function problem(): string {
      if (shares.error() !== null) return `The availability cannot be read: ${messageOf(shares.error())}.`;
      const reason = answer()?.incompleteReason;
      return reason ? `The availability is incomplete: ${reason}.` : '';
    }
    poll(() => (problem() === '' ? paceOf(over)() : PACES[over][0]), shares.load);
    return { answer, problem };
  }

  poll(paceOf('list'), load);
  const [day, month] = [follow('day'), follow('month')];
  return {
    checks: () => store.checks,
    names: () => store.checks.map(({ name }) => name),
    isLoaded: () => loadedMs() !== null,
    isOld: () => failure() !== '',
    problem: () => failure() || incomplete() || day.problem() || month.problem(),
    day: day.answer,
    month: month.answer,
    load,
  };
}

export type ChecksData = ReturnType<typeof createChecksData>;
