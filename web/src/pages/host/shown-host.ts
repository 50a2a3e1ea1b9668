// What the parts of a host's page share: the host's data, the time range, and the dialog behind the bells.
import { createMemo, createSignal } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { createPageView } from '../../charts/time-controls.tsx';
import type { PanelSpec } from '../../panels/panel-spec.ts';
import { withoutSteps } from '../../panels/write-query.ts';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { rowAt, usualStep } from '../../store/gaps.ts';
import { NO_TABLE } from '../../store/host-rows.ts';
import { brokerOf } from '../../store/host.ts';
import { newestMoment } from '../../store/newest-moment.ts';
import { PROGRAM_METRICS } from '../../store/programs.ts';
import { containersIn } from './container-list.ts';
import { CHARTED } from './host-charts.ts';
import { createHostSource } from './host-data.ts';
import { queryWriter } from './host-queries.ts';
import { useStates } from './lists/use-states.ts';
import { useMetricList } from './metric-list.ts';

export type ShownHost = ReturnType<typeof createShownHost>;

/** A rule watches one query, so the bell of a chart with several offers the first. A range of a few seconds would make the rule flap. */
export const draftOf = ({ queries }: Pick<PanelSpec, 'queries'>): RuleDraft => ({
  promql: withoutSteps(queries[0]?.promql ?? '')
    .replace(/\}\[[1-5]?\ds\]/g, '}[1m]')
    .replace(/\birate\(/g, 'rate('),
});

export function createShownHost(id: string) {
  /** The broker's id if this host is a broker that reports itself; otherwise ''. */
  const broker = brokerOf(id);
  const source =
    broker === '' ? createHostSource(id, CHARTED, Object.values(PROGRAM_METRICS)) : createHostSource(id, []);
  const newestRow = () => {
    source.version();
    return source.rows.times.at(-1);
  };
  const view = createPageView(createMemo(() => newestMoment(source.host(), newestRow())));
  const found = () => source.host()?.services ?? [];
  const serviceStates = createMemo(() => String(found().map(({ state }) => state)));
  const metricList = useMetricList(id, view, serviceStates);
  const metrics = createMemo(() => lastValue(metricList()) ?? null);
  const seen = source.within(view);
  const table = () => seen().table;
  /** The table has a row on each side of the range, however far away. In an outage, those say nothing about the range. */
  const values = createMemo(() => {
    const [from, to] = view.range();
    const { times } = table();
    const hasRow = times.some((time) => time >= from && time <= to);
    return hasRow || rowAt(times, to, usualStep(times, seen().loaded?.step)) >= 0 ? table() : NO_TABLE;
  });
  const write = createMemo(() =>
    queryWriter({
      hostId: id,
      times: table().times,
      columns: [...table().columns.values()],
      step: seen().loaded?.step ?? 0,
    }),
  );
  const [draft, setDraft] = createSignal<RuleDraft | null>(null);
  return {
    id,
    broker,
    source,
    view,
    newestRow,
    found,
    metricList,
    metrics,
    seen,
    table,
    values,
    write,
    draft,
    setDraft,
    containers: createMemo(() => containersIn(values())),
    states: useStates(id, view, metrics),
    /** True if the page knows enough to say that the host has none of something. */
    isKnown: (): boolean => [source.answer(), metricList(), seen().answer].every(({ state }) => state === 'fresh'),
    /** True if the host reports this metric as an agent does. */
    has: (metric: string): boolean => metrics()?.own.has(metric) === true,
    /** Only agents report labels of their host. */
    hasAgent: (): boolean => broker === '' && Object.keys(source.host()?.labels ?? {}).length > 0,
  };
}
