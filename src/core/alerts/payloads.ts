// Messages about alerts, in the form that each kind of receiver expects.
import { hash32 } from '../hash.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { ageText, DAY_MS, MINUTE_MS } from '../units.ts';
import { type AgreedAlert, alertId, alertLabels } from './alert-log.ts';
import type { Receiver, ReceiverKind } from './receiver.ts';
import type { Rule } from './rule.ts';
import { endText } from './text.ts';

export interface NotifiedAlert extends Pick<AgreedAlert, 'rule' | 'subject' | 'value' | 'text' | 'firedMs' | 'labels'> {
  readonly id: string;
  /** Null while it fires. */
  readonly endedMs: Millis | null;
  /** The reason why the alert matters. */
  readonly why: string;
  /** Why a firing alert is sent now, if not because it has just fired: the receiver's `repeat`, or its `after`. */
  readonly occasion?: 'reminder' | 'escalation';
  /** For a reminder, the time of the last message about the alert. It gives each reminder its own id. */
  readonly lastSentMs?: Millis;
  /** Who has acknowledged the alert. PagerDuty gets such an alert as an acknowledgement. */
  readonly acknowledged?: { readonly by: string; readonly atMs: Millis } | null;
}

export interface Payload {
  readonly url: string;
  /** JSON for HTTP; the text of an e-mail. */
  readonly body: string;
  /** The subject of an e-mail. */
  readonly subject: string;
}

/** The text for a receiver that hears of an alert only after its end. */
export const lateText = (text: string, lastedMs: Millis): string =>
  `${text} (it lasted ${ageText(lastedMs)}, and ended before it could be sent)`;

function textFor(receiver: string, alert: AgreedAlert, rule: Rule | undefined): string {
  if (alert.state !== 'ended') return alert.text;
  if (!alert.notified.includes(receiver)) return lateText(alert.text, alert.sinceMs - alert.firedMs);
  if (rule === undefined || rule.off)
    return `${alert.text} (its rule was ${rule === undefined ? 'deleted' : 'switched off'})`;
  return endText(rule, alert);
}

/** @param rule undefined if it was deleted. */
export function toNotification(receiver: string, alert: AgreedAlert, rule: Rule | undefined): NotifiedAlert {
  const { subject, value, firedMs, labels, state, sinceMs } = alert;
  return {
    id: alertId(alert),
    rule: alert.rule,
    subject,
    value,
    text: textFor(receiver, alert, rule),
    firedMs,
    labels,
    endedMs: state === 'ended' ? sinceMs : null,
    why: rule?.why ?? '',
  };
}

const { namedMax } = limits.alerts;

/** The address of a chart around the time at which the alert fired; '' if the address of the dashboard is not known. */
function linkOf({ dashboard }: Receiver, { subject, rule, firedMs }: NotifiedAlert): string {
  if (dashboard === '') return '';
  // The subject of a query without `instance` is a set of labels, such as zone=eu.
  if (rule === 'receiver-failing' || subject.includes('=')) return `${dashboard}/alerts`;
  if (subject === 'cluster' || rule === 'broker-down' || rule === 'broker-clock-in-doubt')
    return `${dashboard}/cluster`;
  const [from, to] = [firedMs - 15 * 60_000, firedMs + 5 * 60_000];
  return `${dashboard}/hosts/${encodeURIComponent(subject)}?from=${from}&to=${to}`;
}

/** The order of alerts in a message. If a problem came back, the end of the earlier alert must come before the new alert. */
const oldestFirst = (alerts: readonly NotifiedAlert[]) => alerts.toSorted((a, b) => a.firedMs - b.firedMs);
/** Puts the most important alerts first, for messages that cannot list all. */
const firingFirst = (alerts: readonly NotifiedAlert[]) =>
  alerts.toSorted((a, b) => Number(a.endedMs !== null) - Number(b.endedMs !== null));

const markOf = ({ endedMs }: NotifiedAlert): string => (endedMs === null ? '🔴' : '🟢 Resolved:');

interface Markup {
  readonly escape: (text: string) => string;
  readonly bold: (text: string) => string;
  readonly link: (text: string, url: string) => string;
  readonly newline: string;
}

const plain: Markup = {
  escape: (text) => text,
  bold: (text) => text,
  link: (text, url) => `${text}: ${url}`,
  newline: '\n',
};
const escapeHtml = (text: string) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
const slack: Markup = {
  escape: escapeHtml,
  bold: (text) => `*${text}*`,
  link: (text, url) => `<${url}|${text}>`,
  newline: '\n',
};
const html: Markup = {
  escape: escapeHtml,
  bold: (text) => `<b>${text}</b>`,
  link: (text, url) => `<a href="${escapeHtml(url)}">${text}</a>`,
  newline: '\n',
};
const markdown: Markup = {
  escape: (text) => text.replace(/[\\`*_[\]<>#~|]/g, '\\$&'),
  bold: (text) => `**${text}**`,
  link: (text, url) => `[${text}](${url})`,
  newline: '\n\n',
};

/** DingTalk supports only part of Markdown. */
const dingtalk: Markup = { ...markdown, escape: (text) => text.replace(/[`*_]/g, '\\$&') };

/**
 * The longest text that each service accepts, in bytes of UTF-8. Telegram and Discord count characters, and Slack splits longer messages.
 * The others limit the whole request, so their numbers here leave room for the rest of it.
 */
const BYTES_MAX: Readonly<Partial<Record<ReceiverKind, number>>> = {
  slack: 4_000,
  telegram: 4_096,
  discord: 2_000,
  teams: 18_000,
  dingtalk: 14_000,
  feishu: 14_000,
  wecom: 2_048,
};

/** Returns a line for each alert, and why it matters if there are only a few. Lists fewer alerts if the text is too long for the service. */
function textIn(markup: Markup, receiver: Receiver, alerts: readonly NotifiedAlert[]): string {
  const bytesMax = BYTES_MAX[receiver.kind] ?? Number.POSITIVE_INFINITY;
  const fits = (text: string) => new TextEncoder().encode(text).length <= bytesMax;
  let named = Math.min(namedMax, alerts.length);
  let text = linesIn(markup, receiver, alerts, named, alerts.length <= 3);
  while (!fits(text) && named > 1) text = linesIn(markup, receiver, alerts, --named, false);
  return fits(text) ? text : linesIn(markup, receiver, alerts, named, false);
}

function linesIn(
  { escape, bold, link, newline }: Markup,
  receiver: Receiver,
  alerts: readonly NotifiedAlert[],
  named: number,
  hasReasons: boolean,
): string {
  const lines = oldestFirst(firingFirst(alerts).slice(0, named)).map((alert) => {
    const url = linkOf(receiver, alert);
    const why = hasReasons && alert.endedMs === null && alert.why !== '' ? `${newline}${escape(alert.why)}` : '';
    return `${markOf(alert)} ${bold(escape(alert.text))}${why}${url === '' ? '' : `${newline}${link('Chart', url)}`}`;
  });
  const more = alerts.length - lines.length;
  return [...lines, ...(more > 0 ? [`… and ${more} more`] : [])].join(newline);
}

/** `CPU of web-3 is above 90 %`, `Resolved: web-1 is offline (and 11 more)`. */
function titleOf(alerts: readonly NotifiedAlert[]): string {
  const [first, ...others] = firingFirst(alerts);
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return `${first?.endedMs === null ? '' : 'Resolved: '}${first?.text}${more}`;
}

/** Equal for equal alerts, so that a receiver can recognize a repeated message. */
const messageId = (alerts: readonly NotifiedAlert[]): string =>
  hash32(
    alerts.map(({ id, endedMs, lastSentMs = '' }) => `${id}${endedMs === null ? lastSentMs : ' ended'}`).join(),
  ).toString(16);

/** The rule that a test message names. */
export const TEST_RULE = 'notify-test';

/** Alertmanager ends an alert that is not repeated, unless the message says how long the alert is valid. */
const VALID_MS: Millis = 365 * DAY_MS;
/** A test alert ends after this time, because no message says that it has ended. */
const TEST_VALID_MS: Millis = MINUTE_MS;

function bodyOf(receiver: Receiver, alerts: readonly NotifiedAlert[]): object {
  const text = (markup: Markup) => textIn(markup, receiver, alerts);
  const time = (ms: Millis) => new Date(ms).toISOString();
  switch (receiver.kind) {
    case 'slack':
      return { text: text(slack) };
    case 'discord':
      return { content: text(markdown), allowed_mentions: { parse: [] } };
    case 'telegram': {
      const parameters = Object.fromEntries(new URL(receiver.url).searchParams);
      return { ...parameters, text: text(html), parse_mode: 'HTML', link_preview_options: { is_disabled: true } };
    }
    case 'teams': {
      const body = [{ type: 'TextBlock', text: text(markdown), wrap: true }];
      const content = { $schema: 'http://adaptivecards.io/schemas/adaptive-card.json', type: 'AdaptiveCard' };
      const card = {
        contentType: 'application/vnd.microsoft.card.adaptive',
        content: { ...content, version: '1.4', body },
      };
      return { type: 'message', attachments: [card] };
    }
    case 'dingtalk':
      return { msgtype: 'markdown', markdown: { title: titleOf(alerts), text: text(dingtalk) } };
    case 'feishu':
      return { msg_type: 'text', content: { text: text(plain) } };
    case 'wecom':
      // WeCom's Markdown has no way to escape, and is not shown in WeChat.
      return { msgtype: 'text', text: { content: text(plain) } };
    case 'alertmanager':
      return oldestFirst(alerts).map((alert) => ({
        labels: alertLabels(alert),
        annotations: { summary: alert.text, description: alert.why },
        startsAt: time(alert.firedMs),
        endsAt: time(alert.endedMs ?? alert.firedMs + (alert.rule === TEST_RULE ? TEST_VALID_MS : VALID_MS)),
        ...(linkOf(receiver, alert) === '' ? {} : { generatorURL: linkOf(receiver, alert) }),
      }));
    case 'webhook':
    case 'email':
      return {
        id: messageId(alerts),
        title: titleOf(alerts),
        alerts: oldestFirst(alerts).map(({ subject, text: summary, endedMs, ...alert }) => ({
          ...alert,
          host: subject,
          state: endedMs === null ? 'firing' : 'ended',
          endedMs,
          text: summary,
          link: linkOf(receiver, { subject, text: summary, endedMs, ...alert }),
        })),
      };
  }
}

export function payloadOf(receiver: Receiver, alerts: readonly NotifiedAlert[]): Payload {
  const { kind, url } = receiver;
  const subject = titleOf(alerts);
  if (kind === 'email') return { url, subject, body: textIn(plain, receiver, alerts) };
  const [address = ''] = kind === 'telegram' ? url.split('?') : [url];
  return { url: address, subject, body: JSON.stringify(bodyOf(receiver, alerts)) };
}
