// Messages about alerts, in the form and the size that each kind of receiver accepts.
import { hash32 } from '../../hash.ts';
import type { Millis } from '../../ids.ts';
import { limits } from '../../limits.ts';
import { shownName } from '../../own-hosts.ts';
import { MINUTE_MS } from '../../units.ts';
import { hostOrSubject } from '../alert-log.ts';
import { managerLabels } from '../alertmanager/labels.ts';
import { integrationPayload } from '../alertmanager/payloads.ts';
import { type NotifiedAlert, oldestFirst, TEST_RULE } from '../notification.ts';
import { type Receiver, routingKeyOf } from '../receiver.ts';
import {
  descriptionOf,
  explainedText,
  linkOf,
  logTextsOf,
  managerAnnotations,
  occasionOf,
  pageOf,
  runbookOf,
  safeLink,
} from './facts.ts';
import { type Urgency, urgencyOf } from '../severity.ts';
import { heldDetail, heldFields } from './held.ts';
import { card, clip, cut, dingtalk, html, markdown, oneLine, plain, slack, tagged } from './markup.ts';
import { type Entry, entriesOf, messageText, type TextFormat, titleOf } from './message-text.ts';
import { toUrl } from '../../url.ts';

export interface Payload {
  readonly url: string;
  /** JSON, unless `headers` has another type; the text of an e-mail. */
  readonly body: string;
  /** The subject of an e-mail. */
  readonly subject: string;
  /** The values may have any characters. */
  readonly headers?: Readonly<Record<string, string>>;
  /** If an e-mail is only for some recipients, because the others have it already. */
  readonly recipients?: readonly string[];
  /** For an e-mail of alertmanager.yml. Its subject gets no prefix, and `html` may be ''. */
  readonly mail?: {
    readonly html: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly requiresTls: boolean;
  };
}

const bytesOf = (text: string): number => new TextEncoder().encode(text).length;
const characters = (most: number) => (text: string) => text.length <= most;
const bytes = (most: number) => (text: string) => bytesOf(text) <= most;
/** The service limits the whole request. The rest of it, with title and signature, takes less than 1,000 bytes. */
const request = (most: number) => (text: string) => bytesOf(JSON.stringify(text)) <= most - 1_000;

const FORMATS = {
  slack: { markup: slack, fits: characters(4_000) },
  telegram: { markup: html, fits: characters(4_096) },
  discord: { markup: markdown, fits: characters(2_000) },
  // Teams takes 28 KB, and counts the text as UTF-16.
  teams: { markup: card, fits: (text) => characters(13_000)(text) && request(28_000)(text) },
  dingtalk: { markup: dingtalk, fits: (text) => characters(5_000)(text) && request(20_000)(text) },
  feishu: { markup: tagged, fits: request(20_000) },
  // WeCom's Markdown has no way to escape, and is not shown in WeChat.
  wecom: { markup: tagged, fits: bytes(2_048) },
  // From 4,096 bytes on, ntfy makes an attachment of the text, or refuses it.
  ntfy: { markup: plain, fits: bytes(4_095) },
  email: { markup: plain, fits: bytes(100_000) },
} as const satisfies Readonly<Record<string, TextFormat>>;

const TITLE_LENGTH_MAX = 200;
const DINGTALK_TITLE_LENGTH_MAX = 64;
const DISCORD_NO_PREVIEWS = 4;
const NTFY_PRIORITIES: Readonly<Record<Urgency, string>> = { info: '2', warning: '3', error: '4', critical: '5' };
/** PagerDuty's limits on a summary, and on a key or a name. */
const SUMMARY_LENGTH_MAX = 1_024;
const KEY_LENGTH_MAX = 255;
/** PagerDuty takes 512 KB. This is for labels, and again for annotations; JSON needs up to six bytes for a character. */
const DETAILS_LENGTH_MAX = 30_000;

const time = (ms: Millis): string => new Date(ms).toISOString();

/** Equal for equal alerts, so that a receiver can recognize a repeated message. A reminder is a new message, and so is one about a further series. */
const messageId = (alerts: readonly NotifiedAlert[]): string =>
  hash32(
    alerts
      .map(
        ({ id, endedMs, lastSentMs = '', series = [] }) =>
          `${id}${endedMs === null ? `${lastSentMs}${series.length > 1 ? series.join() : ''}` : ' ended'}`,
      )
      .join(),
  ).toString(16);

function webhookAlert(receiver: Receiver, alert: NotifiedAlert): object {
  const { id, rule, severity, why, value, labels, annotations, firedMs, endedMs } = alert;
  return {
    ...{ id, rule, host: hostOrSubject(alert), state: endedMs === null ? 'firing' : 'ended', severity },
    ...{ text: explainedText(alert), why, value, labels, annotations, firedMs, endedMs, link: linkOf(receiver, alert) },
    ...{ acknowledged: alert.acknowledged ?? null, occasion: alert.occasion ?? null },
    page: pageOf(receiver, alert),
    changes: alert.explanation?.changes ?? [],
    ...(alert.explanation?.waitsFor && { waitsFor: alert.explanation.waitsFor }),
    ...heldFields(alert),
    ...(alert.logLines && { logLines: alert.logLines }),
  };
}

function alertmanagerAlert(receiver: Receiver, alert: NotifiedAlert, now: Millis): object {
  const { rule, firedMs, endedMs } = alert;
  const link = pageOf(receiver, alert);
  return {
    labels: managerLabels(alert),
    annotations: managerAnnotations(alert),
    startsAt: time(firedMs),
    // Alertmanager ends an alert by itself unless it is sent again. No message says that a test has ended.
    endsAt: time(Math.max(firedMs, endedMs ?? now + (rule === TEST_RULE ? MINUTE_MS : limits.alerts.validMs))),
    ...(link === '' ? {} : { generatorURL: link }),
  };
}

function shortened(texts: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const entries = Object.entries(texts);
  if (entries.reduce((sum, [, text]) => sum + text.length, 0) <= DETAILS_LENGTH_MAX) return texts;
  return Object.fromEntries(
    entries.map(([name, text]) => [name, cut(text, Math.floor(DETAILS_LENGTH_MAX / entries.length))]),
  );
}

/** An event of the Events API v2. */
function pagerDutyEvent(receiver: Receiver, alert: NotifiedAlert): object {
  const { id, rule, why, value, severity, labels, annotations, firedMs, endedMs } = alert;
  const key = bytesOf(id) <= KEY_LENGTH_MAX ? id : `${clip(rule, 60)}/${hash32(id).toString(16)}/${firedMs}`;
  const event = { routing_key: routingKeyOf(receiver), dedup_key: key };
  if (endedMs !== null) return { ...event, event_action: 'resolve' };
  // A trigger with the key of an open incident adds to it, and pages nobody.
  if (alert.acknowledged && alert.occasion !== 'update') return { ...event, event_action: 'acknowledge' };
  const links = [
    { href: safeLink(pageOf(receiver, alert)), text: 'Details' },
    { href: safeLink(runbookOf(alert)), text: 'Runbook' },
  ];
  return {
    ...event,
    event_action: 'trigger',
    client: 'vedette',
    ...(receiver.dashboard === '' ? {} : { client_url: `${receiver.dashboard}/alerts` }),
    links: links.filter(({ href }) => href !== ''),
    payload: {
      summary: clip(oneLine(explainedText(alert)), SUMMARY_LENGTH_MAX) || rule,
      source: clip(shownName(hostOrSubject(alert)), KEY_LENGTH_MAX),
      severity: urgencyOf(alert),
      timestamp: time(firedMs),
      class: clip(rule, KEY_LENGTH_MAX),
      custom_details: {
        description: cut(descriptionOf(alert) || why, limits.alerts.lineMax),
        ...{ severity, value, labels: shortened(labels), annotations: shortened(annotations) },
        ...heldDetail([alert]),
        ...(alert.logLines && { log_lines: cut(logTextsOf(alert).join('\n'), limits.alerts.lineMax) }),
      },
    },
  };
}

/** An update should wake nobody. */
const isQuiet = (entries: readonly Entry[]): boolean => entries.every(({ alert }) => alert.occasion === 'update');

/** Parameters in the URL, such as `?priority=5`, take the place of these headers. */
function ntfyHeaders(receiver: Receiver, entries: readonly Entry[], now: Millis): Readonly<Record<string, string>> {
  const [first] = entries;
  if (first === undefined) return {};
  const { alert } = first;
  const isOnly = entries.length === 1 && first.count === 1;
  // The text of a single alert is the first line of the body, so the title need not repeat it.
  const name = `${occasionOf(alert, now)}${alert.rule}${alert.host === '' ? '' : ` on ${shownName(alert.host)}`}`;
  const headers = {
    Title: isOnly ? clip(oneLine(name), TITLE_LENGTH_MAX) : titleOf(entries, now, TITLE_LENGTH_MAX),
    Priority: NTFY_PRIORITIES[alert.endedMs === null && !isQuiet(entries) ? urgencyOf(alert) : 'info'],
    Click: safeLink(isOnly ? pageOf(receiver, alert) : `${receiver.dashboard}/alerts`),
  };
  const { searchParams } = toUrl(receiver.url);
  const unset = Object.entries(headers).filter(
    ([header, text]) => text !== '' && !searchParams.has(header.toLowerCase()),
  );
  return { 'Content-Type': 'text/plain; charset=utf-8', ...Object.fromEntries(unset) };
}

/** A message for people stands for any number of alerts, because it counts those that it does not name. */
export function alertsPerRequest({ kind, alertmanager }: Receiver): number {
  if (alertmanager !== undefined) return Number.POSITIVE_INFINITY;
  if (kind === 'pagerduty') return 1;
  return kind === 'webhook' || kind === 'alertmanager' ? limits.alerts.perRequestMax : Number.POSITIVE_INFINITY;
}

/** @param isPlain true to leave out the templates of alertmanager.yml. */
export function payloadOf(receiver: Receiver, alerts: readonly NotifiedAlert[], now: Millis, isPlain = false): Payload {
  const { kind, url, alertmanager: settings } = receiver;
  const entries = entriesOf(alerts);
  const subject = titleOf(entries, now, TITLE_LENGTH_MAX);
  const text = (format: TextFormat): string => messageText(format, receiver, entries, now);
  const json = (body: unknown, to = url): Payload => ({ url: to, subject, body: JSON.stringify(body) });
  const [address = ''] = url.split('?');
  if (settings !== undefined) {
    const ownText = kind in FORMATS ? text(FORMATS[kind as keyof typeof FORMATS]) : '';
    return integrationPayload({ receiver, settings, alerts, ownText, isPlain, nowMs: now });
  }
  switch (kind) {
    case 'email':
      return { url, subject, body: text(FORMATS.email) };
    case 'ntfy':
      return { url, subject, body: text(FORMATS.ntfy), headers: ntfyHeaders(receiver, entries, now) };
    case 'slack':
      return json({ text: text(FORMATS.slack), unfurl_links: false, unfurl_media: false });
    case 'discord':
      return json({ content: text(FORMATS.discord), allowed_mentions: { parse: [] }, flags: DISCORD_NO_PREVIEWS });
    case 'telegram': {
      const parameters = Object.fromEntries(toUrl(url).searchParams);
      const options = { parse_mode: 'HTML', link_preview_options: { is_disabled: true } };
      const quiet = isQuiet(entries) && { disable_notification: true };
      return json({ ...parameters, text: text(FORMATS.telegram), ...options, ...quiet }, address);
    }
    case 'teams': {
      const body = [{ type: 'TextBlock', text: text(FORMATS.teams), wrap: true }];
      const content = { $schema: 'http://adaptivecards.io/schemas/adaptive-card.json', type: 'AdaptiveCard' };
      const attachment = {
        contentType: 'application/vnd.microsoft.card.adaptive',
        content: { ...content, version: '1.4', body },
      };
      return json({ type: 'message', attachments: [attachment] });
    }
    case 'dingtalk': {
      const title = clip(tagged.escape(titleOf(entries, now, DINGTALK_TITLE_LENGTH_MAX)), DINGTALK_TITLE_LENGTH_MAX);
      return json({ msgtype: 'markdown', markdown: { title, text: text(FORMATS.dingtalk) } });
    }
    case 'feishu':
      return json({ msg_type: 'text', content: { text: text(FORMATS.feishu) } });
    case 'wecom':
      return json({ msgtype: 'text', text: { content: text(FORMATS.wecom) } });
    case 'pagerduty':
      return json(alerts.map((alert) => pagerDutyEvent(receiver, alert))[0], address);
    case 'alertmanager':
      return json(oldestFirst(alerts).map((alert) => alertmanagerAlert(receiver, alert, now)));
    case 'heartbeat':
      return json({ heartbeat: 'vedette', atMs: now });
    case 'rotation':
    case 'webhook': {
      const listed = oldestFirst(alerts).map((alert) => webhookAlert(receiver, alert));
      return json({ id: messageId(alerts), title: subject, groupLabels: alerts[0]?.group?.labels, alerts: listed });
    }
  }
}
