// A client whose calls go to the broker that runs on a machine, and fail when it crashes. Messages are encoded and decoded, so that both
// ends see what they would see over gRPC. Only those of `reduce`, `select`, `compare` and `readHistory` are passed as they are.
import { Observable, ReplaySubject, Subject } from 'rxjs';
import type { CallContext, MonitorService } from '../../../src/actors/api/monitor-service.ts';
import type { MonitorClient } from '../../../src/actors/api/monitor-client.ts';
import { unavailable, type VedetteError } from '../../../src/core/errors.ts';
import { vedette } from '../../../src/core/proto.ts';
import type { Clock } from '../../../src/streams/clock.ts';
import type { ClockView } from '../../../src/streams/clock-view.ts';
import { createMemoryWirePair } from '../../../src/streams/memory-wire.ts';
import type { Sink, Source } from '../../../src/streams/sink.ts';
import { createMemoryStream } from './memory-stream.ts';

const { v1 } = vedette;

interface Codec<T> {
  encode(message: object): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

const copy = <T>(codec: Codec<T>, message: object): T => codec.decode(codec.encode(message).finish());

/** The part of a machine that calls need. */
export interface Callee {
  readonly running: {
    readonly broker: { readonly service: MonitorService };
    readonly clock: Pick<ClockView, 'enter'>;
  } | null;
  readonly breaks: Set<() => void>;
}

/** @param caller returns the caller's address, as the broker sees it. */
export function createMemoryClient(
  clock: Clock,
  address: string,
  machine: Callee | undefined,
  caller: () => string,
): MonitorClient {
  const running = () => machine?.running ?? null;
  const context = (forwarded = false): CallContext => ({ forwarded, remoteAddress: caller() });

  function call<T>(ask: (service: MonitorService) => Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const broken = () => reject(unavailable(`${address} is gone`));
      clock.after(1, () => {
        const process = running();
        if (machine === undefined || process === null) {
          reject(unavailable(`nobody answers at ${address}`));
          return;
        }
        machine.breaks.add(broken);
        process.clock.enter(() => {
          ask(process.broker.service)
            .then(resolve, reject)
            .finally(() => machine.breaks.delete(broken));
        });
      });
    });
  }

  function subscribe(request: object, callContext: CallContext): Source<vedette.v1.SubscribeResponse> {
    const { sink, source, fail } = createMemoryStream(clock);
    const process = running();
    if (machine === undefined || process === null) {
      clock.defer(() => fail(unavailable(`nobody answers at ${address}`)));
      return source;
    }
    const breakIt = () => fail(unavailable(`${address} is gone`));
    machine.breaks.add(breakIt);
    sink.closed.subscribe(() => machine.breaks.delete(breakIt));
    const within = (run: () => void) => process.clock.enter(run);
    const drained = new Observable<void>((subscriber) => sink.drained.subscribe(() => within(() => subscriber.next())));
    clock.defer(() =>
      within(() =>
        process.broker.service.subscribe(copy(v1.SubscribeRequest, request), { ...sink, drained }, callContext),
      ),
    );
    return source;
  }

  return {
    address,
    reportMetrics() {
      const pair = createMemoryWirePair<vedette.v1.IReportRequest, vedette.v1.ReportResponse>(clock);
      const breakIt = () => pair.breakLink();
      const process = running();
      if (machine === undefined || process === null) {
        clock.defer(breakIt);
        return pair.a;
      }
      machine.breaks.add(breakIt);
      const { enter } = process.clock;
      const within = (run: () => void) => enter.call(process.clock, run);
      const closed = new ReplaySubject<void>(1);
      const requests = new Subject<vedette.v1.ReportRequest>();
      pair.b.inbox.subscribe({
        next: (request) => within(() => requests.next(copy(v1.ReportRequest, request))),
        error: (error) => {
          machine.breaks.delete(breakIt);
          within(() => {
            requests.error(error);
            closed.next();
          });
        },
        complete: () => {
          machine.breaks.delete(breakIt);
          within(() => requests.complete());
        },
      });
      const responses: Sink<vedette.v1.IReportResponse> = {
        send(response) {
          pair.b.outbox.next(copy(v1.ReportResponse, response));
          return true;
        },
        drained: new Subject<void>(),
        closed,
        close: (error?: VedetteError) => (error === undefined ? pair.b.outbox.complete() : pair.breakLink(error)),
      };
      process.broker.service.reportMetrics({ requests, responses, pause() {}, resume() {} }, context());
      return pair.a;
    },
    write: (request, options) =>
      call(async (service) =>
        copy(
          v1.WriteResponse,
          await service.write(copy(v1.WriteRequest, request), { ...context(), signal: options?.signal }),
        ),
      ),
    getMetrics: (request, options) =>
      call(async (service) =>
        copy(
          v1.MetricsResponse,
          await service.getMetrics(copy(v1.MetricsRequest, request), context(options?.forwarded)),
        ),
      ),
    aggregate: (request, options) =>
      call(async (service) =>
        copy(v1.AggregateResponse, await service.aggregate(copy(v1.AggregateRequest, request), options?.signal)),
      ),
    topK: (request, options) =>
      call(async (service) =>
        copy(v1.TopKResponse, await service.topK(copy(v1.TopKRequest, request), options?.signal)),
      ),
    explain: (request, options) =>
      call(async (service) =>
        copy(v1.ExplainResponse, await service.explain(copy(v1.ExplainRequest, request), options?.signal)),
      ),
    prometheus: (request, options) =>
      call(async (service) =>
        copy(
          v1.PrometheusResponse,
          await service.prometheus(copy(v1.PrometheusRequest, request), {
            ...context(options?.forwarded),
            signal: options?.signal,
          }),
        ),
      ),
    reduce: (request, options) => call((service) => service.reduce(request, options?.signal)),
    select: (request, options) => call((service) => service.select(request, options?.signal)),
    compare: (request, options) => call((service) => service.compare(request, options?.signal)),
    readHistory: (request) => call((service) => service.readHistory(request)),
    syncChecks: (request, options) =>
      call(async (service) =>
        copy(
          v1.SyncChecksResponse,
          await service.syncChecks(copy(v1.SyncChecksRequest, request), context(options?.forwarded)),
        ),
      ),
    readVotes: (request) =>
      call(async (service) => copy(v1.VotesResponse, await service.readVotes(copy(v1.VotesRequest, request)))),
    syncTargets: (request, options) =>
      call(async (service) =>
        copy(
          v1.SyncTargetsResponse,
          await service.syncTargets(copy(v1.SyncTargetsRequest, request), context(options?.forwarded)),
        ),
      ),
    sendLogLines: (request) =>
      call(async (service) =>
        copy(v1.SendLogLinesResponse, await service.sendLogLines(copy(v1.HostExcerpts, request), context(false))),
      ),
    listHosts: (request, options) =>
      call(async (service) =>
        copy(
          v1.ListHostsResponse,
          await service.listHosts(copy(v1.ListHostsRequest, request), context(options?.forwarded)),
        ),
      ),
    listBrokers: () => call(async (service) => copy(v1.ListBrokersResponse, await service.listBrokers(context()))),
    subscribe: (request, options) => subscribe(request, context(options?.forwarded)),
    close() {},
  };
}
