// Reads the metrics that services on this host serve for Prometheus, and sends them to the brokers as samples of the host.
//
//   every interval ─▶ GET /metrics of each service, in parallel ─▶ requests of remote write ─▶ queue on disk ─▶ sender ─▶ broker
//
// The scrapes have their own queue, so they cannot push the host's rows out. A page is read in pieces and in turns (streams/run-work.ts), so it
// is never in memory as a whole, and the agent samples on time. An agent without services does not load this folder.
import SnappyJS from 'snappyjs';
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { instanceName } from '../../../core/instances.ts';
import { limits } from '../../../core/limits.ts';
import { vedette } from '../../../core/proto.ts';
import { KnownSeries } from '../../../core/protocols/scrape/known-series.ts';
import { Scrape } from '../../../core/protocols/scrape/scrape.ts';
import { repeat } from '../../../streams/repeat.ts';
import { createPace, type Pace, runPaced } from '../../../streams/run-work.ts';
import type { AgentScraper } from '../agent.ts';
import { createProblemLog } from '../problem-log.ts';
import { type ScrapeSenderPorts, startScrapeSender } from './scrape-sender.ts';
import { textfilePage } from './textfiles.ts';

export interface ScrapeTarget {
  /** The label `job` of its series. */
  readonly job: string;
  readonly url: string;
}

export interface ScraperPorts extends Omit<ScrapeSenderPorts, 'signal'> {
  readonly targets: readonly ScrapeTarget[];
  /** A directory with *.prom files, and the label `job` of their series. */
  readonly textfiles?: { readonly job: string; readonly directory: string };
  readonly intervalMs: Millis;
  /** Gives the pieces of a page. Throws if the service does not respond in time. */
  readonly fetchPage: (url: string, signal: AbortSignal) => AsyncIterable<string>;
  readonly options?: Partial<Record<'samplesMax' | 'pageSizeMax' | 'lineSizeMax', number>>;
}

export function startScraper(ports: ScraperPorts): AgentScraper {
  const { clock, queue } = ports;
  const stopping = new AbortController();
  const sender = startScrapeSender({ ...ports, signal: stopping.signal });
  const sources = ports.targets.map(({ job, url }) => ({
    job,
    name: withoutLogin(url),
    read: (_: Pace, signal: AbortSignal) => ports.fetchPage(url, signal),
  }));
  if (ports.textfiles !== undefined) {
    const { job, directory } = ports.textfiles;
    sources.push({ job, name: directory, read: textfilePage(directory, createProblemLog(directory, ports)) });
  }
  const services = sources.map(({ job, name, read }) => ({
    job,
    read,
    known: new KnownSeries({ instance: instanceName(ports.hostId), job }),
    report: createProblemLog(name, ports),
    // Node warns of a leak if one signal has more than ten listeners.
    stopping: new AbortController(),
    scrapes: 0,
    isBusy: false,
  }));
  let sampledRows = 0;

  async function scrapeService(service: (typeof services)[number], at: Millis): Promise<void> {
    const { job, read, known } = service;
    const { signal } = service.stopping;
    const scrape = new Scrape({
      known,
      at,
      number: ++service.scrapes,
      namesError: true,
      limits: { ...limits.scrape, ...ports.options },
    });
    const pace = createPace(clock, signal);
    const began = clock.monotonic();
    try {
      for await (const piece of read(pace, signal)) {
        await runPaced(scrape.read(piece), pace);
        if (scrape.isCut) break;
      }
    } catch (error) {
      scrape.fail(describeError(error) || 'no response');
    }
    const bodies: Uint8Array[] = [];
    const compress = (request: Uint8Array) => bodies.push(SnappyJS.compress(request));
    await runPaced(scrape.finish(clock.monotonic() - began, compress), pace);
    if (signal.aborted) return;
    queue.append(vedette.v1.QueuedScrape.encode({ hostId: ports.hostId, job, bodies }).finish(), 1, at);
    sampledRows++;
    sender.recorded();
    service.report(scrape.problems.join('; '));
  }

  const scraping = repeat(clock, ports.intervalMs, () => {
    const at = Math.floor(clock.now());
    for (const service of services) {
      // A service that is slower than the interval is asked less often.
      if (service.isBusy) continue;
      service.isBusy = true;
      void scrapeService(service, at)
        .catch((error: unknown) => {
          if (!stopping.signal.aborted) service.report(`its metrics cannot be recorded: ${describeError(error)}`);
        })
        .finally(() => {
          service.isBusy = false;
        });
    }
  });

  return {
    get counts() {
      const queuedRows = queue.nextSequence - queue.firstSequence;
      return { sampledRows, queuedRows, droppedRows: queue.droppedRows, ...sender.counts };
    },
    stop() {
      stopping.abort();
      for (const service of services) service.stopping.abort();
      scraping.cancel();
      queue.close();
    },
  };
}

function withoutLogin(text: string): string {
  const url = new URL(text);
  url.username = '';
  url.password = '';
  return url.href;
}
