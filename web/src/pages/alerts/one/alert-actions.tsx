// The buttons on the page of an alert. Operators acknowledge, silence and accept it; admins also end it, and change its rule.
import { createSignal, Show } from 'solid-js';
import { canBeForgotten, isAlertOf } from '../../../../../src/core/host/services/coverage.ts';
import { lastValue } from '../../../answers/answer.ts';
import type { Attempt } from '../../../answers/change.ts';
import { createRouteAnswer } from '../../../answers/read.ts';
import { request } from '../../../parts/api.ts';
import { ChangeButton } from '../../../answers/change-button.tsx';
import { FormDialog } from '../../../parts/form-dialog.tsx';
import { whenText } from '../../../parts/format.ts';
import { RuleDialog, type RuleDraft } from '../../../parts/rule-dialog.tsx';
import { Segmented } from '../../../parts/segmented.tsx';
import { activeAlerts, type Alert } from '../../../store/alerts.ts';
import { may } from '../../../store/session.ts';
import { ForgetService } from '../../services/forget-service.tsx';
import { Acknowledge } from '../acknowledge.tsx';
import type { AlertsData, RuleAnswer } from '../alerts-data.ts';
import { SilenceButton } from '../silences/end-silences.tsx';
import { endOf, untilText } from '../silence-text.ts';
import { Accept } from './accept.tsx';

const HOST_EVERY_MS = 10_000;
const SPANS = [
  ['1h', '1 h'],
  ['4h', '4 h'],
  ['8h', '8 h'],
  ['1d', '1 day'],
] as const;

/** Any other alert would begin again at once. */
const canEnd = ({ firedMs, unknown, ruleNow }: Alert): boolean =>
  firedMs > 0 && (unknown !== undefined || ruleNow?.metric === 'vedette.job.silent');

/** The alert about a failing or blind rule leads to that rule. */
function draftOf({ ruleNow, hostId }: Alert, rules: readonly RuleAnswer[]): RuleDraft | null {
  const failing = ruleNow?.metric.startsWith('vedette.rule.') ? rules.find(({ name }) => name === hostId) : undefined;
  return failing === undefined ? ruleNow && { rule: ruleNow } : { rule: failing.rule, version: failing.version };
}

function SilenceDialog(props: { alert: Alert; onClose: () => void }) {
  const [span, setSpan] = createSignal<(typeof SPANS)[number][0]>('1h');
  async function save(attempt: Attempt): Promise<readonly string[]> {
    const { id, hostId, rule, labels } = props.alert;
    // A rule may have several alerts about a host, such as one for each disk.
    const hasOthers = activeAlerts().some((other) => other.id !== id && other.hostId === hostId && other.rule === rule);
    const body = { id: attempt.id, hosts: [hostId], rules: [rule], for: span(), ...(hasOthers && { labels }) };
    const { matching } = await request('POST /api/v1/silences', { body });
    return matching.count === 0 ? ['The silence matches no active alert.'] : [];
  }
  return (
    <FormDialog title="Silence this alert" action="Silence" save={save} onClose={props.onClose}>
      <p>{props.alert.text}</p>
      <Segmented label="For" choices={SPANS} chosen={span()} onChoose={setSpan} />
    </FormDialog>
  );
}

function statusOf({ acknowledged, escalations, firedMs, silencedBy }: Alert, silencedUntil: number): string {
  const until = silencedUntil > 0 ? ` ${untilText(silencedUntil)}` : '';
  const silenced = silencedBy.length > 0 ? ` Silenced${until}.` : '';
  if (acknowledged) return `Acknowledged by ${acknowledged.by} at ${whenText(acknowledged.atMs)}.${silenced}`;
  const [next] = escalations.toSorted((a, b) => a.atMs - b.atMs);
  const ahead = next ? ` ${next.receiver} is told at ${whenText(next.atMs)}.` : '';
  return `${firedMs > 0 ? 'Not acknowledged.' : 'It has not fired yet.'}${silenced || ahead}`;
}

/** Only the host knows whether the alert is about a service of its agent. */
function Forget(props: { alert: Alert }) {
  const host = createRouteAnswer('GET /api/v1/hosts/{id}', {
    call: () => (props.alert.host === '' ? null : { params: { id: props.alert.host } }),
    everyMs: HOST_EVERY_MS,
  });
  const gone = () =>
    lastValue(host())?.services.find(
      (one) => canBeForgotten(one) && one.name === props.alert.labels['job'] && isAlertOf(one, props.alert),
    );
  return (
    <Show when={gone()}>{(one) => <ForgetService host={props.alert.host} name={one().name} port={one().port} />}</Show>
  );
}

/** What comes and goes may be over before somebody looks. */
function EndedActions(props: { alert: Alert }) {
  return (
    <Show when={may('operator')}>
      <div class="alert-actions">
        <Accept alert={props.alert} />
      </div>
    </Show>
  );
}

/** Undo is apart from Acknowledge, so that a double tap is harmless. */
export function AlertActions(props: { alert: Alert; data: AlertsData }) {
  let bar!: HTMLDivElement;
  const [isSilencing, setSilencing] = createSignal(false);
  const silences = () => props.data.silences().filter(({ id }) => props.alert.silencedBy.includes(id));
  /** Users end wider and weekly silences in the list of silences. */
  const ownSilences = () => silences().filter(({ hosts, weekly }) => hosts.join() === props.alert.hostId && !weekly);
  const undo = () => request('POST /api/v1/alerts/unacknowledge', { body: { id: props.alert.id } });
  function keepFocus(): void {
    // The button that had the focus is gone.
    if (document.activeElement === document.body) bar.querySelector('button')?.focus();
  }
  return (
    <Show when={props.alert.state !== 'ended'} fallback={<EndedActions alert={props.alert} />}>
      <div class="alert-actions" ref={bar}>
        <Acknowledge alerts={[props.alert]} />
        <Show when={may('operator')}>
          <SilenceButton own={ownSilences()} label="Silence…" onSilence={() => setSilencing(true)} />
          <Accept alert={props.alert} />
        </Show>
        <Show when={props.alert.labels['job']}>
          <Forget alert={props.alert} />
        </Show>
        <p>
          <span role="status">{statusOf(props.alert, endOf(silences()))}</span>
          <Show when={may('operator') && props.alert.acknowledged}>
            <ChangeButton class="plain" send={undo} onDone={keepFocus}>
              Undo
            </ChangeButton>
          </Show>
        </p>
        <Show when={isSilencing()}>
          <SilenceDialog alert={props.alert} onClose={() => setSilencing(false)} />
        </Show>
      </div>
    </Show>
  );
}

export function AdminActions(props: { alert: Alert; data: AlertsData }) {
  const [draft, setDraft] = createSignal<RuleDraft | null>(null);
  const end = () => request('POST /api/v1/alerts/end', { body: { id: props.alert.id } });
  return (
    <Show when={may('admin') && props.alert.ruleNow !== null}>
      <p class="links">
        <button type="button" onClick={() => setDraft(draftOf(props.alert, props.data.rules()))}>
          Edit rule
        </button>
        <Show when={props.alert.state !== 'ended' && canEnd(props.alert)}>
          <ChangeButton title="For a scrape job, a disk or a host that is gone on purpose" send={end}>
            End
          </ChangeButton>
        </Show>
      </p>
      <Show when={draft()} keyed>
        {(start) => <RuleDialog start={start} onClose={() => setDraft(null)} />}
      </Show>
    </Show>
  );
}
