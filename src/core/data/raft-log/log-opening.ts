// Decides how to handle each case that can occur when a log is opened. Each table has every combination once.
//
//   header of a segment                × is it the last segment?               ─▶ HEADERS
//   body: what is read at an offset    × does a batch follow? × last segment?  ─▶ BODIES
//   link: does a batch follow the one before it?                               ─▶ LINKS
//   chain of a group in a batch        × what is known of the group            ─▶ CHAINS
//
// A chain is a running checksum over the records of a group (log-format.ts). Later batches change no earlier decision, only what is known
// of a group: an uncertain group is known again when its chain continues, and any group is known again when a batch has its full state.
// Reading goes on after damage, so that each group learns whether it lost something.
import { batchesAhead, type SegmentHeaderVerdict } from './log-format.ts';
import type { FoundBatch } from './log-tail.ts';

/** The position of a segment: the last one, or an earlier one. */
export type Position = 'last' | 'earlier';

export type HeaderDecision =
  | 'take'
  /** The creation of the segment was interrupted; nothing was ever written to it. */
  | 'remove'
  /** Read the batches all the same: they do not need the header. */
  | 'takeDamaged'
  | 'refuseForeign'
  | 'refuseNewer';

type Header = SegmentHeaderVerdict['verdict'];

const HEADERS: Readonly<Record<Header, Readonly<Record<Position, HeaderDecision>>>> = {
  good: { last: 'take', earlier: 'take' },
  // Another segment follows, so this one had been written to, and lost its contents.
  unwritten: { last: 'remove', earlier: 'takeDamaged' },
  damaged: { last: 'takeDamaged', earlier: 'takeDamaged' },
  foreign: { last: 'refuseForeign', earlier: 'refuseForeign' },
  newer: { last: 'refuseNewer', earlier: 'refuseNewer' },
};

export function decideHeader(header: Header, position: Position): HeaderDecision {
  return HEADERS[header][position];
}

export type BodyDecision =
  | 'take'
  /** The segment ends here. */
  | 'end'
  /** An interrupted write, or the rest of a lost end (actors/base/stores/log/end-mark.ts): truncate the file, and warn. */
  | 'cut'
  /** Keep the file as it is, and warn. Every group that may have records in the damaged part is uncertain. */
  | 'quarantine';

type Body = FoundBatch['found'];

/** Whether an intact batch comes later in the segment. */
export type Following = 'batch' | 'none';

const QUARANTINE = { last: 'quarantine', earlier: 'quarantine' } as const;
const TAKE = { last: 'take', earlier: 'take' } as const;

const BODIES: Readonly<Record<Body, Readonly<Record<Following, Readonly<Record<Position, BodyDecision>>>>>> = {
  whole: { none: TAKE, batch: TAKE },
  nothing: { none: { last: 'end', earlier: 'end' }, batch: QUARANTINE },
  // The next batch, or the next segment, is written only after this one was synced.
  torn: { none: { last: 'cut', earlier: 'quarantine' }, batch: QUARANTINE },
  damaged: { none: QUARANTINE, batch: QUARANTINE },
};

export function decideBody(body: Body, following: Following, position: Position): BodyDecision {
  return BODIES[body][following][position];
}

/** The batch before; all zeros at the beginning of a log. Null if the first segments were removed. */
export type LastBatch = { readonly number: number; readonly crc: number } | null;

/** The relation of a batch to the one before: `gap` if batches are missing or may be, `foreign` if it belongs to another log. */
export type Link = 'next' | 'gap' | 'foreign';

export function linkOf(batch: { readonly number: number; readonly previousCrc: number }, last: LastBatch): Link {
  if (last === null) return 'gap';
  const ahead = batchesAhead(batch.number, last.number);
  if (ahead === 1) return batch.previousCrc === last.crc ? 'next' : 'foreign';
  return ahead > 1 ? 'gap' : 'foreign';
}

export type LinkDecision =
  /** No batch is missing, even if some bytes between the two could not be read. */
  'continue' | 'markUncertain' | 'refuse';

const LINKS: Readonly<Record<Link, LinkDecision>> = { next: 'continue', gap: 'markUncertain', foreign: 'refuse' };

export function decideLink(link: Link): LinkDecision {
  return LINKS[link];
}

/**
 * The state of a group at some point of the log. `known`: everything it wrote was read. `uncertain`: some of its records may have been
 * in a damaged part. `lost`: some of its records are missing.
 */
export type Knowledge = 'known' | 'uncertain' | 'lost';

/** A batch continues a group's chain from the last known record, breaks the chain, or has the group's full state. */
export type Chain = 'continues' | 'breaks' | 'restated';

const CHAINS: Readonly<Record<Knowledge, Readonly<Record<Chain, Knowledge>>>> = {
  known: { continues: 'known', breaks: 'lost', restated: 'known' },
  uncertain: { continues: 'known', breaks: 'lost', restated: 'known' },
  // The chain is followed again from the first record after the gap. Even if it continues from there, the records in the gap are still
  // missing.
  lost: { continues: 'lost', breaks: 'lost', restated: 'known' },
};

export function decideChain(knowledge: Knowledge, chain: Chain): Knowledge {
  return CHAINS[knowledge][chain];
}
