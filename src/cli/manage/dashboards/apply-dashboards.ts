// `vedette dashboards check` and `apply`. Unlike those of other documents, they tell how much of each dashboard is drawn.
import { contentOf } from '../../../core/features/control/document-kind.ts';
import { dashboardKind } from '../../../core/features/saved-dashboards/dashboard.ts';
import type { Translation } from '../../../core/features/saved-dashboards/grafana/translate.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { nodeMetricsHint } from '../../../core/data/prometheus/node-series.ts';
import { countText } from '../../../core/base/text/units.ts';
import { runSteps } from '../../common/apply-steps.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Values } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';
import { askAbout, readList, storeDocument } from '../../../actors/features/provisioning/stored-documents.ts';
import { warnAbout } from '../../common/print/print-documents.ts';
import { type DashboardFiles, readDashboards } from './dashboard-files.ts';

/** Such an error is about one dashboard, so the others are still tried. */
const REFUSALS = ['INVALID_ARGUMENT', 'FAILED_PRECONDITION', 'RESOURCE_EXHAUSTED'];

function read(action: string, paths: readonly string[]): DashboardFiles {
  if (paths.length === 0)
    throw invalidArgument('words', `vedette dashboards ${action} takes files or folders with dashboards`);
  const files = readDashboards(paths, (message) => hint(`${message} (warning)`));
  for (const problem of files.problems) hint(problem);
  if (files.dashboards.length + files.problems.length === 0)
    hint(`${paths.join(', ')}: there is no dashboard (warning)`);
  return files;
}

/** Returns the exit code. */
async function forEach(
  values: Values,
  files: DashboardFiles,
  act: (one: Translation) => Promise<string>,
): Promise<number> {
  const steps = files.dashboards.map((one) => ({
    section: 'dashboards',
    name: one.name,
    async run() {
      const { panels, drawn, notes } = one;
      const rest =
        files.hasGrafana || drawn < panels ? `: vedette draws ${drawn} of ${countText(panels, 'panel')}` : '';
      const lines = new Set(notes.map(({ panel, text }) => `  ${panel === '' ? '' : `${panel}: `}${text}`));
      const needs = nodeMetricsHint(one.dashboard.panels.flatMap(({ queries }) => queries.map(({ promql }) => promql)));
      if (needs !== '') lines.add(`  If no exporter has its series: ${needs}.`);
      const fields = { panels, drawn, notes, ...(needs !== '' && { needs }) };
      return { outcome: await act(one), fields, rest, lines: [...lines] };
    },
  }));
  const goesOn = (error: unknown) => error instanceof VedetteError && REFUSALS.includes(error.code);
  const isDone = await runSteps(values, { sections: ['dashboards'], stages: [{ steps }], goesOn });
  return isDone && files.problems.length === 0 ? 0 : 1;
}

export const check = (values: Values, paths: readonly string[]): Promise<number> =>
  forEach(values, read('check', paths), async () => 'valid');

export async function apply(values: Values, paths: readonly string[]): Promise<number> {
  const files = read('apply', paths);
  // Scripts rely on this: if one of our own files has a mistake, none is stored.
  if (files.problems.length > 0 && !files.hasGrafana) return 1;
  const ask = await findBrokers(values);
  const list = await readList(ask, dashboardKind);
  return forEach(values, files, async ({ name, dashboard }) => {
    const stored = list.items.has(name) ? await askAbout(ask, dashboardKind, 'GET', name) : undefined;
    const before = stored && stored.complete !== false && contentOf(dashboardKind, stored);
    const { outcome, warnings } = await storeDocument(ask, dashboardKind, list, { name, body: dashboard, before });
    warnAbout(name, warnings);
    return outcome;
  });
}
