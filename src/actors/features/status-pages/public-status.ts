// Decides what is public. The page, the JSON and the badge are made from this alone, and it never copies the name of a check.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import type { Json } from '../../base/api/table/json.ts';
import { type CheckHistory, firstDay, outagesOf, sumOf, type Tally } from '../checks/check-history.ts';

export type PublicStatus = Json<'PublicStatus'>;

const { days, outagesMax, staleMs, busy } = limits.statusPages;

const sharesOf = ({ known, down }: Tally, spanMs: Millis) => ({
  up: known === 0 ? null : 1 - down / known,
  known: Math.min(1, (known * limits.checks.recordMs) / Math.max(1, spanMs)),
});

function stateOf(checks: PublicStatus['checks']): PublicStatus['state'] {
  const states = new Set(checks.map(({ state }) => state));
  states.delete('paused');
  if (states.has('down')) return states.size === 1 ? 'down' : 'partial';
  return states.has('up') && states.size === 1 ? 'up' : 'unknown';
}

export function publicStatus(
  page: Json<'StatusPage'>,
  histories: ReadonlyMap<string, CheckHistory>,
  updatedMs: Millis,
  now: Millis,
): PublicStatus {
  const startMs = firstDay(now);
  const listed = Object.entries(page.checks).map(([name, check]) => ({
    name,
    state: page.states[name] ?? 'unknown',
    history: histories.get(check),
  }));
  const checks = listed.map(({ name, state, history }) => {
    const tallies = Array.from({ length: days }, (_, at) => history?.days.get(startMs + at * DAY_MS) ?? sumOf([]));
    const shares = tallies.map((tally, at) => sharesOf(tally, Math.min(DAY_MS, now - startMs - at * DAY_MS)));
    return { name, state, ...sharesOf(sumOf(tallies), now - startMs), days: shares };
  });
  const outages = listed.flatMap(({ name, state, history }) =>
    history === undefined ? [] : outagesOf(history, state === 'down').map((outage) => ({ name, ...outage })),
  );
  const stale = now - updatedMs > staleMs;
  return {
    title: page.title,
    state: stale ? 'unknown' : stateOf(checks),
    ...{ updatedMs, stale, startMs, checks },
    complete: listed.every(({ history }) => history?.complete === true && now - history.readMs < busy.pastMs),
    outages: outages.toSorted((a, b) => (b.endMs ?? now + DAY_MS) - (a.endMs ?? now + DAY_MS)).slice(0, outagesMax),
    moreOutages: outages.length > outagesMax,
    notes: page.notes.filter(({ endMs }) => (endMs ?? now) >= startMs).sort((a, b) => b.startMs - a.startMs),
  };
}
