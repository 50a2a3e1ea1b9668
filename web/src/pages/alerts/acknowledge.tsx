// The button that acknowledges one alert or many. It is there only if there is something that the user may acknowledge.
import { createMemo, createSignal, Show } from 'solid-js';
import { messageOf, request } from '../../parts/api.ts';
import { type Alert, reloadAlerts } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';

/** A browser has six connections to a server, and the page needs some for itself. */
const AT_ONCE = 4;

/** @param props.all marks the button for a whole list, which asks first. */
export function Acknowledge(props: { alerts: readonly Alert[]; all?: boolean }) {
  const waiting = createMemo(() =>
    props.alerts.filter(({ firedMs, acknowledged, state }) => firedMs > 0 && !acknowledged && state !== 'ended'),
  );
  const [left, setLeft] = createSignal(0);
  async function press(): Promise<void> {
    const ids = waiting().map(({ id }) => id);
    if (props.all && !confirm(`Acknowledge ${ids.length} alerts?`)) return;
    const problems: string[] = [];
    const send = (id: string) =>
      request('POST /api/v1/alerts/acknowledge', { body: { id } }).catch((error) => problems.push(messageOf(error)));
    for (let at = 0; at < ids.length; at += AT_ONCE) {
      setLeft(ids.length - at);
      await Promise.all(ids.slice(at, at + AT_ONCE).map(send));
    }
    await reloadAlerts();
    setLeft(0);
    // A notice at the top of the page may be off the screen, and the user would rely on the acknowledgement.
    if (problems.length > 0)
      alert(
        `${ids.length === 1 ? 'The alert' : `${problems.length} of ${ids.length} alerts`} could not be acknowledged: ${problems[0]}`,
      );
  }
  const which = () => (props.alerts.length === 1 ? '' : ` ${props.all ? 'all ' : ''}${waiting().length}`);
  return (
    <Show when={may('operator') && waiting().length > (props.all ? 1 : 0)}>
      <button
        type="button"
        class="acknowledge"
        title="Stops escalations and reminders until the alert ends"
        disabled={left() > 0}
        onClick={() => void press()}
      >
        {left() > 1 ? `${left()} left …` : `Acknowledge${which()}`}
      </button>
    </Show>
  );
}
