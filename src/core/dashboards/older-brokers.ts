// Keeps what release 0.4.0 has added to panels from brokers of 0.3.0, which would ignore the whole dashboard.
//
// Until the format `release-0.4` is on, a panel that somebody wrote is refused. A translation from Grafana is stored with as much as
// 0.3.0 drew of it, because nobody asked for the new fields, and a script that applies such files must keep working.
import type { Format } from '../control/document-kind.ts';
import { countText } from '../units.ts';
import type { Dashboard, Panel } from './model.ts';

/** Without these fields, a panel shows less. */
const EXTRAS: readonly (keyof Panel)[] = ['legend', 'gapsAsZero'];
/** Without these fields, it shows other figures. */
const FIELDS: readonly (keyof Panel)[] = ['window', 'shift'];

const fieldIn = (panel: Panel, fields: readonly (keyof Panel)[]): string | undefined =>
  fields.flatMap((field) => (field in panel ? `the field ${field}` : []))[0];

function noveltyOf(panel: Panel): string | undefined {
  if (panel.kind === 'states') return `the kind ${panel.kind}`;
  return fieldIn(panel, FIELDS);
}

export function panelFormats({ panels }: Dashboard): Format[] {
  const [novelty] = panels.flatMap((panel) =>
    panel.likeGrafana ? [] : (noveltyOf(panel) ?? fieldIn(panel, EXTRAS) ?? []),
  );
  return novelty === undefined ? [] : [{ feature: 'release-0.4', field: 'panels', what: `a panel with ${novelty}` }];
}

function olderPanel(panel: Panel): Panel {
  const novelty = noveltyOf(panel);
  const added: readonly string[] = [...EXTRAS, ...FIELDS];
  const rest = Object.fromEntries(Object.entries(panel).filter(([field]) => !added.includes(field))) as Panel;
  if (novelty === undefined) return rest;
  const undrawn =
    panel.undrawn ?? `has ${novelty}, which needs the format release-0.4; import it again when that is on`;
  return { ...rest, kind: panel.kind === 'states' ? 'chart' : panel.kind, undrawn };
}

export const forOlderBrokers = <Whole extends Dashboard>(dashboard: Whole): Whole => ({
  ...dashboard,
  panels: dashboard.panels.map(olderPanel),
});

/** The answer to a PUT while the format is off. */
export function storedAnswer<Saved extends Dashboard>(saved: Saved): Saved & { readonly warnings?: string[] } {
  const { length } = saved.panels.filter((panel) => noveltyOf(panel) ?? fieldIn(panel, EXTRAS));
  if (length === 0) return saved;
  const warning = `the format "release-0.4" is off, so vedette draws less of ${countText(length, 'panel')}; import the dashboard again when it is on`;
  return { ...forOlderBrokers(saved), warnings: [warning] };
}
