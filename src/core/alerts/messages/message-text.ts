// The text of a message for people. It says as much as the service accepts, and what it leaves out.
//
//   🔴 web-3: An array has lost a disk · critical        an entry: one alert …
//   md0 has 1 of 2 disks.
//   🔴 200 hosts are offline                             … or many that differ only in their host
//   db-1, db-2, web-1 and 197 more
//
// An entry in a chat has about four lines and a link: who suffers, what is broken, what has changed, and one quoted line.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { ageText } from '../../base/text/units.ts';
import { type NotifiedAlert, oldestFirst } from './notification.ts';
import { DEFAULT_SEVERITY } from '../rules/rule.ts';
import {
  acknowledgementOf,
  alsoLine,
  brokenText,
  causeText,
  descriptionOf,
  headlineOf,
  lineOf,
  logTextsOf,
  occasionOf,
  pageOf,
  ruleLink,
  runbookOf,
  safeLink,
} from './facts.ts';
import { rankOf, URGENCIES } from '../../base/severity.ts';
import { heldLines } from './held.ts';
import { clip, cut, type Markup, nameAt, oneLine } from './markup.ts';
import type { Receiver } from '../receivers/receiver.ts';

export interface Entry {
  /** The oldest of its alerts. */
  readonly alert: NotifiedAlert;
  readonly firedMs: Millis;
  readonly count: number;
  readonly headline: string;
  /** Empty for a single alert. */
  readonly hosts: readonly string[];
  readonly alerts: readonly NotifiedAlert[];
}

const { namedMax, foldedFrom, lineMax } = limits.alerts;
/** Texts are not cut below this length to make room for details or for other alerts. */
const READABLE_LENGTH = 200;
const SEVERITY_LENGTH_MAX = 40;
/** The advice of a built-in rule only fills up to this many lines below the headline. */
const CHAT_LINES = 3;

let collator: Intl.Collator | undefined;
/** A collator takes 2 MB, so a broker has none until it needs one. */
const byName = (a: string, b: string): number =>
  (collator ??= new Intl.Collator('en', { numeric: true })).compare(a, b);
const single = (alert: NotifiedAlert): Entry => ({
  alert,
  firedMs: alert.firedMs,
  count: 1,
  headline: oneLine(headlineOf(alert)),
  hosts: [],
  alerts: [alert],
});

/** The text before and after the name of the host; null if it names none. */
function aroundHost(alert: NotifiedAlert): readonly [before: string, after: string] | null {
  const text = alert.resolved || alert.text;
  const name = shownName(alert.host);
  const at = nameAt(text, name);
  return at < 0 ? null : [text.slice(0, at), text.slice(at + name.length)];
}

function fold(alerts: readonly NotifiedAlert[]): Entry[] {
  const [alert] = alerts;
  const around = alert === undefined ? null : aroundHost(alert);
  const hosts = [...new Set(alerts.map(({ host }) => oneLine(shownName(host))))].sort(byName);
  if (alert === undefined || around === null || hosts.length < foldedFrom) return alerts.map(single);
  // Each alert has a description of its own, which is worth more as long as all can be named.
  if (descriptionOf(alert) !== '' && alerts.length <= namedMax) return alerts.map(single);
  const [before, after] = around;
  const plural = before === '' ? after.replace(/^ is /, ' are ').replace(/^ has /, ' have ') : after;
  const headline = oneLine(`${before}${hosts.length} hosts${plural}`);
  return [{ ...single(alert), count: alerts.length, headline, hosts, alerts }];
}

/** The most important first: those that fire, and of these the most urgent. */
export function entriesOf(alerts: readonly NotifiedAlert[]): Entry[] {
  const alike = new Map<string, NotifiedAlert[]>();
  for (const alert of oldestFirst(alerts)) {
    const { id, rule, severity, endedMs, occasion, acknowledged } = alert;
    const key = JSON.stringify([rule, severity, endedMs === null, occasion, acknowledged?.by, aroundHost(alert) ?? id]);
    cached(alike, key, () => []).push(alert);
  }
  const rank = ({ alert }: Entry): number => (alert.endedMs === null ? rankOf(alert.severity) : URGENCIES.length);
  return [...alike.values()].flatMap(fold).sort((a, b) => rank(a) - rank(b));
}

const countOf = (entries: readonly Entry[]): number => entries.reduce((sum, { count }) => sum + count, 0);

const lastedText = ({ resolved, firedMs, endedMs, lead }: NotifiedAlert): string =>
  resolved === undefined || endedMs === null ? '' : ` · lasted ${ageText((lead?.endedMs ?? endedMs) - firedMs)}`;

/** `CPU of web-3 is above 90 %`, `Resolved: web-1 is online again (and 11 more)`. */
export function titleOf([first, ...others]: readonly Entry[], now: Millis, lengthMax: number): string {
  if (first === undefined) return '';
  const more = others.length === 0 ? lastedText(first.alert) : ` (and ${countOf(others)} more)`;
  return `${clip(`${occasionOf(first.alert, now)}${first.headline}`, lengthMax - more.length)}${more}`;
}

function hostList(hosts: readonly string[], length: number): string {
  let used = 0;
  const named = hosts.filter((host) => (used += host.length + 2) <= length);
  const more = hosts.length - named.length;
  return `${named.join(', ')}${more === 0 ? '' : ` … and ${more} more`}`.trim();
}

/** How much a message says: the number of its entries, whether they have details and links, and the length of each text. */
interface Extent {
  readonly named: number;
  readonly hasDetails: boolean;
  readonly length: number;
  /** The log lines of each entry; by default none. */
  readonly logLines?: number;
}

/** The bar keeps a line from passing for another alert, or for the start of a list or a heading. */
function quotedLines({ escape }: Markup, { alert, count }: Entry, most: number): string[] {
  const all = count === 1 ? logTextsOf(alert) : [];
  // A single line that tells the cause is above already.
  if (all.length <= 1 || most === 0) return [];
  const quoted = all.slice(-most).map((text) => escape(`│ ${clip(text, limits.logLines.shownLengthMax)}`));
  const title = all.length > most ? `Last ${most} of ${all.length} log lines, in UTC:` : 'Last log lines, in UTC:';
  return [title, ...quoted];
}

export interface TextFormat {
  readonly markup: Markup;
  /** True if the service accepts a text of this size. */
  readonly fits: (text: string) => boolean;
  /** True for mail, which has all log lines and the advice. */
  readonly isLong?: boolean;
}

/** The lines between the headline and the details. The integrations of alertmanager.yml use the same words, with a template or without. */
function othersOf({ alert, alerts, hosts }: Entry, receiver: Receiver, { length, hasDetails }: Extent): string[] {
  const first = hosts.length === 0 ? cut(oneLine(brokenText(alert)), length) : hostList(hosts, length);
  const held = receiver.alertmanager ? heldLines(alerts, length) : [alsoLine(alerts, length, hasDetails)];
  return [first, ...held].filter(Boolean);
}

export function messageText(
  { markup, fits, isLong = false }: TextFormat,
  receiver: Receiver,
  entries: readonly Entry[],
  now: Millis,
): string {
  const { escape, withCode = (text) => text, bold, link, newline } = markup;

  /** @param told the texts that the message has already. Alerts of one rule have the same reason. */
  function details({ alert, headline, hosts }: Entry, length: number, told: Set<string>, above: number): string[] {
    const isFiring = alert.endedMs === null;
    const runbook = isFiring ? runbookOf(alert) : '';
    const cause = oneLine(causeText(alert));
    const line = lineOf(alert);
    const own =
      hosts.length === 0 ? [cause, line && `│ ${line}`, alert.annotations['summary'] ?? '', descriptionOf(alert)] : [];
    const by = acknowledgementOf(alert);
    const used = above + own.filter(Boolean).length;
    const isSpare = alert.isOwnWhy && !isLong && (used >= CHAT_LINES || alert.lead?.isEffect === false);
    const why = told.has(alert.why) || isSpare ? '' : alert.why;
    if (isFiring) told.add(why);
    const texts = [...own, why, by, runbook !== '' && safeLink(runbook) === '' ? `Runbook: ${runbook}` : ''];
    // A longer text has details that tell which problem has ended.
    const past =
      hosts.length === 0 && !alert.lead && alert.resolved && alert.text.length > headline.length
        ? `Was: ${alert.text}`
        : '';
    const shown = [...new Set((isFiring ? texts : [past]).map(oneLine))].filter((text) => !headline.includes(text));
    const page = hosts.length === 0 ? pageOf(receiver, alert) : ruleLink(receiver.dashboard, alert.rule);
    const links = [
      [hosts.length === 0 ? 'Details' : 'Alerts', safeLink(page)],
      ['Runbook', safeLink(runbook)],
    ] as const;
    return [
      ...shown.map((text) => {
        const escaped = escape(cut(text, length));
        return (alert.isOwnWhy && text === why) || text === cause ? withCode(escaped) : escaped;
      }),
      ...links.flatMap(([name, url]) => (url === '' ? [] : [link(name, url)])),
    ];
  }

  function render({ named, hasDetails, length, logLines = 0 }: Extent): string {
    const told = new Set<string>();
    let lacksDetails = false;
    const lines = oldestFirst(entries.slice(0, named)).flatMap((entry) => {
      const { alert, headline } = entry;
      const severity = clip(oneLine(alert.severity), SEVERITY_LENGTH_MAX);
      const suffix =
        severity === DEFAULT_SEVERITY || alert.endedMs !== null ? lastedText(alert) : ` · ${escape(severity)}`;
      const above = othersOf(entry, receiver, { named, hasDetails, length });
      const more = details(entry, length, told, above.length);
      lacksDetails ||= !hasDetails && more.length > 0;
      return [
        `${alert.endedMs === null ? '🔴' : '🟢'} ${occasionOf(alert, now)}${bold(escape(cut(headline, length)))}${suffix}`,
        ...above.map(escape),
        ...(hasDetails ? more : []),
        ...quotedLines(markup, entry, isLong ? logLines : 0),
      ];
    });
    const unnamed = countOf(entries.slice(named));
    const lacksLines = entries.some(({ alert, count }) => alert.logLines && (count > 1 || logLines === 0));
    const notes = [
      lacksDetails ? '(Details and links are left out.)' : '',
      lacksLines ? '(Log lines are left out.)' : '',
      unnamed > 0 ? `… and ${unnamed} more` : '',
    ];
    return [...lines, ...notes.filter((note) => note !== '')].join(newline);
  }

  /** The text with the greatest length that fits, if that is at least `least`. */
  function longest(named: number, hasDetails: boolean, least: number): string | null {
    const at = (length: number): string => render({ named, hasDetails, length });
    const whole = at(lineMax);
    if (fits(whole)) return whole;
    if (!fits(at(least))) return null;
    let [low, high] = [least, lineMax as number];
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (fits(at(middle))) low = middle;
      else high = middle;
    }
    return at(low);
  }

  let named = Math.min(namedMax, entries.length);
  // Log lines get only the room that is left.
  const hasLines = entries.some(({ alert }) => alert.logLines);
  for (let logLines = hasLines ? limits.logLines.linesMax : 0; logLines > 0; logLines--) {
    const whole = render({ named, hasDetails: true, length: lineMax, logLines });
    if (fits(whole)) return whole;
  }
  let text = longest(named, true, READABLE_LENGTH);
  for (; text === null && named > 1; named--) text = longest(named, false, READABLE_LENGTH);
  return text ?? longest(1, false, 0) ?? '';
}
