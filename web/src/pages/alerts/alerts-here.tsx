// The firing alerts of a host, a check or the cluster, on its own page. The `link` of a webhook leads to these pages, and marks its alert.
import { createMemo, For, Show } from 'solid-js';
import { linkMark } from '../../../../src/core/alerts/messages/link-mark.ts';
import { rankOf } from '../../../../src/core/base/severity.ts';
import { link, query } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { type Alert, activeAlerts, alertsAnswer } from '../../store/alerts.ts';
import { Acknowledge } from './acknowledge.tsx';
import { alertAddress } from './alert-address.ts';
import { subjectPath } from './alert-facts.ts';
import { Severity } from './severity.tsx';

const SHOWN = 3;

/** @param props.path the `subjectPath` of the alerts. */
export function AlertsHere(props: { path: string }) {
  const mark = query('mark');
  const isLinked = ({ id }: Alert) => linkMark(id) === mark;
  const causes = createMemo(() => new Set(activeAlerts().map(({ cause }) => cause?.alert)));
  const rank = (alert: Alert) => (isLinked(alert) ? -2 : causes().has(alert.id) ? -1 : rankOf(alert.severity));
  const alerts = createMemo(() =>
    activeAlerts()
      .filter((alert) => ['firing', 'recovering'].includes(alert.state) && subjectPath(alert) === props.path)
      .sort((a, b) => rank(a) - rank(b)),
  );
  return (
    <Show when={alerts().length > 0}>
      <section class="card alerts-here" aria-label="Active alerts" data-answer={alertsAnswer().state}>
        <For each={alerts().slice(0, SHOWN)}>
          {(alert) => (
            <div aria-current={isLinked(alert)}>
              <a href={link(alertAddress(alert))}>
                <Severity of={alert.severity} /> <span>{alert.text}</span>
                <small>
                  {alert.rule}
                  <Show when={isLinked(alert)}>
                    {' '}
                    · <b>from your link</b>
                  </Show>
                </small>
              </a>
              <Show when={alert.state === 'recovering'}>
                <span class="pill" data-tone="ok">
                  recovering
                </span>
              </Show>
              <Show when={alert.acknowledged}>
                <span class="muted small">acknowledged by {alert.acknowledged?.by}</span>
              </Show>
              <Acknowledge alerts={[alert]} />
            </div>
          )}
        </For>
        <Show when={alerts().length > SHOWN}>
          <a class="small" href={link(`/alerts?about=${encodeURIComponent(props.path)}`)}>
            {count(alerts().length - SHOWN, 'more alert')}
          </a>
        </Show>
      </section>
    </Show>
  );
}
