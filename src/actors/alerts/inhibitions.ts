// Lists, stores and deletes inhibitions.
import { BUILT_IN_ROWS } from '../../core/alerts/inhibitions/built-in.ts';
import type { Inhibition } from '../../core/alerts/inhibitions/inhibition.ts';
import { equalWarnings, selectorWarnings } from '../../core/alerts/selection-warnings.ts';
import { type KnownNames, NOT_CHECKED } from '../../core/alerts/warnings.ts';
import type { ControlState } from '../../core/control/control-state.ts';
import type { Alerts } from './alerts.ts';
import type { AlertDocuments, AlertStores } from './documents.ts';

export interface InhibitionsPorts {
  readonly state: Pick<ControlState, 'alerts'>;
  readonly documents: AlertDocuments;
  readonly store: AlertStores['inhibitions'];
  readonly readNames: () => Promise<KnownNames | null>;
}

/** No user's name can have a colon. */
const BUILT_IN = Object.entries(BUILT_IN_ROWS).map(([name, { shown }]) => ({
  name: `built-in:${name}`,
  version: 0,
  builtIn: true,
  ...shown,
}));

export function createInhibitions(ports: InhibitionsPorts): Alerts['inhibitions'] {
  const { state, documents, store } = ports;

  async function warningsAbout({ source, target, equal }: Inhibition): Promise<string[]> {
    const names = await ports.readNames();
    const known = { names, rules: [...documents.rules().values()], alerts: [...state.alerts.active.values()] };
    return [
      ...(names === null ? [NOT_CHECKED] : []),
      ...selectorWarnings({ matchers: source }, known).map((warning) => `source: ${warning}`),
      ...selectorWarnings({ matchers: target }, known).map((warning) => `target: ${warning}`),
      ...equalWarnings(equal, known),
    ];
  }

  return {
    list: () => [...store.list().map((item) => ({ ...item, builtIn: false })), ...BUILT_IN],
    async put(name, written, version) {
      const saved = await store.save(name, written, version);
      return { ...store.answerOf(saved), builtIn: false, warnings: await warningsAbout(saved.value) };
    },
    remove: store.remove,
  };
}
