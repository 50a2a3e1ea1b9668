// Keeps what release 0.4.0 has added to panels from brokers of 0.3.0, which would ignore the whole dashboard.
//
// Until the format `release-0.4` is on, a panel that somebody wrote is refused. A translation from Grafana is stored with as much as
// 0.3.0 drew of it, because nobody asked for the new fields, and a script that applies such files must keep working.
import type { Format } from '../control/document-kind.ts';
import { countText } from '../units.ts';
import type { Dashboard, Panel, Query, Transformation, Variable } from './model.ts';

/** Without these fields, a panel shows less, or has other steps. */
const EXTRAS: readonly (keyof Panel)[] = ['legend', 'gapsAsZero', 'stepMin', 'pointsMax'];
/** Without these fields, it shows other figures. */
const FIELDS: readonly (keyof Panel)[] = ['window', 'shift', 'namedBy'];

const STEPS = ['rows', 'matrix', 'settings', 'filter', 'convert', 'collapse'];

const isNewStep = (step: Transformation): boolean => STEPS.includes(step.kind) || 'valueName' in step;

const fieldIn = (panel: Panel, fields: readonly (keyof Panel)[]): string | undefined =>
  fields.flatMap((field) => (field in panel ? `the field ${field}` : []))[0];

const extraOf = (panel: Panel): string | undefined =>
  panel.queries.some(({ stepFactor }) => stepFactor) ? 'the field stepFactor' : fieldIn(panel, EXTRAS);

const hasNewSort = ({ sort }: Variable): boolean => /^(?:caseless|natural)/.test(sort ?? '');

function noveltyOf(panel: Panel): string | undefined {
  if (panel.kind === 'states') return `the kind ${panel.kind}`;
  // So few points give far longer steps than 0.3.0 would choose.
  if (panel.pointsMax !== undefined && panel.pointsMax < 100) return 'the field pointsMax';
  const step = panel.transformations?.find(isNewStep);
  if (step !== undefined) return `the transformation ${step.kind}`;
  return panel.overrides?.some(({ type }) => type) ? 'an override by type' : fieldIn(panel, FIELDS);
}

export function panelFormats({ panels, variables }: Dashboard): Format[] {
  const sort = variables?.find(hasNewSort)?.sort;
  if (sort !== undefined && !panels.some(({ likeGrafana }) => likeGrafana))
    return [{ feature: 'release-0.4', field: 'variables', what: `a variable with the sort ${sort}` }];
  const [novelty] = panels.flatMap((panel) => (panel.likeGrafana ? [] : (noveltyOf(panel) ?? extraOf(panel) ?? [])));
  return novelty === undefined ? [] : [{ feature: 'release-0.4', field: 'panels', what: `a panel with ${novelty}` }];
}

function olderQuery({ stepFactor: _, ...query }: Query, ofPanel: Panel['stepMin']): Query {
  const stepMin = query.stepMin ?? ofPanel;
  return stepMin === undefined ? query : { ...query, stepMin };
}

const olderVariable = (variable: Variable): Variable =>
  hasNewSort(variable) ? { ...variable, sort: variable.sort?.endsWith('-desc') ? 'text-desc' : 'text' } : variable;

function olderPanel(panel: Panel): Panel {
  const novelty = noveltyOf(panel);
  const added: readonly string[] = [...EXTRAS, ...FIELDS];
  const queries = panel.queries.map((query) => olderQuery(query, panel.stepMin));
  const kept = Object.fromEntries(Object.entries(panel).filter(([field]) => !added.includes(field))) as Panel;
  const rest = { ...kept, queries };
  if (novelty === undefined) return rest;
  const undrawn =
    panel.undrawn ?? `has ${novelty}, which needs the format release-0.4; import it again when that is on`;
  const { transformations: _, overrides: __, ...bare } = rest;
  return { ...bare, kind: panel.kind === 'states' ? 'chart' : panel.kind, undrawn };
}

export const forOlderBrokers = <Whole extends Dashboard>(dashboard: Whole): Whole => ({
  ...dashboard,
  ...(dashboard.variables && { variables: dashboard.variables.map(olderVariable) }),
  panels: dashboard.panels.map(olderPanel),
});

/** The answer to a PUT while the format is off. */
export function storedAnswer<Saved extends Dashboard>(saved: Saved): Saved & { readonly warnings?: string[] } {
  const { length } = saved.panels.filter((panel) => noveltyOf(panel) ?? extraOf(panel));
  if (length === 0 && !saved.variables?.some(hasNewSort)) return saved;
  const loss =
    length === 0 ? 'sorts its variables as text' : `draws less of ${countText(length, 'panel')}, or with other steps`;
  const warning = `the format "release-0.4" is off, so vedette ${loss}; import the dashboard again when it is on`;
  return { ...forOlderBrokers(saved), warnings: [warning] };
}
