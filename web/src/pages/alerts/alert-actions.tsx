// The buttons of an open alert. Operators silence it; admins also end it, and change its rule.
import { createSignal, Show } from 'solid-js';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { activeAlerts, type Alert } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import type { AlertsData, RuleAnswer, Silence } from './alerts-data.ts';

export const silencesOf = ({ silencedBy }: Alert, data: AlertsData): Silence[] =>
  data.silences().filter(({ id }) => silencedBy.includes(id));

const canEnd = ({ firedMs, ruleNow }: Alert): boolean => firedMs > 0 && ruleNow?.metric === 'vedette.job.silent';

/** The alert about a failing or blind rule leads to that rule. */
function draftOf({ ruleNow, hostId }: Alert, rules: readonly RuleAnswer[]): RuleDraft | null {
  const failing = ruleNow?.metric.startsWith('vedette.rule.') ? rules.find(({ name }) => name === hostId) : undefined;
  return failing === undefined ? ruleNow && { rule: ruleNow } : { rule: failing.rule, version: failing.version };
}

export function AlertActions(props: { alert: Alert; data: AlertsData; onEdit: (draft: RuleDraft | null) => void }) {
  const [problem, setProblem] = createSignal<string | null>(null);
  function silence(): void {
    const { id, hostId, rule, labels } = props.alert;
    // A rule may have several alerts about a host, such as one for each disk.
    const hasOthers = activeAlerts().some((other) => other.id !== id && other.hostId === hostId && other.rule === rule);
    const body = { hosts: [hostId], rules: [rule], for: '1h', ...(hasOthers && { labels }) };
    void props.data.change('POST /api/v1/silences', { body }, setProblem);
  }
  /** The silences that cover only this alert or only its host. Users end wider and weekly ones in the list of silences. */
  const ownSilences = () =>
    silencesOf(props.alert, props.data).filter(({ hosts, weekly }) => hosts.join() === props.alert.hostId && !weekly);
  async function endSilences(): Promise<void> {
    for (const id of ownSilences().map((each) => each.id))
      await props.data.change('DELETE /api/v1/silences/{id}', { params: { id } }, setProblem);
  }
  const end = () => void props.data.change('POST /api/v1/alerts/end', { body: { id: props.alert.id } }, setProblem);
  return (
    <Show when={may('operator') && props.alert.state !== 'ended'}>
      <Show when={props.alert.state !== 'silenced' && props.alert.silencedBy.length === 0}>
        <button type="button" onClick={silence}>
          Silence 1 h
        </button>
      </Show>
      <Show when={ownSilences().length > 0}>
        <button type="button" onClick={() => void endSilences()}>
          End silence
        </button>
      </Show>
      <Show when={may('admin') && canEnd(props.alert)}>
        <button type="button" title="For a job that is gone on purpose" onClick={end}>
          End
        </button>
      </Show>
      <Show when={may('admin') && props.alert.ruleNow !== null}>
        <button type="button" onClick={() => props.onEdit(draftOf(props.alert, props.data.rules()))}>
          Edit rule
        </button>
      </Show>
      <Show when={problem()}>
        <p class="warning" role="alert">
          {problem()}
        </p>
      </Show>
    </Show>
  );
}
