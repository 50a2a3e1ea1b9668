// Ends silences, after a question that says all that they cover. One alert's silence may be that of its whole host.
import { mapAnswer } from '../../../answers/answer.ts';
import { confirmDeletion, unlessGone } from '../../../answers/change.ts';
import { request } from '../../../parts/api.ts';
import { ChangeButton } from '../../../answers/change-button.tsx';
import { alertsAnswer } from '../../../store/alerts.ts';
import type { Silence } from '../alerts-data.ts';
import { dependentsOfSilences } from '../dependents.ts';
import { selectionText, timesText } from '../silence-text.ts';

export function endQuestion(silences: readonly Silence[]): string {
  const lines = silences.map((one) => [selectionText(one), timesText(one), one.why].filter(Boolean).join(' · '));
  return [`End ${silences.length === 1 ? 'this silence' : 'these silences'}?`, ...lines].join('\n');
}

export const freedAlerts = (silences: readonly Silence[]) =>
  mapAnswer(alertsAnswer(), ({ alerts }) => dependentsOfSilences(silences, alerts));

export const endSilence = ({ id }: Silence) =>
  request('DELETE /api/v1/silences/{id}', { params: { id } }).catch(unlessGone);

/** Begins a silence, or ends those in `own`. It is one button, so that it keeps the focus. */
export function SilenceButton(props: { own: readonly Silence[]; label: string; onSilence: () => void }) {
  function confirm(): boolean {
    if (props.own.length > 0) return confirmDeletion(endQuestion(props.own), freedAlerts(props.own));
    props.onSilence();
    return false;
  }
  return (
    <ChangeButton confirm={confirm} send={() => Promise.all(props.own.map(endSilence))}>
      {props.own.length > 0 ? 'End silence' : props.label}
    </ChangeButton>
  );
}
