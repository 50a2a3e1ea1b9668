// The alerts of the cluster, from a stream. While that is silent, requests get them, or the reason. docs/alerts.md describes the responses.
import { createMemo, createReaction, createRoot } from 'solid-js';
import { groupBy } from '../../../src/core/base/collections.ts';
import { rankOf } from '../../../src/core/base/severity.ts';
import { lastValue } from '../answers/answer.ts';
import { inLocalTime } from '../answers/local-times.ts';
import { createAnswer } from '../answers/read.ts';
import { client, type Json } from '../parts/api.ts';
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

/** Only the brokers' own texts get local times. Others have the words and labels of users. */
function withShownText(alert: Json<'Alert'>): Alert {
  const { text, textNow, ruleNow, state } = alert;
  const shown = ruleNow?.metric.startsWith('vedette.') && !ruleNow.promql ? inLocalTime : String;
  if (textNow === undefined || state === 'ended') return { ...alert, text: shown(text) };
  return { ...alert, text: shown(textNow), firstText: text };
}

const shownList = (list: Json<'AlertList'>) => ({
  ...list,
  alerts: list.alerts.map(withShownText),
  past: list.past.map(withShownText),
});

let askedMs = 0;
let isStreamed = false;

/** Only while this is fresh does an empty list mean that there is no alert. */
export const alertsAnswer = createRoot(() =>
  createAnswer({
    name: 'alerts',
    ask() {
      askedMs = Date.now();
      isStreamed = false;
      return fetchAlerts().then(shownList);
    },
    everyMs: () => (isStreamed ? SILENT_MS : EVERY_MS),
    // The title of a hidden tab shows the number of alerts, too.
    inBackground: true,
    rowKey: 'id',
  }),
);

const last = createRoot(() => createMemo(() => lastValue(alertsAnswer())));
export const activeAlerts = (): readonly Alert[] => last()?.alerts ?? [];
export const pastAlerts = (): readonly Alert[] => last()?.past ?? [];
/** The alerts that need attention. */
export const firing = createRoot(() => createMemo(() => activeAlerts().filter(({ state }) => state === 'firing')));
const firingByHost = createRoot(() => createMemo(() => groupBy(firing(), (alert) => alert.hostId)));
/** True for the severities that are drawn in red. */
export const isUrgent = ({ severity }: Alert): boolean => rankOf(severity) < rankOf('warning');
export const alertsOf = (hostId: string) => [...(firingByHost().get(hostId) ?? [])];

/** A request finds out whether the alerts can still be read. */
function onProblem(): void {
  if (isStreamed) void alertsAnswer.refresh();
}

function openStream(): void {
  if (activeAlerts().length > STREAMED_MAX) return;
  const stream = client.watchAlerts({ everyMs: STREAM_EVERY_MS, repeats: true, onProblem }).subscribe({
    next({ atMs, ...list }) {
      if (list.alerts.length > STREAMED_MAX) stream.unsubscribe();
      // A list from before the last request could undo the user's change.
      if (client.serverNow() - atMs >= Math.abs(Date.now() - askedMs)) return;
      isStreamed = true;
      alertsAnswer.take(shownList(list));
    },
    error: onProblem,
  });
}

// The first answer tells whether the list is too long for the stream.
createRoot(() => createReaction(openStream)(alertsAnswer));
