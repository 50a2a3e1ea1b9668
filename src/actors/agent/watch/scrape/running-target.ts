// Scrapes one target at its interval.
//
// Invariants
//   1. The times of the scrapes follow from the target's key and the clock alone. So two agents give a target the same timestamps.
//   2. A target has one scrape at a time. If that is slower than the interval, the target is asked less often.
//   3. Only `end` writes markers for all series, and only if this agent owns the target.
import { describeError } from '../../../../core/base/errors.ts';
import { hash32 } from '../../../../core/base/hash.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { USUAL_HISTOGRAMS } from '../../../../core/data/protocols/scrape/histogram-rules.ts';
import { KnownSeries } from '../../../../core/data/protocols/scrape/known-series.ts';
import { endSeries, Scrape } from '../../../../core/data/protocols/scrape/scrape.ts';
import type { ScrapeOptions, Send } from '../../../../core/data/protocols/scrape/scrape-options.ts';
import type { Owns, TargetState } from '../../../../core/host/scrape-targets/target-state.ts';
import type { Target } from '../../../../core/host/scrape-targets/target.ts';
import { ServiceDown } from '../../../../core/host/services/scrape-error.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { createPace, type Pace, runPaced } from '../../../../streams/run-work.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { compressSnappy } from '../../../base/stores/snappy.ts';
import type { Decode } from './config-ports.ts';
import { decoderOf, SecondRequest } from './native-histograms.ts';

export interface ScrapedTarget extends Target, Pick<ScrapeOptions, 'rules' | 'namesError' | 'isBare' | 'canEnd'> {
  /** Gives the pieces of its page. Throws if it does not respond in time. */
  readonly read: (pace: Pace, signal: AbortSignal, decode?: Decode) => AsyncIterable<string>;
  /** Asks for the same page in protobuf. Only a target that may get a second request has it (native-histograms.ts). */
  readonly readProtobuf?:
    | ((signal: AbortSignal, timeoutMs: Millis, decode: Decode) => AsyncIterable<string>)
    | undefined;
  /** Says why its server is down, or gives ''. The reader of a service has a page even then. */
  readonly outage?: () => string;
}

export interface RunningTargetPorts {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly owns?: Owns | undefined;
  /** Returns false if a page that could not be fetched must leave no `up` and no stale markers. */
  readonly recordsFailure?: ((target: Pick<Target, 'key' | 'isLoopback'>, beganAt: Millis) => boolean) | undefined;
  readonly options?: Partial<ScrapeOptions['limits']>;
  /** Takes the compressed requests of a scrape. */
  readonly record: (target: ScrapedTarget, bodies: Uint8Array[], at: Millis, isLocal: boolean) => void;
  /** Tells whether a URL that is not on loopback leads to this machine, or to one of its containers. It never rejects. */
  readonly isNear?: ((url: string) => Promise<boolean>) | undefined;
  /** Aborted when the agent stops. */
  readonly signal: AbortSignal;
}

type Outcome = Pick<TargetState, 'health' | 'lastError' | 'lastScrapeMs' | 'durationMs' | 'samples'>;
const UNKNOWN: Outcome = { health: 'unknown', lastError: '', lastScrapeMs: 0, durationMs: 0, samples: 0 };

/** A scrape that begins within this time of its turn gets the timestamp of its turn. */
const slackOf = ({ intervalMs }: Target): Millis => Math.min(1_000, intervalMs / 2);

function turnAfter({ key, intervalMs, rules }: ScrapedTarget, time: Millis): Millis {
  // The many targets of --scrape-config take their turns in groups, so that the agent and its broker wake up less often.
  const gridMs = rules === undefined ? 1 : Math.min(1_000, Math.floor(intervalMs / 10));
  const offset = gridMs * Math.floor((hash32(key) % intervalMs) / gridMs);
  return offset + (Math.floor((time - offset) / intervalMs) + 1) * intervalMs;
}

export class RunningTarget {
  readonly #ports: RunningTargetPorts;
  readonly #report: (problem: string) => void;
  readonly #reportRefusal: (problem: string) => void;
  readonly #second: SecondRequest;
  #target: ScrapedTarget;
  #known: KnownSeries | null = null;
  #outcome = UNKNOWN;
  #refusal = '';
  /** The reason why its last scrape could not be recorded, or ''. */
  #failure = '';
  #isOwned: boolean;
  #isNear = false;
  #scrapes = 0;
  /** Null during a scrape, and after the end. */
  #timer: Timer | null = null;
  #scraping: Promise<void> = Promise.resolve();
  #hasEnded = false;

  constructor(target: ScrapedTarget, ports: RunningTargetPorts) {
    this.#ports = ports;
    this.#target = target;
    this.#report = createProblemLog(target.url, ports);
    const instance = target.rules === undefined ? '' : ` at ${target.labels['instance']}`;
    this.#reportRefusal = createProblemLog(`storing the samples of ${target.job}${instance}`, ports);
    this.#second = new SecondRequest(createProblemLog(`asking ${target.url} for native histograms`, ports));
    this.#isOwned = ports.owns === undefined;
    this.#waitFrom(ports.clock.now());
  }

  get target(): ScrapedTarget {
    return this.#target;
  }

  /** The samples of its last scrape that were left out or refused, or ''. A failed scrape has its own alert. */
  get loss(): string {
    const { health, lastError } = this.#outcome;
    return (health === 'up' && lastError) || this.#refusalText || this.#failure;
  }

  get #refusalText(): string {
    return this.#refusal && `its samples were sent, but ${this.#refusal}`;
  }

  /** The `instance` of a probe, such as one by the blackbox exporter, names what is probed. That is the same for all machines. */
  get #isLocal(): boolean {
    const { rules, isLoopback, url, labels } = this.#target;
    if (rules === undefined || !(isLoopback || this.#isNear)) return false;
    return ![...new URLSearchParams(url.split('?')[1]).values()].includes(labels['instance'] ?? '');
  }

  get state(): TargetState {
    const { key, job, url, labels, discoveredLabels, isLoopback, intervalMs, timeoutMs } = this.#target;
    const lastError = this.#outcome.lastError || this.#refusalText;
    const target = { key, job, url, labels, discoveredLabels, isLoopback, intervalMs, timeoutMs };
    return { ...target, isLocal: this.#isLocal, isOwned: this.#isOwned, ...this.#outcome, lastError };
  }

  answered(refusal: string): void {
    this.#refusal = refusal;
    this.#reportRefusal(refusal);
  }

  /** Goes on with other settings. @param target has the same labels, so the series go on, too. */
  change(target: ScrapedTarget): void {
    const hasMoved = target.key !== this.#target.key || target.intervalMs !== this.#target.intervalMs;
    this.#target = target;
    if (!hasMoved || this.#timer === null) return;
    this.#timer.cancel();
    this.#waitFrom(this.#ports.clock.now());
  }

  stop(): void {
    this.#hasEnded = true;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Call it when the target has left the configuration. */
  end(): void {
    this.stop();
    const now = Math.floor(this.#ports.clock.now());
    this.#scraping = this.#scraping
      .then(async () => {
        const [known, at] = [this.#known, Math.max(now, this.#outcome.lastScrapeMs + 1)];
        if (known !== null) await this.#record(this.#target, at, (send) => endSeries(known, at, send));
      })
      .catch((error: unknown) => this.#failed(error));
  }

  /** Call it instead of scraping, for a target that only an earlier run of the agent had. Of its series, only `up` is known. */
  endEarlierRun(): void {
    this.#known = new KnownSeries(this.#target.labels);
    const up = this.#known.own('up');
    if (typeof up !== 'string') up.isMarked = true;
    this.end();
  }

  #waitFrom(time: Millis): void {
    const { clock } = this.#ports;
    const turn = turnAfter(this.#target, time);
    this.#timer = clock.after(Math.max(0, turn - clock.now()), () => {
      this.#timer = null;
      this.#scraping = this.#takeTurn(turn);
    });
  }

  async #takeTurn(turn: Millis): Promise<void> {
    const { clock, owns } = this.#ports;
    const slackMs = slackOf(this.#target);
    // The process may have been paused, or its clock may have been set.
    const at = Math.abs(clock.now() - turn) <= slackMs ? turn : Math.floor(clock.now());
    this.#isOwned = owns?.(this.#target, at) ?? true;
    if (!this.#isOwned) this.#failure = '';
    if (this.#isOwned) await this.#scrape(this.#target, at).catch((error: unknown) => this.#failed(error));
    else [this.#known, this.#outcome, this.#refusal] = [null, UNKNOWN, ''];
    const now = clock.now();
    if (!this.#hasEnded) this.#waitFrom(now < at - slackMs ? now : Math.max(at, now - slackMs / 2));
  }

  async #scrape(target: ScrapedTarget, at: Millis): Promise<void> {
    const { clock, signal, options, recordsFailure } = this.#ports;
    const { rules, namesError = false, isBare = false, canEnd = false } = target;
    const known = (this.#known ??= new KnownSeries(target.labels));
    const bounds = { ...limits.scrape, ...options };
    const scrape = new Scrape({
      known,
      at,
      number: ++this.#scrapes,
      rules,
      histograms: rules?.histograms ?? USUAL_HISTOGRAMS,
      namesError,
      isBare,
      canEnd,
      limits: bounds,
    });
    const pace = createPace(clock, signal);
    const began = clock.monotonic();
    const near = target.isLoopback ? undefined : this.#ports.isNear?.(target.url);
    let isRecorded = true;
    try {
      for await (const piece of target.read(pace, signal, decoderOf(target, scrape, pace, false))) {
        await runPaced(scrape.read(piece), pace);
        if (scrape.isCut) break;
      }
    } catch (error) {
      scrape.fail(describeError(error) || 'no response', error instanceof ServiceDown ? error.zeros : []);
      isRecorded = recordsFailure?.(target, began) ?? true;
    }
    const durationMs = clock.monotonic() - began;
    await this.#second.follow(target, scrape, at, durationMs, pace, signal);
    if (near !== undefined) this.#isNear = await near;
    if (isRecorded) await this.#record(target, at, (send) => scrape.finish(durationMs, send));
    const problems = scrape.problems.join('; ');
    const outage = scrape.isUp ? (target.outage?.() ?? '') : '';
    const health = scrape.isUp && outage === '' ? 'up' : 'down';
    const lastError = outage || (scrape.hasLosses ? problems : '');
    this.#outcome = { health, lastError, lastScrapeMs: at, durationMs, samples: scrape.samples };
    this.#failure = '';
    this.#report(problems);
  }

  async #record(target: ScrapedTarget, at: Millis, write: (send: Send) => Work<void>): Promise<void> {
    const { clock, signal, record } = this.#ports;
    const bodies: Uint8Array[] = [];
    await runPaced(
      write((request) => bodies.push(compressSnappy(request))),
      createPace(clock, signal),
    );
    signal.throwIfAborted();
    record(target, bodies, at, this.#isLocal);
  }

  #failed(error: unknown): void {
    this.#failure = `its metrics cannot be recorded: ${describeError(error)}`;
    if (!this.#ports.signal.aborted) this.#report(this.#failure);
  }
}
