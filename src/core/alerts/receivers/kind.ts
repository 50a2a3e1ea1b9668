// What a kind of receiver declares. Each kind is a file in this folder, and all.ts lists them.
import type { Millis } from '../../base/ids.ts';
import type { Entry, TextFormat } from '../messages/message-text.ts';
import type { NotifiedAlert } from '../messages/notification.ts';
import type { Receiver } from './receiver.ts';

export interface Message {
  readonly receiver: Receiver;
  readonly alerts: readonly NotifiedAlert[];
  readonly entries: readonly Entry[];
  /** In the kind's `format`; '' if it has none. */
  readonly text: string;
  readonly title: (lengthMax?: number) => string;
  readonly now: Millis;
}

/** Both use SHA-256. The transport provides them, because core cannot import `node:crypto`. */
export interface Digests {
  readonly hexHash: (text: string) => string;
  readonly base64Hmac: (key: string, text: string) => string;
}

export interface Kind {
  /** True for a URL that needs no `kind` beside it. */
  readonly recognizes?: (url: URL) => boolean;
  /** The parameters that its URL must have, each with a valid value. */
  readonly needs?: Readonly<Record<string, string>>;
  /** All parameters that it uses, unless it passes them on. */
  readonly parameters?: readonly string[];
  /** The parameters that every request gets, whatever the URL says. */
  readonly adds?: Readonly<Record<string, string>>;
  /** A `token` is sent as a bearer token, unless the URL has a login. The kind itself uses a `key`. */
  readonly secret?: 'token' | 'token before login' | 'key';
  /** @throws VedetteError INVALID_ARGUMENT. Like the warnings, it quotes neither the URL nor the secret. */
  readonly check?: (receiver: Receiver, url: URL) => void;
  readonly warnings?: (receiver: Receiver, url: URL) => (string | false)[];
  readonly format?: TextFormat;
  /** By default there is no limit, because a text counts the alerts that it does not name. */
  readonly alertsPerRequest?: number;
  /** The service refuses more, or punishes them. */
  readonly messagesPerMinute?: number;
  /** A body that is no string is sent as JSON. The URL is the receiver's by default. */
  readonly payload: (message: Message) => { readonly body: unknown } & Partial<Pick<Payload, 'url' | 'headers'>>;
  readonly sign?: (payload: Payload, receiver: Receiver, digests: Digests, now: Millis) => Payload;
  /** Returns false if the status means what it usually does. `limited` stands for too many messages in a minute. */
  readonly faultOf?: (reply: Reply) => Fault | 'limited' | false;
  /** Stands for the account of a service that opens incidents. Only that account can resolve them (former-keys.ts). */
  readonly keyOf?: (receiver: Receiver) => string;
  /** It keeps an incident open for each alert. So it hears of acknowledgements, and of every end. */
  readonly opensIncidents?: true;
  /** It groups, holds back and repeats by its own rules, and forgets the alerts that it does not hear again. */
  readonly managesAlerts?: true;
  /** It gets no alerts. It is called every minute, so that it notices when all of vedette is dead. */
  readonly isWatchdog?: true;
  /** Messages go over SMTP. */
  readonly isMail?: true;
}

export function faultOfStatus(status: number): Fault {
  if (status >= 500 || [408, 409, 421, 423, 425, 429].includes(status)) return 'passing';
  return status < 400 || [401, 402, 403, 404, 405, 407, 415].includes(status) ? 'receiver' : 'message';
}

/** For services that put an error code in the body, mostly with the status 200. Other codes count as faults of the receiver. */
export const faultOfCodes =
  (codes: Readonly<Record<'limited' | 'message', readonly number[]>>) =>
  ({ status, code }: Reply): Fault | 'limited' | false => {
    if (code === undefined) return false;
    if (codes.limited.includes(code)) return 'limited';
    if (code === -1 || faultOfStatus(status) === 'passing') return 'passing';
    return codes.message.includes(code) ? 'message' : 'receiver';
  };

export const bytesOf = (text: string): number => new TextEncoder().encode(text).length;

/** For a service that limits the whole request. The rest of it, with title and signature, takes less than 1,000 bytes. */
export const requestBytesOf = (text: string): number => bytesOf(JSON.stringify(text)) + 1_000;

/** An update should wake nobody, unless the outage has got worse. */
export const isQuiet = (alerts: readonly NotifiedAlert[]): boolean =>
  alerts.every(({ occasion, isWorse }) => occasion === 'update' && !isWorse);

/**
 * `passing`: the service is down or busy.
 * `receiver`: its address, its key or its settings are wrong. The message is kept until somebody repairs them.
 * `message`: the service will never accept this message.
 */
export type Fault = 'passing' | 'receiver' | 'message';

export interface Answer {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The start of the body. */
  readonly text: string;
}

/** An answer as the kind of a receiver sees it. */
export interface Reply extends Pick<Answer, 'status' | 'text'> {
  readonly code: number | undefined;
  /** True if the status says success, and the body has `ok: false`. */
  readonly isDenied: boolean;
}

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
