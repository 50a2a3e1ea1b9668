// What the answer of a service means: has the message arrived, and if not, is another attempt worth it?
import type { Millis } from '../../ids.ts';
import { MINUTE_MS } from '../../units.ts';
import type { ReceiverKind } from '../receiver.ts';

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

export interface Failure {
  readonly fault: Fault;
  readonly reason: string;
  /** The time that the service wants to be left alone; null if it does not say. */
  readonly afterMs: Millis | null;
}

/** The fields in which services report errors. */
interface Report {
  readonly ok?: unknown;
  readonly errcode?: unknown;
  readonly code?: unknown;
  readonly retry_after?: unknown;
  readonly parameters?: { readonly retry_after?: unknown } | null;
}

function faultOfStatus(status: number): Fault {
  if (status >= 500 || [408, 409, 421, 423, 425, 429].includes(status)) return 'passing';
  return status < 400 || [401, 402, 403, 404, 405, 407, 415].includes(status) ? 'receiver' : 'message';
}

/**
 * These services put an error code in the body, mostly with the status 200. `limited` are the codes for too many messages in a minute.
 * Other codes count as faults of the receiver.
 */
const CODES: Readonly<Partial<Record<ReceiverKind, Readonly<Record<'limited' | 'message', readonly number[]>>>>> = {
  dingtalk: { limited: [130_101, 410_100], message: [34_016, 430_101, 430_102, 430_103, 430_104, 460_101] },
  feishu: { limited: [11_232], message: [19_036] },
  wecom: { limited: [45_009, 45_033], message: [40_058, 45_002] },
};

/** These services answer 400 for a wrong chat or key, too. */
const WRONG_SETTINGS: Readonly<Partial<Record<ReceiverKind, RegExp>>> = {
  telegram: /chat not found|chat_id|thread not found|upgraded|rights|topic_closed/i,
  pagerduty: /routing.key/i,
};

function reportIn(text: string): Report {
  try {
    return (JSON.parse(text) as Report | null) ?? {};
  } catch {
    return {};
  }
}

/** Retry-After has seconds, or a date by the server's clock. Discord and Telegram also put the seconds in the body. */
function waitOf({ headers }: Answer, report: Report, now: Millis): Millis | null {
  const header = String(headers['retry-after'] ?? headers['x-ogw-ratelimit-reset'] ?? '').trim();
  if (/^\d+(?:\.\d+)?$/.test(header)) return Number(header) * 1000;
  // Of the three forms of a date in HTTP, one does not name its zone.
  const date = /\d\d:\d\d:\d\d/.test(header) ? Date.parse(header.replace(/:\d\d \d{4}$/, '$& GMT')) : Number.NaN;
  if (!Number.isNaN(date)) return Math.max(0, date - (Date.parse(String(headers['date'])) || now));
  const seconds = report.retry_after ?? report.parameters?.retry_after;
  return typeof seconds === 'number' && seconds >= 0 ? seconds * 1000 : null;
}

/** Returns null if the service has accepted the message. */
export function failureOf(kind: ReceiverKind, answer: Answer, now: Millis): Failure | null {
  const report = reportIn(answer.text);
  const text = answer.text.replace(/\s+/g, ' ').trim();
  // The connectors of Teams answer 200, and name the true status in the body.
  const wrapped = kind === 'teams' ? /delivery failed(?:.*?HTTP error (\d{3}))?/i.exec(text) : null;
  const status = wrapped === null ? answer.status : Number(wrapped[1] ?? 500);
  const failure = (fault: Fault, usualMs: Millis | null = null): Failure => ({
    fault,
    reason:
      status >= 300 && status < 400
        ? 'it has moved to another address: use that as the url'
        : `it answered ${answer.status}${text === '' ? '' : `: ${text}`}`,
    afterMs: waitOf(answer, report, now) ?? usualMs,
  });

  const codes = CODES[kind];
  const code = [report.errcode, report.code].find((one): one is number => typeof one === 'number' && one !== 0);
  if (codes !== undefined && code !== undefined) {
    if (codes.limited.includes(code)) return failure('passing', MINUTE_MS);
    if (code === -1 || faultOfStatus(status) === 'passing') return failure('passing');
    return failure(codes.message.includes(code) ? 'message' : 'receiver');
  }
  if (status >= 200 && status < 300) {
    // Healthchecks answers 200 to a call that it has ignored, and says why in the text.
    const ignored = kind === 'heartbeat' ? /^OK \((not found|rate limited)\)$/i.exec(text)?.[1] : undefined;
    if (ignored !== undefined) return failure(/rate/i.test(ignored) ? 'passing' : 'receiver');
    return ['slack', 'telegram', 'heartbeat'].includes(kind) && report.ok === false ? failure('receiver') : null;
  }
  return failure(status === 400 && WRONG_SETTINGS[kind]?.test(text) === true ? 'receiver' : faultOfStatus(status));
}
