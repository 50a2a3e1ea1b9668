// The sentence at the top of the first page. It is green only if every answer is fresh and complete, nothing is wrong, all that was found is
// watched or dismissed, and somebody would be told.
import { rankOf, urgencyOf } from '../../../../src/core/base/severity.ts';
import type { Json } from '../../parts/api.ts';
import { count, duration, whenText } from '../../parts/format.ts';
import { isSetAside, SERVICES_PATH, type Thing, type Tone } from './watched.ts';

type Alert = Json<'Alert'>;

export interface Facts {
  readonly nowMs: number;
  /** True until each request has had its first answer, or its time for one. */
  readonly isLoading: boolean;
  /** Set if the alerts are old, so that nothing on the page can be trusted. */
  readonly lost: { readonly sinceMs: number | null; readonly reason: string } | null;
  /** Sentences about other answers that are missing, old or incomplete. */
  readonly doubts: readonly string[];
  /** The result of `problemsOf`. */
  readonly problems: readonly Alert[];
  readonly alerts: readonly Alert[];
  readonly lastEndedMs: number | null;
  /** The hosts, checks and services, the worst first. */
  readonly things: readonly Thing[];
  readonly brokersDown: number;
  readonly receivers: readonly Json<'Receiver'>[];
}

export interface Verdict {
  readonly tone: Tone;
  readonly title: string;
  /** The alert that the title names. */
  readonly alert?: Alert;
  /** The page that the title leads to. */
  readonly path?: string;
  readonly lines: readonly string[];
}

const NAMED = 3;
/** As on the page "Alerts", this many similar alerts are a group. */
const GROUP_MIN = 3;

export function namesText(names: readonly string[]): string {
  const more = names.length - NAMED;
  return `${names.slice(0, NAMED).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/**
 * The firing alerts, the worst first, without those that another one of them holds back.
 * @param openedMs Alerts that were acknowledged later keep their place. Otherwise a second tap would hit another alert.
 */
export function problemsOf(alerts: readonly Alert[], openedMs: number): Alert[] {
  const firing = alerts.filter(({ state }) => state === 'firing');
  const ranks = new Map(firing.map(({ id, severity, heldBy }) => [id, heldBy === '' ? rankOf(severity) : undefined]));
  // A milder alert does not hide a worse one.
  const isHeld = ({ heldBy, severity }: Alert) => (ranks.get(heldBy) ?? Number.POSITIVE_INFINITY) <= rankOf(severity);
  const isTaken = ({ acknowledged }: Alert) => Number(acknowledged !== null && acknowledged.atMs < openedMs);
  return firing
    .filter((alert) => !isHeld(alert))
    .map((alert) => ({ alert, rank: rankOf(alert.severity), taken: isTaken(alert), firedMs: alert.firedMs }))
    .sort((a, b) => a.rank - b.rank || a.taken - b.taken || b.firedMs - a.firedMs)
    .map(({ alert }) => alert);
}

/** The receivers that get alerts in their own right. A heartbeat gets none. */
export const toldOf = (receivers: Facts['receivers']) =>
  receivers.filter(({ kind, memberOf = [] }) => kind !== 'heartbeat' && memberOf.length === 0);

function whyNobodyIsTold({ receivers }: Facts): string {
  const told = toldOf(receivers);
  if (told.length === 0) return 'No receiver gets alerts.';
  return told.every(({ duty }) => duty?.now === '') ? 'No receiver is on duty now.' : '';
}

const sentence = ({ name, state }: Thing) =>
  state === 'unknown' ? `The state of ${name} is not known` : `${name} is ${state}`;

/** If forty hosts are offline, the name of one is not the news. */
function headlineOf({ text, rule, severity }: Alert, problems: readonly Alert[]): string {
  const alike = problems.filter((other) => other.rule === rule && other.severity === severity).length;
  return alike < GROUP_MIN ? text : `${text} · ${alike - 1} more like it`;
}

function withoutAlerts(facts: Facts, untold: string): Verdict {
  const { alerts, things, brokersDown, lastEndedMs, nowMs } = facts;
  const silenced = alerts.filter(({ state }) => state === 'silenced');
  const excused = new Set(silenced.flatMap(({ hostId, host }) => [hostId, host]));
  const namesIn = (wanted: string) => things.filter(({ state }) => state === wanted).map(({ name }) => name);
  const paused = namesIn('paused');
  const dismissed = namesIn('dismissed');
  const unwatched = namesIn('not watched');
  const pending = alerts.filter(({ state }) => state === 'pending').length;
  const lines = [
    untold,
    silenced.length === 0 ? '' : `Silenced: ${namesText(silenced.map(({ text }) => text))}.`,
    paused.length === 0 ? '' : `Paused: ${namesText(paused)}.`,
    dismissed.length === 0 ? '' : `Dismissed, and not watched: ${namesText(dismissed)}.`,
    pending === 0 ? '' : `${count(pending, 'alert is', 'alerts are')} pending.`,
  ];
  const [unwell, ...others] = things.filter(
    (one) => one.tone !== 'ok' && one.state !== 'not watched' && !isSetAside(one) && !excused.has(one.subject),
  );
  if (brokersDown > 0)
    return { tone: 'warn', title: `${count(brokersDown, 'broker is', 'brokers are')} down`, path: '/cluster', lines };
  if (unwell !== undefined) {
    const also = others.length === 0 ? '' : ` See also ${namesText(others.map(({ name }) => name))}.`;
    const tone = unwell.tone === 'none' ? 'none' : 'warn';
    const about = [unwell.reason ? `Reason: ${unwell.reason}.` : '', `No alert has fired for it.${also}`];
    return { tone, title: sentence(unwell), path: unwell.path, lines: [...about, ...lines] };
  }
  if (unwatched.length > 0) {
    const subject = unwatched.length === 1 ? `${unwatched[0]} is` : `${count(unwatched.length, 'service')} are`;
    return { tone: 'warn', title: `${subject} not watched`, path: SERVICES_PATH, lines };
  }
  if (things.length === 0) return { tone: 'none', title: 'Nothing is watched yet', lines };
  if (untold !== '')
    return { tone: 'none', title: 'All is quiet, but nobody would be told', path: '/alerts?tab=receivers', lines };
  if (silenced.length > 0) return { tone: 'none', title: 'Only silenced alerts are active', path: '/alerts', lines };
  const calm =
    lastEndedMs === null ? 'No alert is firing.' : `The last alert ended ${duration(nowMs - lastEndedMs)} ago.`;
  return { tone: 'ok', title: 'Everything is all right', lines: [facts.problems.length === 0 ? calm : '', ...lines] };
}

function decide(facts: Facts): Verdict {
  const { lost, doubts, problems, isLoading } = facts;
  if (lost !== null) {
    const title = lost.sinceMs === null ? 'No data' : `No data since ${whenText(lost.sinceMs)}`;
    return { tone: 'warn', title, lines: [`${lost.reason} This page keeps trying. What it shows may be old.`] };
  }
  const untold = isLoading || doubts.length > 0 ? '' : whyNobodyIsTold(facts);
  // Alerts of the severity `info` ask nothing of anybody. Some fire all the time, such as Prometheus's Watchdog.
  const alert = problems.find((problem) => urgencyOf(problem) !== 'info');
  if (alert !== undefined)
    return {
      tone: urgencyOf(alert) === 'warning' ? 'warn' : 'bad',
      title: headlineOf(alert, problems),
      alert,
      lines: [untold, ...doubts],
    };
  if (doubts.length > 0) return { tone: 'warn', title: 'It is not known whether all is well', lines: doubts };
  if (isLoading) return { tone: 'none', title: 'Asking the brokers …', lines: [] };
  return withoutAlerts(facts, untold);
}

export function verdictOf(facts: Facts): Verdict {
  const verdict = decide(facts);
  return { ...verdict, lines: verdict.lines.filter((line) => line !== '') };
}
