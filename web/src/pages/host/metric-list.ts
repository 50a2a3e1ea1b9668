// The metrics that a host has in the visible range.
import { type Accessor, createMemo, on } from 'solid-js';
import type { Answer } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { isForeign } from '../../store/agent-series.ts';
import { LONG_PATIENCE_MS } from '../../store/moment.ts';
import { OTHER, PROGRAM_METRICS, PROGRAM_NAME } from '../../store/programs.ts';
import { serverNow } from '../../stream/connection.ts';
import { DETAIL_CHARTS, type DetailChart, metricIn } from './detail-charts.ts';
import { CHARTED } from './host-charts.ts';
import { askLast, askMetricNames } from './past.ts';

/** The pause after the first request. It grows with the time since, because a new host gets its metrics one by one. */
const FIRST_RELOAD_MS = 2_000;
const RELOAD_MS = 60_000;
/** Metrics are listed if they have a sample in the visible range, which is first widened to a multiple of this many seconds. */
const ROUND_TO_SECONDS = 10 * 60;
const LIKE_AGENTS = `system.*,systemd.*,site.*,hw.*,vedette.agent.*,container.disk.io,process.*.usage{${PROGRAM_NAME}=${OTHER}}`;

/** The metrics that are only in lists (lists/). */
const STATES = [
  ...['state', 'terminated', 'problem', 'restarts'].map((part) => `systemd.unit.${part}`),
  ...['forced_readonly', 'unreadable', 'damaged'].map((part) => `system.filesystem.${part}`),
  ...['hw.status', 'system.raid.disks', 'system.raid.sync.progress', 'hw.network.up', 'system.network.bond.ports'],
  ...['process.stuck', 'system.clock.synchronized', 'log.patterns.ok', 'container.engine.ok'],
  ...['vedette.agent.series.omitted', 'vedette.agent.dropping'],
  ...['smartctl_device', 'smartctl_device_smart_status', 'smartctl_device_problem', 'smartctl_device_capacity_bytes'],
  ...['disks_problem', 'disks_problem_reason', 'lvm_thin_pool_used_ratio', 'lvm_thin_pool_size_bytes'],
];

/** The metrics whose last values fill the lists. */
export const LISTED: readonly string[] = [
  ...STATES,
  ...['script_status', 'script_value', 'script_value_info', 'script_duration_seconds'],
  ...['errors', 'percentage_used', 'temperature'].map((part) => `smartctl_device_${part}`),
];

/** The tab "Scripts" stands for these, if they are from an agent. Exporters use some of the names, too. */
const OF_SCRIPTS = /^script_(?:status|value|threshold|problem)/;

const DETAILS: readonly DetailChart[] = Object.values(DETAIL_CHARTS).flat();

/** The metrics that are in a chart with a title, in a table or in the header, or that only repeat those in another form. */
const SHOWN = new Set([
  ...STATES,
  'smartctl_device_problem_reason',
  'systemd.unit.failed',
  'check.up',
  ...['sampled', 'problem', 'problem.reason'].map((part) => `site.${part}`),
  'system.network.peer.connections',
  'vedette.agent.sockets',
  ...[...CHARTED, ...DETAILS.flatMap(({ metrics, limit }) => [...metrics, limit ?? ''])].map(metricIn),
  ...['memory', 'paging', 'network.conntrack', 'file_handle'].map((part) => `system.${part}.utilization`),
  ...['utilization', 'usage', 'limit', 'inodes.usage', 'readonly'].map((part) => `system.filesystem.${part}`),
]);

export interface HostMetrics {
  /** The last value of each metric that the host reports as an agent does. */
  readonly own: ReadonlyMap<string, number>;
  /** The metrics that the page shows nowhere else. */
  readonly others: ReadonlySet<string>;
  readonly hasLists: boolean;
  readonly hasScripts: boolean;
}

async function askMetrics(hostId: string, end: number | null, within: number): Promise<HostMetrics> {
  const to = end ?? Math.ceil(serverNow() / 1000) + ROUND_TO_SECONDS;
  const names = await askMetricNames(hostId, end, within);
  const hasAny = names.some((name) => name.startsWith('system.') || SHOWN.has(name));
  const start = Math.floor((end ?? serverNow() / 1000) - within);
  const series = hasAny ? await askLast(hostId, LIKE_AGENTS, { start, end: to }) : [];
  const foreign = new Set(series.filter(isForeign).map(({ metric }) => metric));
  // The Collector has metrics with these names, too, but no `other`.
  const programs: readonly string[] = series.some(({ labels }) => labels[PROGRAM_NAME] === OTHER)
    ? Object.values(PROGRAM_METRICS)
    : [];
  const hasScripts = names.includes('script_problem');
  const isShown = (name: string) => SHOWN.has(name) || programs.includes(name) || (hasScripts && OF_SCRIPTS.test(name));
  return {
    own: new Map(series.flatMap((one) => (isForeign(one) ? [] : [[one.metric, one.value]]))),
    hasLists: names.some((name) => LISTED.includes(name)),
    hasScripts,
    others: new Set(names.filter((name) => !isShown(name) || foreign.has(name))),
  };
}

/** @param sources a text that changes when new metrics are about to arrive. */
export function useMetricList(
  hostId: string,
  view: TimeView,
  sources: Accessor<string>,
): Accessor<Answer<HostMetrics>> {
  const fixedEnd = createMemo(() =>
    view.isLive() ? null : Math.ceil(view.range()[1] / ROUND_TO_SECONDS) * ROUND_TO_SECONDS,
  );
  const length = createMemo(() => {
    const [from, to] = view.range();
    return Math.ceil((to - from) / ROUND_TO_SECONDS + (view.isLive() ? 0 : 1)) * ROUND_TO_SECONDS;
  });
  const changed = createMemo(on(sources, (_, before) => ({ atMs: Date.now(), isFirst: before === undefined })));
  function pauseMs(): number {
    const isSettled = fixedEnd() !== null || (length() > ROUND_TO_SECONDS && changed().isFirst);
    return isSettled ? RELOAD_MS : Math.min(RELOAD_MS, FIRST_RELOAD_MS + Date.now() - changed().atMs);
  }
  return createAnswer({
    name: 'metrics of a host',
    input: () => ({ hostId, end: fixedEnd(), within: length(), sources: sources() }),
    ask: ({ end, within }) => askMetrics(hostId, end, within),
    everyMs: pauseMs,
    patienceMs: LONG_PATIENCE_MS,
    keepsPrevious: true,
  });
}
