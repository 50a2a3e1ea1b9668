// PromQL sees the figures that are derived from exporters only if a selector names their label (core/data/host-figures/derived.ts). So a query for
// a plain name says which hosts it leaves out.
import { DERIVED_FROM_IN_PROMQL } from '../../../core/data/host-figures/derived.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { type Selection, spanOf } from '../../../core/data/promql/select.ts';
import type { Warning } from '../../../core/data/promql/warnings.ts';
import { countText } from '../../../core/base/text/units.ts';
import { asLabelList } from './list-selections.ts';

const MAY_BE_DERIVED = /^system_(?:cpu|memory|paging|filesystem|uptime|(?:network|disk)_host)_/;
/** Only the end of a range is looked at, so that the hint costs little. */
const RECENT_MS = 5 * 60_000;

/** Never rejects: the answer matters more than the hint. */
export async function derivedHint(
  selection: Selection,
  select: (selection: Selection) => Promise<{ readonly value: readonly SelectedSeries[] }>,
): Promise<Warning[]> {
  const { fn, matchers } = selection;
  const name = matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value ?? '';
  if (fn === 'series' || !MAY_BE_DERIVED.test(name) || matchers.some(({ label }) => label === DERIVED_FROM_IN_PROMQL))
    return [];
  const derived: Selection = {
    matchers: [...matchers, { label: DERIVED_FROM_IN_PROMQL, op: '!=', value: '' }],
    ...{ fn: 'series', parameters: [], rangeMs: RECENT_MS, offsetMs: 0, atMs: null },
    steps: { startMs: spanOf(selection).toMs, stepMs: 1, count: 1 },
  };
  const { value } = await select(asLabelList(derived, 'instance')).catch(() => ({ value: [] }));
  const hosts = [...new Set(value.map(({ labels }) => labels['instance'] ?? ''))].sort();
  if (hosts.length === 0) return [];
  const who = hosts.length === 1 ? hosts[0] : `${countText(hosts.length, 'host')}, such as ${hosts[0]}`;
  const message = `${name} leaves out the figures that are derived from the exporters of ${who}. To get them, write ${name}{${DERIVED_FROM_IN_PROMQL}=~".*", state=""}`;
  return [{ kind: 'hint', message }];
}
