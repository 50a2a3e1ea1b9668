// Sends responses to one subscriber. The cursor of each covers what was delivered so far, but stops before any row that is still waiting
// (conflation.ts). An idle stream periodically gets a response with only a newer cursor.
import { encodeCursor, NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { ClusterId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Sink } from '../../../streams/sink.ts';
import type { ClusterFeed } from './cluster-feed.ts';
import type { Conflation } from './conflation.ts';
import type { Positions } from './feed.ts';
import type { SubscriptionOptions } from './request.ts';
import { ResponseDraft } from './response-draft.ts';
import { createRowEncoder } from './row-encoder.ts';

export interface Outgoing {
  readonly draft: ResponseDraft;
  /** True after the first response, which is sent even if it is empty. */
  readonly hasResponded: boolean;
  /** Sends the draft, and begins a new one. Returns false if the subscriber is full now. */
  deliver(): boolean;
  stop(): void;
}

export interface OutgoingPorts {
  readonly sink: Pick<Sink<vedette.v1.ISubscribeResponse>, 'send'>;
  readonly cluster: ClusterId;
  readonly options: Pick<SubscriptionOptions, 'cursor' | 'shards'>;
  readonly positions: Positions;
  readonly clusterFeed: Pick<ClusterFeed, 'position'>;
  /** Waiting rows, which the cursor must not cover. */
  readonly conflation: Pick<Conflation, 'size' | 'holdBack'>;
  /** The time at which the subscription was opened. */
  readonly began: Millis;
  /** The requested start; null: from now on. */
  readonly sinceMs: Millis | null;
  readonly clock: Clock;
  /** Called when nothing was sent for a while, to look for new rows. */
  readonly onIdle: () => void;
  /** True while nothing may be sent. */
  readonly isSinkFull: () => boolean;
  /** Called when the subscriber is full. */
  readonly onFull: () => void;
}

export function createOutgoing(ports: OutgoingPorts): Outgoing {
  const { sink, cluster, options, positions, conflation, began, sinceMs, clock } = ports;
  const encoder = createRowEncoder();
  let stopped = false;
  let idleTimer: Timer | null = null;
  let sentCursor = cursor();

  function cursor(): string {
    const shards = conflation.size === 0 ? positions.indexes : [...positions.indexes];
    if (conflation.size > 0) conflation.holdBack(shards);
    let coveredMs: Millis = clock.now();
    for (const shard of options.shards) {
      const begun = shards[shard] !== NOT_BEGUN;
      coveredMs = Math.min(coveredMs, begun ? (positions.stamps[shard] ?? began) : (sinceMs ?? began));
    }
    return encodeCursor(cluster, { control: ports.clusterFeed.position, coveredMs, shards });
  }

  function deliver(): boolean {
    let room = true;
    for (const schemas of outgoing.draft.schemasAhead) room = sink.send({ cursor: sentCursor, schemas }) && room;
    sentCursor = cursor();
    const response = outgoing.draft.finish(sentCursor);
    const retired = encoder.retire(clock.monotonic());
    if (retired.length > 0) response.retiredSchemaIds = retired;
    outgoing.draft = new ResponseDraft(encoder);
    outgoing.hasResponded = true;
    restartIdleTimer();
    if (sink.send(response) && room) return true;
    ports.onFull();
    return false;
  }

  function restartIdleTimer(): void {
    idleTimer?.cancel();
    idleTimer = clock.after(limits.subscriptions.keepAliveMs, () => {
      idleTimer = null;
      ports.onIdle();
      if (idleTimer !== null || stopped) return;
      if (ports.isSinkFull()) restartIdleTimer();
      else deliver();
    });
  }

  // Fields instead of accessors, because they are read for every feed item.
  const outgoing: { -readonly [Key in keyof Outgoing]: Outgoing[Key] } = {
    draft: new ResponseDraft(encoder),
    hasResponded: false,
    deliver,
    stop() {
      stopped = true;
      idleTimer?.cancel();
    },
  };
  return outgoing;
}
