// The messages of the integrations of alertmanager.yml, in the form in which Alertmanager sends them.
import { filterValues } from '../../base/collections.ts';
import { toUrl } from '../../base/net/url.ts';
import { type Json, objectsIn } from '../../base/text/loose-json.ts';
import { textIn } from '../../data/prometheus/yaml-fields.ts';
import { heldLines } from '../messages/held.ts';
import { clip, html, markdown, oneLine } from '../messages/markup.ts';
import type { NotifiedAlert } from '../messages/notification.ts';
import { routingKeyOf } from '../receivers/pagerduty.ts';
import { slackMarkup } from '../receivers/slack.ts';
import { card, cardMessage } from '../receivers/teams.ts';
import { calling } from './default-templates.ts';
import { createFiller, type Filler, type Filling } from './filler.ts';
import { alertJson, type GroupData, groupData, templateData, webhookJson } from './group-data.ts';
import type { Integration, IntegrationType } from './integration.ts';
import { typedDetails } from './typed-details.ts';
import { unsaidIn } from './unsaid.ts';
import type { Receiver } from '../receivers/receiver.ts';
import { bytesOf, type Payload } from '../receivers/kind.ts';

interface Message {
  readonly receiver: Receiver;
  readonly settings: Integration;
  readonly alerts: readonly NotifiedAlert[];
  readonly fill: Filler;
  /** Fills in a setting that has a default template of its name. */
  readonly usual: (field: string) => string;
  readonly isFiring: boolean;
  readonly data: GroupData;
  /** The message that vedette would write for this service. */
  readonly ownText: string;
  /** The lines about the alerts that are held back; '' for none. */
  readonly held: string;
}

const TITLE_LENGTH_MAX = 1_024;
const DISCORD_LENGTHS = { title: 256, description: 4_096, content: 2_000 };
const DISCORD_COLORS = { firing: 0x992d22, resolved: 0x2ecc71 };
const TELEGRAM_LENGTH_MAX = 4_096;
const HELD_LENGTH_MAX = 800;
/** PagerDuty refuses an event of more than 512,000 bytes. */
const PAGERDUTY_DETAILS_BYTES_MAX = 480_000;

const withoutEmpty = (fields: Json): Json => filterValues(fields, (value) => value !== '' && value !== undefined);

/** Call it last, so that it knows of all failures. */
function withFailure(fill: Filler, text: string, escape = (plain: string) => plain): string {
  return fill.failure() === '' ? text : `${text}\n\n(${escape(oneLine(fill.failure()))})`.trimStart();
}

/** The lines that a text lacks about held and built-in alerts. Those count as told, so no template may leave them out. */
function missingLines(
  text: string,
  { held, ownText, fill, alerts }: Message,
  escape = (plain: string) => plain,
): string {
  if (ownText !== '' && text.includes(ownText)) return '';
  const hasHeld = text.includes(held) || text.includes(escape(held));
  const lines = [unsaidIn(`${fill.headings()} ${text}`, alerts), hasHeld ? '' : held].filter(Boolean);
  return lines.length === 0 ? '' : `\n\n${escape(lines.join('\n'))}`;
}

const withHeld = (text: string, message: Message, escape?: (plain: string) => string): string =>
  `${text}${missingLines(text, message, escape)}`;

const TELEGRAM_ESCAPES: Readonly<Record<string, (plain: string) => string>> = {
  HTML: html.escape,
  Markdown: (plain) => plain.replace(/[_*`[]/g, '\\$&'),
  MarkdownV2: (plain) => plain.replace(/[\\_*[\]()~`>#+=|{}.!-]/g, '\\$&'),
};

/** Cuts the text, and not the lines about held alerts. */
function clipWithHeld(text: string, length: number, message: Message, escape?: (plain: string) => string): string {
  const held = missingLines(clip(text, length), message, escape);
  return clip(`${clip(text, Math.max(1, length - held.length))}${held}`, length);
}

function slack(message: Message): Json {
  const { settings, fill, usual } = message;
  const short = settings['short_fields'] ?? false;
  const outer = {
    channel: fill.of('channel', textIn(settings, 'channel')),
    username: usual('username'),
    icon_emoji: usual('icon_emoji'),
    icon_url: usual('icon_url'),
    link_names: settings['link_names'] || undefined,
    text: fill.text('message_text'),
  };
  const attachment = {
    title: clip(usual('title'), TITLE_LENGTH_MAX),
    ...Object.fromEntries(
      ['title_link', 'pretext', 'fallback', 'callback_id', 'footer', 'color'].map((field) => [field, usual(field)]),
    ),
    image_url: fill.text('image_url'),
    thumb_url: fill.text('thumb_url'),
    fields: settings['fields'] && objectsIn(fill.nested('fields')).map((field) => ({ short, ...field })),
    actions: fill.nested('actions'),
    mrkdwn_in: settings['mrkdwn_in'] ?? ['fallback', 'pretext', 'text'],
  };
  const text = withFailure(fill, withHeld(usual('text'), message, slackMarkup.escape), html.escape);
  return withoutEmpty({ ...outer, attachments: [{ ...withoutEmpty(attachment), text }] });
}

function discord(message: Message): Json {
  const { fill, usual, isFiring } = message;
  const outer = withoutEmpty({ username: fill.text('username'), avatar_url: fill.text('avatar_url') });
  const content = clip(usual('content'), DISCORD_LENGTHS.content);
  const title = clip(usual('title'), DISCORD_LENGTHS.title);
  const description = clipWithHeld(
    withFailure(fill, usual('message')),
    DISCORD_LENGTHS.description,
    message,
    markdown.escape,
  );
  return {
    ...outer,
    content,
    embeds: [{ title, description, color: DISCORD_COLORS[isFiring ? 'firing' : 'resolved'] }],
  };
}

function msteams(message: Message): Json {
  const { fill, usual, isFiring } = message;
  return {
    '@context': 'http://schema.org/extensions',
    type: 'MessageCard',
    title: usual('title'),
    summary: usual('summary'),
    text: withFailure(fill, withHeld(usual('text'), message, markdown.escape)),
    themeColor: isFiring ? '8C1A1A' : '2DC72D',
  };
}

function msteamsv2(message: Message): Json {
  const { fill, usual, isFiring } = message;
  const heading = { weight: 'Bolder', size: 'Medium', style: 'heading', color: isFiring ? 'Attention' : 'Good' };
  const body = [
    { type: 'TextBlock', text: usual('title'), wrap: true, ...heading },
    { type: 'TextBlock', text: withFailure(fill, withHeld(usual('text'), message, card.escape)), wrap: true },
  ];
  return cardMessage('1.2', body, { msteams: { width: 'full' } });
}

function telegram(message: Message): Json {
  const { receiver, settings, fill, ownText } = message;
  const mode = 'parse_mode' in settings ? textIn(settings, 'parse_mode') : 'HTML';
  const filled = fill.text('message', calling('telegram.default.message'), mode === 'HTML');
  // vedette's own text is HTML.
  const isHtml = mode === 'HTML' || filled === ownText;
  const text = isHtml
    ? withFailure(fill, withHeld(filled, message, html.escape), html.escape)
    : clipWithHeld(filled, TELEGRAM_LENGTH_MAX, message, TELEGRAM_ESCAPES[mode]);
  return withoutEmpty({
    ...Object.fromEntries(toUrl(receiver.url).searchParams),
    // A cut could leave a tag open.
    text: text.length <= TELEGRAM_LENGTH_MAX ? text : ownText,
    parse_mode: isHtml ? 'HTML' : mode,
    message_thread_id: settings['message_thread_id'] || undefined,
    disable_notification: settings['disable_notifications'] || undefined,
    disable_web_page_preview: true,
  });
}

function pagerdutyDetails({ data, fill, held }: Message): Json {
  const withStatus = (wanted: string) => data.alerts.filter(({ status }) => status === wanted).map(alertJson);
  const firing = withStatus('firing');
  const resolved = withStatus('resolved');
  const counts = { num_firing: firing.length, num_resolved: resolved.length };
  const all = typedDetails({ firing, resolved, ...counts, ...(fill.nested('details') as Json | undefined) }) as Json;
  const fits = bytesOf(JSON.stringify(all)) <= PAGERDUTY_DETAILS_BYTES_MAX;
  return {
    ...(fits ? all : { ...counts, error: 'The details are left out, because they are too long for PagerDuty.' }),
    ...withoutEmpty({ holds_back: held, template_error: fill.failure() }),
  };
}

/** Its kind's `sign` replaces the key of the group with its hash. */
function pagerduty(message: Message): Json {
  const { receiver, settings, fill, isFiring } = message;
  const { groupKey } = message.data;
  const action = isFiring ? 'trigger' : 'resolve';
  const summary = clip(fill.text('description', calling('pagerduty.default.description')), TITLE_LENGTH_MAX);
  const client = fill.text('client', calling('pagerduty.default.client'));
  const sender = withoutEmpty({ client, client_url: fill.text('client_url', calling('pagerduty.default.clientURL')) });
  const about = withoutEmpty({
    source: fill.text('source') || client || 'vedette',
    severity: fill.text('severity') || 'error',
    class: fill.text('class'),
    component: fill.text('component'),
    group: fill.text('group'),
  });
  const links = objectsIn(fill.nested('links')).filter(({ href }) => href);
  const images = objectsIn(fill.nested('images')).filter(({ src }) => src);
  const details = pagerdutyDetails(message);
  const key = routingKeyOf(receiver);
  if (settings['events_api_v1'])
    return { service_key: key, incident_key: groupKey, event_type: action, description: summary, ...sender, details };
  const payload = { summary, ...about, custom_details: details };
  return { routing_key: key, dedup_key: groupKey, event_action: action, ...sender, links, images, payload };
}

function email(message: Message): Payload {
  const { receiver, settings, fill, ownText } = message;
  const url = toUrl(receiver.url);
  for (const name of ['from', 'to']) {
    const written = url.searchParams.get(name) ?? '';
    if (!written.includes('{{')) continue;
    // A mail without a recipient goes to its sender, so that somebody learns of it.
    url.searchParams.set(name, fill.of(name, written).trim() || (url.searchParams.get('from') ?? ''));
    url.search = url.search.replaceAll('+', '%20');
  }
  const given = Object.entries((fill.nested('headers') ?? {}) as Readonly<Record<string, string>>);
  const isSubject = ([name]: readonly [string, string]): boolean => name.toLowerCase() === 'subject';
  const subject = given.find(isSubject)?.[1] || fill.text('subject', calling('email.default.subject'));
  const text = fill.text('text');
  const page = fill.text('html', calling('email.default.html'), true);
  const body = withFailure(fill, withHeld(text || ownText, message));
  const mail = {
    html: page === '' ? '' : withFailure(fill, withHeld(page, message, html.escape), html.escape),
    headers: Object.fromEntries(given.filter((header) => !isSubject(header))),
    requiresTls: settings['require_tls'] !== false,
  };
  return { url: url.href, subject: oneLine(subject), body, mail };
}

const BODIES: Readonly<Record<Exclude<IntegrationType, 'webhook' | 'email'>, (message: Message) => Json>> = {
  slack,
  discord,
  msteams,
  msteamsv2,
  telegram,
  pagerduty,
};

/** The filler itself escapes for HTML. */
function escapeFor(settings: Integration): ((plain: string) => string) | undefined {
  const { type } = settings;
  const mode = textIn(settings, 'parse_mode');
  if (type === 'telegram') return mode.startsWith('Markdown') ? TELEGRAM_ESCAPES[mode] : undefined;
  if (type === 'slack') return (plain) => slackMarkup.withCode?.(slackMarkup.escape(plain)) ?? '';
  return type === 'discord' || type.startsWith('msteams') ? card.escape : undefined;
}

type Request = Pick<Message, 'receiver' | 'settings' | 'alerts' | 'ownText'> & Pick<Filling, 'isPlain' | 'nowMs'>;

export function integrationPayload({ receiver, settings, alerts, ownText, isPlain, nowMs }: Request): Payload {
  const { type } = settings;
  const data = groupData(receiver, settings, alerts, escapeFor(settings));
  if (type === 'webhook') return { url: receiver.url, subject: '', body: JSON.stringify(webhookJson(data)) };
  const templates = receiver.routed?.tree.templates;
  const fill = createFiller({ settings, data: templateData(data, ownText), templates, isPlain, nowMs });
  const held = heldLines(alerts, HELD_LENGTH_MAX).join('\n');
  const isFiring = data.status === 'firing';
  const usual = (field: string): string => fill.text(field, calling(`${type}.default.${field.replace('_', '')}`));
  const message = { receiver, settings, alerts, fill, usual, isFiring, data, ownText, held };
  if (type === 'email') return email(message);
  const [address = ''] = type === 'telegram' ? receiver.url.split('?') : [receiver.url];
  return { url: address, subject: '', body: JSON.stringify(BODIES[type](message)) };
}
