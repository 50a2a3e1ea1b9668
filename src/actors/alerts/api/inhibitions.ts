// Lists, stores and deletes inhibitions.
import { isFromInhibitRules } from '../../../core/alerts/alertmanager/inhibit-rules.ts';
import { BUILT_IN_ROWS } from '../../../core/alerts/inhibitions/built-in.ts';
import type { Inhibition } from '../../../core/alerts/inhibitions/inhibition.ts';
import { equalWarnings, selectorWarnings } from '../../../core/alerts/send/selection-warnings.ts';
import { ofCluster } from '../../../core/alerts/send/selection.ts';
import { NOT_CHECKED } from '../../../core/alerts/rules/warnings.ts';
import type { Alerts } from '../alerts.ts';
import type { AlertContext } from '../context.ts';

/** No user's name can have a colon. */
const BUILT_IN = Object.entries(BUILT_IN_ROWS).map(([name, { shown }]) => ({
  name: `built-in:${name}`,
  version: 0,
  builtIn: true,
  ...shown,
}));

export function createInhibitions(ports: AlertContext): Alerts['inhibitions'] {
  const store = ports.stores.inhibitions;

  async function warningsAbout(name: string, { source, target, equal }: Inhibition): Promise<string[]> {
    const names = await ports.names.readBriefly();
    const external = isFromInhibitRules(name) ? [{ ...ofCluster('', ''), labels: await ports.externalLabels() }] : [];
    const known = { names, rules: [...ports.rules().values()], alerts: [...ports.recorded().values(), ...external] };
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
      return { ...store.answerOf(saved), builtIn: false, warnings: await warningsAbout(name, saved.value) };
    },
    remove: store.remove,
  };
}
