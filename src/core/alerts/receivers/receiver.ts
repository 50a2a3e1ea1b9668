// A receiver of notifications, as it is stored.
import type { Rotation } from '../on-call/rotation.ts';
import type { Routing } from '../send/routing.ts';
import type { ReceiverKind } from './kind-names.ts';

export interface Receiver extends Routing {
  readonly kind: ReceiverKind;
  /** '' for a rotation. */
  readonly url: string;
  /** Present if `kind` is `rotation`. */
  readonly rotation?: Rotation;
  /** The key with which DingTalk and Feishu sign, the integration key of PagerDuty, or a bearer token. '' for none. */
  readonly secret: string;
  /** The address of the dashboard for browsers. Without it, messages have no links. */
  readonly dashboard: string;
  /** The URL of an HTTP proxy, or `NO_PROXY`. Without it, the environment decides. */
  readonly proxy?: string;
  /** The certificates to trust instead of the usual ones, as PEM. */
  readonly ca?: string;
  /** Messages have the journal's lines. */
  readonly logLines?: true;
  /** The receiver as it was with its earlier keys of PagerDuty, oldest first (former-keys.ts). Users neither write nor see it. */
  readonly former?: readonly Receiver[];
}
