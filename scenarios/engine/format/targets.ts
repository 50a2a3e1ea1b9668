// Reads and writes the targets of faults. Words such as `leader` are resolved when the fault begins.
import type { Codec } from '../fields.ts';
import { text } from '../fields.ts';

const EACH = ['broker', 'pair', 'zone'] as const;
export type Each = (typeof EACH)[number];

export type Target =
  | { readonly type: 'broker'; readonly id: string }
  /** The leader of the control group (null), or of a shard. */
  | { readonly type: 'leader'; readonly shard: number | null }
  /** `follower` is one of the control group. `random` is any running broker. */
  | { readonly type: 'follower' | 'random' | 'minority' | 'majority' }
  | { readonly type: 'zone'; readonly zone: string }
  /** The scenario runs once for each choice (batch/cases.ts). */
  | { readonly type: 'each'; readonly of: Each }
  | { readonly type: 'agent'; readonly host: string }
  /** `receiver` is a second receiver of alerts. */
  | { readonly type: 'dashboard' | 'redis' | 'receiver' };

/** One direction of a link, or both. */
export interface LinkTarget {
  readonly from: Target;
  readonly to: Target;
  readonly both: boolean;
}

const WORDS = ['follower', 'random', 'minority', 'majority', 'dashboard', 'redis', 'receiver'] as const;
const EXAMPLES = [
  'broker-1',
  'leader',
  'shard:0/leader',
  'zone:a',
  ...EACH.map((of) => `each:${of}`),
  'agent:host-1',
  ...WORDS,
];
/** The targets that have no name or number in them. */
export const TARGET_WORDS = ['leader', ...EACH.map((of) => `each:${of}`), ...WORDS, 'redis:primary'];
const ANY = String.raw`(${TARGET_WORDS.join('|')}|broker-\d+|shard:\d+/leader|(zone|agent):.+)`;

function parseTarget(given: string): Target | undefined {
  const word = WORDS.find((one) => one === given);
  if (word !== undefined) return { type: word };
  if (given === 'redis:primary') return { type: 'redis' };
  if (given === 'leader') return { type: 'leader', shard: null };
  const shard = /^shard:(\d{1,4})\/leader$/.exec(given)?.[1];
  if (shard !== undefined) return { type: 'leader', shard: Number(shard) };
  const zone = /^zone:(.+)$/.exec(given)?.[1];
  if (zone !== undefined) return { type: 'zone', zone };
  const of = EACH.find((one) => given === `each:${one}`);
  if (of !== undefined) return { type: 'each', of };
  const host = /^agent:(\S+)$/.exec(given)?.[1];
  if (host !== undefined) return { type: 'agent', host };
  return /^broker-[1-9]\d?$/.test(given) ? { type: 'broker', id: given } : undefined;
}

export function targetText(target: Target): string {
  switch (target.type) {
    case 'broker':
      return target.id;
    case 'leader':
      return target.shard === null ? 'leader' : `shard:${target.shard}/leader`;
    case 'zone':
      return `zone:${target.zone}`;
    case 'each':
      return `each:${target.of}`;
    case 'agent':
      return `agent:${target.host}`;
    default:
      return target.type;
  }
}

function parseLink(given: string): LinkTarget | undefined {
  const [, a = '', arrow, b = ''] = /^(\S+?)(<?->)(\S+)$/.exec(given.replaceAll(' ', '')) ?? [];
  const [from, to] = [parseTarget(a), parseTarget(b)];
  return from === undefined || to === undefined || a === b ? undefined : { from, to, both: arrow === '<->' };
}

export const target: Codec<Target> = {
  ...text('target', parseTarget, targetText, EXAMPLES),
  schema: { type: 'string', pattern: `^${ANY}$`, examples: EXAMPLES },
};

export const link: Codec<LinkTarget> = {
  ...text(
    'link: write broker-1->broker-2, or broker-1<->broker-2',
    parseLink,
    ({ from, to, both }) => `${targetText(from)}${both ? '<->' : '->'}${targetText(to)}`,
  ),
  schema: { type: 'string', pattern: `^${ANY} *<?-> *${ANY}$` },
};
