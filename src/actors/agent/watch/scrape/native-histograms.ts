// Gets the native histograms of a target, which only a page in protobuf has.
//
// A program spells some series differently in each format: bounds, names, and the series `_created`. So a job that says nothing about
// native histograms keeps its text, and a second request gets only those. Text shows each histogram as a classic one, so a target
// without histograms gets no second request.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { joinBytes } from '../../../../core/base/work.ts';
import { PROTOBUF_TYPE } from '../../../../core/data/protocols/scrape/protobuf-page.ts';
import { bodySizeProblem, type Scrape } from '../../../../core/data/protocols/scrape/scrape.ts';
import { type Pace, runPaced } from '../../../../streams/run-work.ts';
import type { Decode } from './config-ports.ts';
import type { ScrapedTarget } from './running-target.ts';

const { protobufBytesMax, probeEveryMs } = limits.scrape;
/** The size of the pieces of text that protobuf becomes. */
const PIECE_SIZE = 64 * 1024;
/** The second request gets the rest of the interval, but at least this time. */
const WAIT_MIN_MS: Millis = 1_000;

const TEXT_TYPE = /^(?:text\/plain|application\/openmetrics-text)/i;

/** @param isOnlyNative true for the second request, which does not even read a page of text. */
export function decoderOf({ rules }: ScrapedTarget, scrape: Scrape, pace: Pace, isOnlyNative: boolean): Decode {
  async function bytesOf(body: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    let size = 0;
    for await (const piece of body) {
      size += piece.length;
      if (rules !== undefined && size > rules.sizeLimit) throw new Error(bodySizeProblem(rules.sizeLimit));
      if (size > protobufBytesMax) throw new Error(`its protobuf is larger than ${sizeText(protobufBytesMax)}`);
      pieces.push(piece);
    }
    return runPaced(joinBytes(pieces), pace);
  }

  async function* textOf(body: AsyncIterable<Uint8Array>): AsyncIterable<string> {
    let text = '';
    for (const item of scrape.readProtobuf(await bytesOf(body), isOnlyNative)) {
      if (typeof item === 'number') {
        const wait = pace(item);
        if (wait !== null) await wait;
      } else if ((text += item).length >= PIECE_SIZE) {
        yield text;
        text = '';
      }
    }
    yield text;
  }

  return (type, body) => {
    const isProtobuf =
      type.toLowerCase().startsWith(PROTOBUF_TYPE) || (rules?.fallsBackToProtobuf === true && !TEXT_TYPE.test(type));
    return isProtobuf ? textOf(body) : isOnlyNative ? [] : null;
  };
}

/** Decides when a target gets the second request. */
export class SecondRequest {
  readonly #report: (problem: string) => void;
  /** True if the last answer had native histograms. */
  #hasFound = false;
  #families = 0;
  #askedAt: Millis = Number.NEGATIVE_INFINITY;

  /** @param report takes the problem of a request to a target that has shown no native histogram, or ''. */
  constructor(report: (problem: string) => void) {
    this.#report = report;
  }

  /** Call it after the text of each scrape. @param usedMs the time that the text has taken. */
  async follow(target: ScrapedTarget, scrape: Scrape, at: Millis, usedMs: Millis, pace: Pace, signal: AbortSignal) {
    // A target that was down may be back with a new version, so all its histograms count as new then.
    const families = scrape.histogramsInText;
    const isDue = this.#hasFound || families > this.#families || Math.abs(at - this.#askedAt) >= probeEveryMs;
    this.#families = families;
    if (families === 0 || !isDue || target.readProtobuf === undefined) return;
    this.#askedAt = at;
    const timeoutMs = Math.min(target.timeoutMs, Math.max(WAIT_MIN_MS, Math.floor(target.intervalMs - usedMs)));
    try {
      for await (const text of target.readProtobuf(signal, timeoutMs, decoderOf(target, scrape, pace, true)))
        if (text !== '') break;
      this.#hasFound = scrape.hasNativeHistograms;
      this.#report('');
    } catch (error) {
      const reason = describeError(error) || 'no response';
      this.#hasFound ||= scrape.hasNativeHistograms;
      if (this.#hasFound) scrape.failNativeHistograms(reason);
      else if (!signal.aborted) this.#report(reason);
    }
  }
}
