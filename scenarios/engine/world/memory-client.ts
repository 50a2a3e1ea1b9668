// A client whose calls go to the broker that runs on a machine, and fail when it crashes. Messages are encoded and decoded, so that both
// ends see what they would see over gRPC.
import { Observable, ReplaySubject, Subject } from 'rxjs';
import type { Codec } from '../../../src/actors/base/api/grpc-method.ts';
import { METHODS } from '../../../src/actors/base/api/grpc-methods.ts';
import type { CallContext, Handlers, MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { type CallOptions, clientOf, type MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import { NOTHING_LISTENS, unavailable, type VedetteError } from '../../../src/core/base/errors.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { ClockView } from '../../../src/streams/time/clock-view.ts';
import { createMemoryWirePair } from '../../../src/streams/memory-wire.ts';
import { whenAborted } from '../../../src/streams/run-work.ts';
import type { Sink, Source } from '../../../src/streams/sink.ts';
import { createMemoryStream } from './memory-stream.ts';

const { v1 } = vedette;

const copy = <Plain, Full extends Plain>(codec: Codec<Plain, Full>, message: NoInfer<Plain>): Full =>
  codec.decode(codec.encode(message).finish());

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
  const context = ({ forwarded = false, signal }: CallOptions = {}): CallContext => ({
    forwarded,
    remoteAddress: caller(),
    signal,
  });

  function call<T>(ask: (service: MonitorService) => Promise<T>, signal?: AbortSignal): Promise<T> {
    let stopListening = () => {};
    return new Promise<T>((resolve, reject) => {
      stopListening = whenAborted(signal, reject);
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
    }).finally(() => stopListening());
  }

  function subscribe(
    request: vedette.v1.ISubscribeRequest,
    callContext: CallContext,
  ): Source<vedette.v1.SubscribeResponse> {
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
    ...clientOf((name, message, options) => {
      const { request, response } = METHODS[name];
      const ask = async (service: Handlers) =>
        copy(response, await service[name](copy(request, message), context(options)));
      return call(ask, options?.signal);
    }),
    address,
    reportMetrics: (reached) => openSession(clock, machine, context, reached),
    subscribe: (request, options) => subscribe(request, context(options)),
    close() {},
  };
}

function openSession(
  clock: Clock,
  machine: Callee | undefined,
  context: () => CallContext,
  reached?: () => void,
): ReturnType<MonitorClient['reportMetrics']> {
  const pair = createMemoryWirePair<vedette.v1.IReportRequest, vedette.v1.ReportResponse>(clock);
  const breakIt = () => pair.breakLink();
  const process = machine?.running ?? null;
  if (machine === undefined || process === null) {
    clock.defer(() => pair.breakLink(unavailable(NOTHING_LISTENS)));
    return pair.a;
  }
  // The kernel takes the connection, even if the process is paused.
  if (reached) clock.defer(reached);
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
  within(() => process.broker.service.reportMetrics({ requests, responses, pause() {}, resume() {} }, context()));
  return pair.a;
}
