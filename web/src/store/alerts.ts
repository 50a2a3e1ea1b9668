// The alerts of the cluster, from a stream. While that is silent, requests get them, or the reason. docs/alerts.md describes the responses.
import { createMemo, createRoot } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { groupBy } from '../../../src/core/base/collections.ts';
import { rankOf } from '../../../src/core/base/severity.ts';
import { client, type Json } from '../parts/api.ts';
import { createLoader } from '../parts/loader.ts';
import { fetchAlerts } from './long-lists.ts';

export type Rule = Json<'Rule'>;
/** Pages show the current reason as `text`. `firstText` is that of the messages, if it differs. */
export type Alert = Json<'Alert'> & { readonly firstText?: string };

const EVERY_MS = 5_000;
const STREAM_EVERY_MS = 2_000;
/** The dashboard repeats an unchanged list sooner. */
const SILENT_MS = 10_000;
/** A longer list would hold up live rows, and only requests are compressed. */
const STREAMED_MAX = 500;
/** A hidden page asks in every second round. Browsers slow its timers to one a minute anyway. */
const HIDDEN_EVERY = 2;

const withCurrentText = (alert: Json<'Alert'>): Alert =>
  alert.textNow === undefined ? alert : { ...alert, text: alert.textNow, firstText: alert.text };

const [store, setStore] = createStore<Omit<Json<'AlertList'>, 'alerts'> & { alerts: readonly Alert[] }>({
  alerts: [],
  past: [],
  complete: false,
});
export const alertsLoader = createLoader(
  fetchAlerts,
  // Keeps the objects of alerts that have not changed, so that their rows and charts stay.
  (answer) =>
    setStore(
      reconcile({ ...answer, alerts: answer.alerts.map(withCurrentText), past: [...answer.past] }, { key: 'id' }),
    ),
);
export const isLoaded = (): boolean => alertsLoader.loadedMs() !== null;
/** False until the alerts are loaded, and while the brokers are catching up or have no leader. */
export const isComplete = (): boolean => store.complete;

export const activeAlerts = () => store.alerts;
export const pastAlerts = () => store.past;
/** The alerts that need attention. */
export const firing = createRoot(() => createMemo(() => activeAlerts().filter(({ state }) => state === 'firing')));
const firingByHost = createRoot(() => createMemo(() => groupBy(firing(), (alert) => alert.hostId)));
/** True for the severities that are drawn in red. */
export const isUrgent = ({ severity }: Alert): boolean => rankOf(severity) < rankOf('warning');
export const alertsOf = (hostId: string) => [...(firingByHost().get(hostId) ?? [])];

let reloadedMs = 0;
let streamedMs = 0;

/** Shows the user's own change at once. If the request fails, the old data stays. */
export function reloadAlerts(): Promise<void> {
  reloadedMs = Date.now();
  return alertsLoader.load();
}

const onProblem = () => void (streamedMs = 0);

function openStream(): void {
  if (store.alerts.length > STREAMED_MAX) return;
  const stream = client.watchAlerts({ everyMs: STREAM_EVERY_MS, repeats: true, onProblem }).subscribe({
    next({ atMs, ...list }) {
      streamedMs = Date.now();
      if (list.alerts.length > STREAMED_MAX) stream.unsubscribe();
      // A list from before the user's change would undo it.
      if (client.serverNow() - atMs < Math.abs(streamedMs - reloadedMs)) alertsLoader.take(list);
    },
    error: onProblem,
  });
}

const pause = () => new Promise((resume) => setTimeout(resume, EVERY_MS));

async function watch(): Promise<void> {
  // The first answer tells whether the list is too long for the stream.
  const first = alertsLoader.load();
  void Promise.race([first, pause()]).then(openStream);
  await first;
  for (let round = 1; ; round++) {
    await pause();
    const isSilent = Math.abs(Date.now() - streamedMs) > SILENT_MS;
    // The title of a hidden tab shows the number of alerts, too.
    if (isSilent && (!document.hidden || round % HIDDEN_EVERY === 0)) await alertsLoader.load();
  }
}

void watch();
