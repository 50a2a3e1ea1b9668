// The kinds of receivers. Other code asks for their traits, and never for their names.
import { alertmanager } from './alertmanager.ts';
import { dingtalk } from './dingtalk.ts';
import { discord } from './discord.ts';
import { email } from './email.ts';
import { feishu } from './feishu.ts';
import { heartbeat } from './heartbeat.ts';
import type { Kind } from './kind.ts';
import { ntfy } from './ntfy.ts';
import { pagerduty } from './pagerduty.ts';
import { slack } from './slack.ts';
import { teams } from './teams.ts';
import { telegram } from './telegram.ts';
import { webhook } from './webhook.ts';
import { wecom } from './wecom.ts';
import type { ReceiverKind } from './kind-names.ts';

export type { ReceiverKind };

const KINDS: Readonly<Record<ReceiverKind, Kind>> = {
  webhook,
  slack,
  telegram,
  discord,
  teams,
  dingtalk,
  feishu,
  wecom,
  alertmanager,
  email,
  ntfy,
  pagerduty,
  heartbeat,
  // A rotation sends nothing itself.
  rotation: webhook,
};

export const RECEIVER_KINDS = Object.keys(KINDS) as ReceiverKind[];

/** A command may get a kind that it does not know from a newer broker. */
export const kindOf = ({ kind }: { readonly kind: string }): Kind => KINDS[kind as ReceiverKind] ?? webhook;

export const kindAt = (url: URL): ReceiverKind =>
  RECEIVER_KINDS.findLast((kind) => KINDS[kind].recognizes?.(url)) ?? 'webhook';
