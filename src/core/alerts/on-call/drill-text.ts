// The result of a drill in words, for the command and the page.

interface Told {
  readonly name: string;
  readonly afterMs: number;
  readonly via: readonly string[];
  readonly repeatMs: number;
  readonly integrations?: readonly string[];
}

interface Result {
  readonly atMs: number;
  readonly alert: { readonly rule: string; readonly host: string; readonly severity: string };
  readonly receivers: readonly Told[];
  readonly later: readonly Told[];
  readonly others: readonly { readonly name: string; readonly why: string }[];
  readonly why: string;
}

export interface DrillText {
  readonly headline: string;
  /** When, and who. */
  readonly told: readonly (readonly [string, string])[];
  /** Who, and why not. */
  readonly others: readonly (readonly [string, string])[];
}

/** `90 min`: exact, because it is compared with an `after`. */
function spanText(ms: number): string {
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000} h`;
  return ms % 60_000 === 0 ? `${ms / 60_000} min` : `${ms / 1_000} s`;
}

function whoText({ name, via, repeatMs, integrations }: Told): string {
  if (integrations?.length === 0) return `nobody: ${name} has no integration`;
  const reminded = repeatMs === 0 ? '' : `, and again every ${spanText(repeatMs)}`;
  return `${name}${via.length === 0 ? '' : ` (on duty for ${via.join(', ')})`}${reminded}`;
}

export function drillText(result: Result, timeText: (ms: number) => string): DrillText {
  const { atMs, alert, receivers, later, others, why } = result;
  const what = `${alert.rule} (${alert.severity})${alert.host === '' ? '' : ` of ${alert.host}`}`;
  const whenOf = (told: Told): string => {
    if (later.includes(told)) return timeText(atMs + told.afterMs);
    return told.afterMs === 0 ? 'at once' : `after ${spanText(told.afterMs)}`;
  };
  const outcome =
    why === ''
      ? 'and nobody acknowledges it, these are told:'
      : `nobody is told ${why.startsWith('it is held') ? 'of it alone' : 'then'}: ${why}.`;
  const all = [...receivers, ...later].sort((a, b) => a.afterMs - b.afterMs);
  return {
    headline: `If ${what} fires on ${timeText(atMs)}, ${outcome}${why !== '' && later.length > 0 ? ' Later:' : ''}`,
    told: all.map((told) => [whenOf(told), whoText(told)]),
    others: others.filter(({ name }) => !later.some((told) => told.name === name)).map((one) => [one.name, one.why]),
  };
}
