// Parses the messages of browsers on the WebSocket. docs/protocol.md describes them.
import { z } from 'zod';
import { errorJson, invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import { checkJsonSize } from '../../../core/base/text/json-size.ts';
import { limits } from '../../../core/base/limits.ts';
import { objectOf, tryJson } from '../../../core/base/text/loose-json.ts';

/** With this subprotocol, data is sent in binary messages (docs/protocol.md). */
export const BINARY_SUBPROTOCOL = 'vedette.v1.proto';
/** The code for closing a connection when its client breaks a rule, or has lost its permission. */
export const POLICY_VIOLATION = 1008;

/** Binary messages store the length of the id in one byte. */
const subscriptionId = z
  .string()
  .min(1)
  .max(100)
  .refine((id) => Buffer.byteLength(id) < 256, 'must have less than 256 bytes');
const selectors = z.array(z.string().min(1).max(1000)).max(200);

const subscribe = z.object({
  op: z.literal('subscribe'),
  id: subscriptionId,
  kind: z.literal('rows').default('rows'),
  /** Ends the id of the subscription's statechart, so that its owner finds it in the inspector. */
  name: z
    .string()
    .regex(/^[\w.-]{1,64}$/, 'must have 1 to 64 letters, digits, dots, hyphens or underscores')
    .optional(),
  labels: z.record(z.string(), z.string()).optional(),
  hosts: selectors.default(['*']),
  metrics: selectors.default([]),
  cursor: z.string().max(4096).nullish(),
  backfillMs: z.number().int().min(0).max(0xffff_ffff).default(0),
  delivery: z.enum(['every', 'latest']).default('latest'),
  maxRateHz: z.number().min(0).max(1000).default(0),
  events: z.boolean().default(false),
  warnings: z.boolean().optional(),
  /** The number of data messages that may be sent before the browser acknowledges one. Without it, no acks are needed. */
  window: z.number().int().min(1).max(limits.dashboard.windowMax).optional(),
});

const { liveEveryMinMs, liveEveryMaxMs } = limits.dashboard;
/** Accepts `a` and `["a", "b"]`. */
const names = z.union([
  z
    .string()
    .max(1000)
    .transform((name) => [name]),
  selectors,
]);

/** A query whose result is pushed periodically. */
const live = z.object({
  op: z.literal('subscribe'),
  id: subscriptionId,
  everyMs: z.number().int().min(liveEveryMinMs).max(liveEveryMaxMs).default(1_000),
});

const aggregate = live.extend({
  kind: z.enum(['topk', 'aggregate']),
  metric: z.string().min(1).max(1000),
  fn: z.string().max(100).default('avg'),
  hosts: names.default([]),
  labels: z.record(z.string(), z.string()).default({}),
  windowMs: z.number().int().min(1_000).default(300_000),
  by: names.default([]),
  stepMs: z.number().int().min(0).default(0),
  k: z.number().int().min(1).max(limits.compute.topMax).default(10),
  order: z.enum(['desc', 'asc']).default('desc'),
  other: z.boolean().default(false),
});

const duration = z.number().int().min(1).optional();
const promql = live
  .extend({
    kind: z.literal('promql'),
    query: z.string().min(1),
    windowMs: duration,
    stepMs: duration,
    alignMs: duration,
    largest: z.number().int().min(0).default(0),
  })
  .refine(({ windowMs, stepMs }) => !windowMs === !stepMs, {
    path: ['stepMs'],
    error: 'a range needs both windowMs and stepMs',
  });

const liveSubscribe = z.discriminatedUnion('kind', [aggregate, promql, live.extend({ kind: z.literal('alerts') })]);
const LIVE_KINDS: readonly unknown[] = ['topk', 'aggregate', 'promql', 'alerts'];

const update = z.object({
  op: z.literal('update'),
  id: subscriptionId,
  hosts: selectors.optional(),
  metrics: selectors.optional(),
  maxRateHz: z.number().min(0).max(1000).optional(),
  events: z.boolean().optional(),
});

const unsubscribe = z.object({ op: z.literal('unsubscribe'), id: subscriptionId });
const ack = z.object({ op: z.literal('ack'), id: subscriptionId, cursor: z.string().max(4096) });

const ping = z.object({ op: z.literal('ping') });

const browserMessage = z.discriminatedUnion('op', [subscribe, update, unsubscribe, ack, ping]);
export const OPERATIONS = browserMessage.options.map(({ shape }) => shape.op.value);

export type AggregateMessage = z.infer<typeof aggregate>;
export type PromqlMessage = z.infer<typeof promql>;
export type LiveMessage = z.infer<typeof liveSubscribe>;
export type BrowserMessage = z.infer<typeof browserMessage> | LiveMessage;
export type SubscribeMessage = z.infer<typeof subscribe>;
export type UpdateMessage = z.infer<typeof update>;

/** The id in an invalid message, so that the error can name the subscription. */
export function idOf(text: string): string | undefined {
  const { id } = objectOf(tryJson(text));
  return typeof id === 'string' ? id : undefined;
}

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function parseBrowserMessage(text: string): BrowserMessage {
  checkJsonSize(text, 'message');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw invalidArgument('message', 'a message must be one JSON object');
  }
  const parsed = isLive(value) ? liveSubscribe.safeParse(value) : browserMessage.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = issue?.path.join('.') || 'op';
  if (field === 'op') {
    throw invalidArgument('op', `op must be one of ${OPERATIONS.join(', ')}`);
  }
  if (field === 'kind') throw invalidArgument('kind', `kind must be one of rows, ${LIVE_KINDS.join(', ')}`);
  throw invalidArgument(field, `${field}: ${issue?.message ?? 'not valid'}`);
}

function isLive(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Reflect.get(value, 'op') === 'subscribe' && LIVE_KINDS.includes(Reflect.get(value, 'kind'));
}

/** The `error` message for an error. */
export const errorMessage = (id: string | undefined, error: VedetteError): string =>
  JSON.stringify({ op: 'error', ...(id === undefined ? {} : { id }), error: errorJson(error) });

/** @param problem tells clients why their subscriptions are silent although the connection works. */
export const pongOf = (atMs: number, problem: VedetteError | null) => ({
  op: 'pong',
  atMs,
  ...(problem && { problem: errorJson(problem) }),
});
