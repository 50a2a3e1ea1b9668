// The native histograms of one scrape (scrape.ts). They have their own known series and requests. So the rest of the page keeps its shape, and
// the brokers' shortcut for it.
import type { Work } from '../../../base/work.ts';
import { prometheus } from '../../proto/proto.ts';
import { messageOfHistogram } from '../histogram-message.ts';
import { ScrapeEncoder } from './encode-scrape.ts';
import { type HistogramRules, type HistogramSample, withinLimits } from './histogram-rules.ts';
import { PageSamples } from './page-samples.ts';
import type { ScrapeOptions, Send } from './scrape-options.ts';

export class NativeSamples {
  /** Their values are positions in `#messages`, because a list of values is fastest with only numbers. */
  readonly samples: PageSamples;
  /** The reason why all of them are left out, or ''. */
  failure = '';
  readonly #messages: Uint8Array[] = [];

  constructor(options: ScrapeOptions) {
    const known = options.known.withHistograms();
    known.follow(options.rules);
    this.samples = new PageSamples({ ...options, known });
  }

  get hasLosses(): boolean {
    return this.failure !== '' || this.samples.hasLosses;
  }

  get problems(): string[] {
    if (this.failure !== '') return [`its native histograms are left out: ${this.failure}`];
    return this.samples.losses('native histogram');
  }

  add({ name, series, time, histogram: given }: HistogramSample, rules: HistogramRules): void {
    const { samples } = this;
    const histogram = typeof given === 'string' ? given : withinLimits(given, rules);
    const isWrong = typeof histogram === 'string';
    samples.setType(name, !isWrong && histogram.resetHint === 'gauge' ? 'gauge' : 'histogram');
    const position = samples.series.length;
    samples.take({ series, time, value: position }, series, isWrong ? `it ${histogram}` : '');
    if (isWrong || samples.series.length === position) return;
    this.#messages.push(prometheus.NativeHistogram.encode(messageOfHistogram(histogram)).finish());
  }

  /** @param isUp false if the scrape has failed. Then only stale markers are written. */
  *write(isUp: boolean, send: Send): Work<void> {
    yield* this.samples.write({}, isUp && this.failure === '', new ScrapeEncoder(send, this.#messages));
  }
}
