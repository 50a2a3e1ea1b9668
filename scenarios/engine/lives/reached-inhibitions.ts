// Notes the built-in inhibitions in which two alerts of a life meet. This shows what the lives cover; no verdict depends on it.
import { createAlertDocuments, openAlertStores } from '../../../src/actors/alerts/documents.ts';
import type { Broker } from '../../../src/actors/broker/broker.ts';
import { BUILT_IN_ROWS } from '../../../src/core/alerts/inhibitions/built-in.ts';
import type { ControlState } from '../../../src/core/features/control/control-state.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';

/** @param reached gets a 1 for the name of each. */
export function noteInhibitions({ documents }: Broker, clock: Clock, reached: Record<string, number>): void {
  const { rules } = createAlertDocuments(openAlertStores(documents), () => true);
  const ruleOf = ({ rule }: { readonly rule: string }) => rules().get(rule);
  repeat(clock, MINUTE_MS, () => {
    const alerts = [...(documents.state as ControlState).alerts.active.values()];
    for (const [name, row] of Object.entries(BUILT_IN_ROWS))
      for (const source of name in reached ? [] : alerts)
        for (const key of row.source(source, ruleOf(source))) {
          const targets = alerts.filter((one) => one.firedMs > 0 && row.target(one, ruleOf(one)).includes(key));
          if (targets.some((target) => target !== source && row.fits?.(source, target, ruleOf) !== false))
            reached[name] = 1;
        }
  });
}
