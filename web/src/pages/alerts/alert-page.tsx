// The page of one alert.
import { Show } from 'solid-js';
import { linkMark } from '../../../../src/core/alerts/link-mark.ts';
import { activeAlerts, pastAlerts } from '../../store/alerts.ts';
import { AlertDetails } from './alert-details.tsx';
import './alerts.css';

export function AlertPage(props: { id: string }) {
  const found = () => [...activeAlerts(), ...pastAlerts()].find(({ id }) => linkMark(id) === props.id);
  return (
    <Show when={found()} fallback={<h1>This alert is not listed</h1>}>
      {(alert) => (
        <>
          <h1>{alert().text}</h1>
          <AlertDetails alert={alert()} silencedUntil={0} />
        </>
      )}
    </Show>
  );
}
