// The field `alertmanager` of a receiver that stands for one integration of an alertmanager.yml. The tree of routes chooses its alerts, and
// it sends Alertmanager's messages. The settings have the names of that file. Addresses and secrets are in the usual fields of the receiver.
//
//   { "receiver": "team X", "type": "slack", "send_resolved": true, "channel": "#ops", "title": "{{ .CommonLabels.alertname }}" }
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import { checkFields, inside } from '../../base/fields.ts';
import type { Json } from '../../base/text/loose-json.ts';
import {
  countIn,
  fieldsIn,
  flagIn,
  itemsIn,
  mapIn,
  pairsIn,
  textIn,
  within,
} from '../../data/prometheus/yaml-fields.ts';
import type { ReceiverKind } from '../receivers/kind-names.ts';

/** A `text` is a template, and `texts` are templates by name, which a `tree` may nest. An array is a list of such items. */
type Shape = 'text' | 'texts' | 'tree' | 'flag' | 'count' | Shapes | readonly ['text' | Shapes];
interface Shapes {
  readonly [field: string]: Shape;
}

const texts = (fields: string): Shapes => Object.fromEntries(fields.split(' ').map((field) => [field, 'text']));

export const TYPES = {
  webhook: { kind: 'webhook', sendsResolved: true, settings: { max_alerts: 'count' } },
  slack: {
    kind: 'slack',
    sendsResolved: false,
    settings: {
      ...texts('channel username icon_emoji icon_url message_text title title_link pretext text fallback color'),
      ...texts('footer callback_id image_url thumb_url'),
      link_names: 'flag',
      short_fields: 'flag',
      mrkdwn_in: ['text'],
      fields: [{ ...texts('title value'), short: 'flag' }],
      actions: [{ ...texts('type text url style name value'), confirm: texts('text title ok_text dismiss_text') }],
    },
  },
  discord: { kind: 'discord', sendsResolved: true, settings: texts('title message content username avatar_url') },
  msteams: { kind: 'teams', sendsResolved: true, settings: texts('title summary text') },
  msteamsv2: { kind: 'teams', sendsResolved: true, settings: texts('title text') },
  telegram: {
    kind: 'telegram',
    sendsResolved: true,
    settings: { ...texts('message parse_mode'), message_thread_id: 'count', disable_notifications: 'flag' },
  },
  email: {
    kind: 'email',
    sendsResolved: false,
    settings: { ...texts('html text'), headers: 'texts', require_tls: 'flag' },
  },
  pagerduty: {
    kind: 'pagerduty',
    sendsResolved: true,
    settings: {
      ...texts('description client client_url severity source class component group'),
      details: 'tree',
      links: [texts('href text')],
      images: [texts('src alt href')],
      // The key is a `service_key`.
      events_api_v1: 'flag',
    },
  },
} as const satisfies Readonly<Record<string, { kind: ReceiverKind; sendsResolved: boolean; settings: Shapes }>>;
export type IntegrationType = keyof typeof TYPES;

export interface Integration extends Json {
  /** The name in alertmanager.yml. */
  readonly receiver: string;
  readonly type: IntegrationType;
  readonly send_resolved: boolean;
}

export const takesTemplates = ({ type }: Integration): boolean => Object.values(TYPES[type].settings).includes('text');

const TREE_DEPTH_MAX = 10;

function treeOf(value: unknown, field: string, depth = 0): unknown {
  if (typeof value !== 'object' || value === null) return textIn({ value }, 'value');
  if (depth === TREE_DEPTH_MAX) throw invalidArgument(field, `${field} may have at most ${TREE_DEPTH_MAX} levels`);
  if (Array.isArray(value)) return value.map((item) => treeOf(item, field, depth + 1));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, treeOf(item, field, depth + 1)]));
}

function settingIn(json: Json, field: string, shape: Shape): unknown {
  if (shape === 'text') return textIn(json, field);
  if (shape === 'flag') return flagIn(json, field, false);
  if (shape === 'count') return countIn(json, field);
  if (shape === 'texts') return Object.fromEntries(pairsIn(json, field));
  if (shape === 'tree') return treeOf(mapIn(json, field), field);
  const objectOf = (written: unknown, shapes: Shapes): Json =>
    settingsIn(fieldsIn(written, Object.keys(shapes), `item of ${field}`), shapes);
  if (!Array.isArray(shape)) return within(field, () => objectOf(json[field], shape as Shapes));
  const [ofItem] = shape as readonly ['text' | Shapes];
  return itemsIn(json, field, (item) =>
    ofItem === 'text' ? textIn({ [field]: item }, field) : objectOf(item, ofItem),
  );
}

/** Returns those that are set. Other fields are left out. */
export const settingsIn = (json: Json, shapes: Shapes): Json =>
  Object.fromEntries(
    Object.entries(shapes).flatMap(([field, shape]) =>
      (json[field] ?? null) === null ? [] : [[field, settingIn(json, field, shape)]],
    ),
  );

function readIntegration(written: unknown, kind: ReceiverKind): Integration {
  const names = Object.keys(TYPES) as IntegrationType[];
  const named = textIn(mapIn({ alertmanager: written }, 'alertmanager'), 'type');
  const type = names.find((name) => name === named);
  if (type === undefined)
    throw invalidArgument('type', `there is no type ${JSON.stringify(named)}${didYouMean(named, names)}`);
  const { kind: needed, settings, sendsResolved } = TYPES[type];
  if (needed !== kind) throw invalidArgument('type', `the type ${type} needs a receiver of the kind ${needed}`);
  const json = checkFields(
    written,
    ['receiver', 'type', 'send_resolved', ...Object.keys(settings)],
    `${type} integration`,
  );
  const receiver = textIn(json, 'receiver');
  if (receiver === '') throw invalidArgument('receiver', 'receiver is missing: give the name that the routes use');
  return { receiver, type, send_resolved: flagIn(json, 'send_resolved', sendsResolved), ...settingsIn(json, settings) };
}

/** @throws VedetteError INVALID_ARGUMENT naming `alertmanager`. */
export const parseIntegration = (written: unknown, kind: ReceiverKind): { readonly alertmanager?: Integration } =>
  (written ?? null) === null ? {} : { alertmanager: inside('alertmanager', () => readIntegration(written, kind)) };
