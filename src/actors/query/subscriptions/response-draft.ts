// Builds one response of a subscription.
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import type { FeedItem, Piece } from './feed.ts';
import type { RowEncoder } from './row-encoder.ts';

const REASONS_MAX = 3;

export class ResponseDraft {
  readonly #encoder: RowEncoder;
  readonly #frames: vedette.v1.IHostFrame[] = [];
  #schemas: vedette.v1.ISchema[] = [];
  #schemaBytes = 0;
  /** Schemas that go ahead in responses of their own. The labels for one log entry may be more than a client accepts in a message. */
  readonly schemasAhead: vedette.v1.ISchema[][] = [];
  readonly #events: vedette.v1.IEvent[] = [];
  readonly #gaps: vedette.v1.IGap[] = [];
  #conflatedRows = 0;
  #bytes = 0;

  /** @param encoder the encoder of the stream, whose schema ids are used in all its responses. */
  constructor(encoder: RowEncoder) {
    this.#encoder = encoder;
  }

  get empty(): boolean {
    return this.#frames.length + this.#events.length + this.#gaps.length + this.#conflatedRows === 0;
  }

  /** The approximate encoded size. */
  get bytes(): number {
    return this.#bytes;
  }

  add(item: FeedItem): void {
    for (const piece of item.pieces) this.#addFrame(piece);
    for (const event of item.events) this.#events.push(event);
    if (item.gap !== null) this.#gaps.push(item.gap);
    this.#conflatedRows += item.conflatedRows;
    this.#bytes += item.bytes;
  }

  addRow(row: Piece): void {
    this.#addFrame(row);
    this.#bytes += row.packed.length;
  }

  addEvent(event: vedette.v1.IEvent): void {
    this.#events.push(event);
  }

  addGap(gap: vedette.v1.IGap): void {
    this.#gaps.push(gap);
  }

  addSkipped(rows: number): void {
    this.#conflatedRows += rows;
  }

  finish(cursor: string): vedette.v1.ISubscribeResponse {
    const response: vedette.v1.ISubscribeResponse = {
      cursor,
      frames: this.#frames,
      events: this.#events,
      schemas: this.#schemas,
      conflatedRows: this.#conflatedRows,
    };
    const gap = merge(this.#gaps);
    return gap === null ? response : { ...response, gap };
  }

  #addFrame(rows: Piece): void {
    const schemasBefore = this.#schemas.length;
    this.#frames.push(this.#encoder.frame(rows, this.#schemas));
    if (this.#schemas.length === schemasBefore) return;
    const bytes = seriesBytes(rows.schema.series);
    this.#bytes += bytes;
    this.#schemaBytes += bytes;
    if (this.#schemaBytes < limits.subscriptions.responseBytes) return;
    this.schemasAhead.push(this.#schemas);
    this.#schemas = [];
    this.#schemaBytes = 0;
  }
}

/** Joins gaps into one, from the earliest start to the latest end. */
function merge(gaps: readonly vedette.v1.IGap[]): vedette.v1.IGap | null {
  if (gaps.length === 0) return null;
  const reasons = gaps.map(({ reason }) => reason ?? '');
  const more = reasons.length > REASONS_MAX ? `; and ${reasons.length - REASONS_MAX} more` : '';
  return {
    fromMs: Math.min(...gaps.map(({ fromMs }) => fromMs ?? 0)),
    toMs: Math.max(...gaps.map(({ toMs }) => toMs ?? 0)),
    reason: reasons.slice(0, REASONS_MAX).join('; ') + more,
  };
}
