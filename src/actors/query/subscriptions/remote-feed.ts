// Reads shards that have no replica on this broker from the stream of another broker. If the stream breaks, the subscription opens another one
// at its positions.
import { Subscription } from 'rxjs';
import { decodeCursor, NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, ClusterId, HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { consume } from '../../../streams/channel.ts';
import type { Source } from '../../../streams/sink.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import { seriesFromProto } from '../../../core/data/model/series-codec.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import type { Feed, FeedItem, Piece, Positions } from './feed.ts';
import { bytesOf } from './selection.ts';

export interface RemoteFeedPorts {
  readonly broker: BrokerId;
  readonly client: MonitorClient;
  readonly cluster: ClusterId;
  readonly schemas: SchemaCache;
  readonly shards: readonly ShardId[];
  readonly request: vedette.v1.ISubscribeRequest;
  readonly positions: Positions;
  /** Called when a response has arrived. */
  readonly ready: () => void;
  /** Called when the first response with a cursor has arrived, so the start of every shard is known. */
  readonly answered: () => void;
  /** Called at most once, if the stream breaks or cannot be opened. */
  readonly broken: (error: VedetteError) => void;
}

interface Answer {
  readonly item: FeedItem;
  /** The positions of this feed's shards, in order; null if the response has none. */
  readonly reached: { readonly indexes: readonly LogIndex[]; readonly coveredMs: Millis } | null;
}

const { remoteBytes } = limits.subscriptions;

export class RemoteFeed implements Feed {
  readonly shards: readonly ShardId[];
  readonly broker: BrokerId;
  readonly behind = false;
  readonly reading = false;
  readonly isThinned = true;
  readonly #ports: RemoteFeedPorts;
  readonly #source: Source<vedette.v1.SubscribeResponse>;
  readonly #subscription = new Subscription();
  readonly #schemas = new Map<number, Schema>();
  #answers: Answer[] = [];
  #head = 0;
  #bytes = 0;
  #answered = false;
  #paused = false;
  #closed = false;
  /** True if the other broker has delivered everything up to the requested end. */
  #isComplete = false;

  constructor(ports: RemoteFeedPorts) {
    this.#ports = ports;
    this.shards = ports.shards;
    this.broker = ports.broker;
    this.#source = ports.client.subscribe({ ...ports.request, shards: [...ports.shards] }, { forwarded: true });
    this.#subscription.add(
      consume(this.#source.inbox, {
        next: (response) => this.#receive(response),
        error: (error: unknown) => this.#break(error),
        complete: () => this.#complete(),
      }),
    );
  }

  get closed(): boolean {
    return this.#closed;
  }

  get answered(): boolean {
    return this.#answered;
  }

  get caughtUp(): boolean {
    return this.#answered && this.peek() === null;
  }

  get ended(): boolean {
    return this.#isComplete && this.peek() === null;
  }

  get waitingBytes(): number {
    return this.#bytes;
  }

  peek(): FeedItem | null {
    return this.#answers[this.#head]?.item ?? null;
  }

  take(): void {
    const answer = this.#answers[this.#head];
    if (answer === undefined) return;
    this.#head++;
    this.#bytes -= answer.item.bytes;
    if (answer.reached !== null) this.#moveTo(answer.reached);
    if (this.#head === this.#answers.length) {
      this.#answers = [];
      this.#head = 0;
    }
    if (!this.#paused || this.#bytes > remoteBytes / 2) return;
    this.#paused = false;
    this.#source.resume();
  }

  readMore(): void {}

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#subscription.unsubscribe();
    this.#source.close();
  }

  #moveTo({ indexes, coveredMs }: NonNullable<Answer['reached']>): void {
    const { positions } = this.#ports;
    this.shards.forEach((shard, at) => {
      positions.indexes[shard] = indexes[at] ?? NOT_BEGUN;
      positions.stamps[shard] = Math.max(positions.stamps[shard] ?? 0, coveredMs);
    });
  }

  #receive(response: vedette.v1.SubscribeResponse): void {
    if (this.#closed) return;
    try {
      this.#keep(response);
    } catch (error) {
      this.#break(error);
      return;
    }
    this.#ports.ready();
  }

  /** @throws VedetteError if the response is invalid. */
  #keep(response: vedette.v1.SubscribeResponse): void {
    for (const { schemaId, series } of response.schemas)
      this.#schemas.set(schemaId ?? 0, this.#ports.schemas.intern((series ?? []).map(seriesFromProto)));
    const pieces = response.frames.map(({ hostId, schemaId, timestampsMs, packed, partial }): Piece => {
      const schema = this.#schemas.get(schemaId ?? 0);
      if (schema === undefined)
        throw new VedetteError('INTERNAL', `${this.broker} sent a frame with schema ${schemaId}, but not the schema`);
      return {
        host: (hostId ?? '') as HostId,
        schema,
        timestamps: timestampsMs ?? [],
        packed: packed ?? new Uint8Array(0),
        isPartial: partial === true,
      };
    });
    for (const id of response.retiredSchemaIds) this.#schemas.delete(id);
    const { events, conflatedRows, cursor } = response;
    const bytes = pieces.reduce((sum, piece) => sum + bytesOf(piece), 64 * (1 + events.length));
    this.#answers.push({
      item: { pieces, events, bytes, gap: response.gap ?? null, conflatedRows },
      reached: cursor === '' ? null : this.#reached(cursor),
    });
    this.#bytes += bytes;
    if (cursor !== '' && !this.#answered) {
      this.#answered = true;
      this.#ports.answered();
    }
    if (this.#paused || this.#bytes <= remoteBytes) return;
    this.#paused = true;
    this.#source.pause();
  }

  #reached(cursor: string): NonNullable<Answer['reached']> {
    const { cluster, positions } = this.#ports;
    const { shards, coveredMs } = decodeCursor(cursor, cluster, positions.indexes.length);
    return { indexes: this.shards.map((shard) => shards[shard] ?? NOT_BEGUN), coveredMs };
  }

  #complete(): void {
    if (!this.#ports.request.untilCursor)
      return this.#break(new VedetteError('UNAVAILABLE', `${this.broker} ended its stream`));
    this.#isComplete = true;
    this.#ports.ready();
  }

  #break(error: unknown): void {
    if (this.#closed) return;
    this.close();
    this.#ports.broken(
      error instanceof VedetteError ? error : new VedetteError('INTERNAL', describeError(error), { cause: error }),
    );
  }
}
