// One session of an agent with one broker. It writes the Hello, the heartbeats and the batches, and remembers which batches are not
// acknowledged yet. All of this is discarded when the session ends.
import type { Subscription } from 'rxjs';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { listToProto, sameLists, type ServiceList } from '../../../core/data/model/host-service.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { Batcher } from './batcher.ts';
import type { BrokerLinkPorts } from './broker-link.ts';
import { answerQuestion, logAccessOf, type QuestionPorts } from './broker-questions.ts';

type Response = vedette.v1.ReportResponse;
type SessionPorts = QuestionPorts & Pick<BrokerLinkPorts, 'clients' | 'hello' | 'moreLabels' | 'services' | 'rows'>;

/** A session calls its listener only between `begin` and `close`. */
interface SessionListener {
  /** The broker has taken the connection, but has not answered yet. */
  connected(): void;
  answered(session: BrokerSession, response: Response): void;
  lost(session: BrokerSession, reason: string, error?: VedetteError): void;
}

interface SentBatch {
  /** The number of the batch in this session. */
  readonly sequence: number;
  /** The position of its last row in the agent's queue. */
  readonly throughSequence: number;
  readonly rows: number;
  readonly sentAt: Millis;
}

const { hostsPerHeartbeatMax } = limits.ingest;

export class BrokerSession {
  readonly address: string;
  /** What `ports.moreLabels` returned for the Hello. */
  readonly moreLabels: Readonly<Record<string, string>>;
  /** True after the broker's first answer. The statechart cannot tell this, because it leaves `streaming` before the session is closed. */
  isAccepted = false;
  readonly #ports: SessionPorts;
  readonly #wire: Wire<Response, vedette.v1.IReportRequest>;
  readonly #subscription: Subscription;
  readonly #batcher: Batcher;
  /** The unacknowledged batches, oldest first. */
  readonly #inflight: SentBatch[] = [];
  #isOpen = false;
  /** The broker's time in its last answer, minus the monotonic time at which this arrived; null before. */
  #brokerClockMs: Millis | null = null;
  /** The last list of services that was sent, and when. */
  #sentServices: { readonly list: ServiceList; readonly at: Millis } | null = null;

  constructor(ports: SessionPorts, address: string, listener: SessionListener) {
    this.#ports = ports;
    this.address = address;
    this.#wire = ports.clients(address).reportMetrics(() => {
      if (this.#isOpen) listener.connected();
    });
    const lost = (reason: string, error?: VedetteError) => {
      if (this.#isOpen) listener.lost(this, reason, error);
    };
    this.#subscription = this.#wire.inbox.subscribe({
      next: (response) => this.#receive(response, listener),
      error: (error: unknown) => lost(describeError(error), error instanceof VedetteError ? error : undefined),
      complete: () => lost('the broker closed the session'),
    });
    this.#batcher = ports.rows.openBatcher();
    this.moreLabels = ports.moreLabels?.() ?? {};
  }

  /** Sends the Hello. The listener may be called before this returns. */
  begin(): void {
    this.#isOpen = true;
    const { hello } = this.#ports;
    const labels = { ...hello.labels, ...this.moreLabels };
    this.#wire.outbox.next({ hello: { ...hello, labels, logs: logAccessOf(this.#ports), ...this.#batcher.offer } });
  }

  close(): void {
    this.#isOpen = false;
    this.#subscription.unsubscribe();
    this.#wire.outbox.complete();
  }

  /** Sends at least one heartbeat, even if there are no hosts. */
  sendHeartbeats(hosts: readonly string[]): void {
    const { clock } = this.#ports;
    const serverTimeMs = this.#brokerClockMs === null ? 0 : Math.floor(this.#brokerClockMs + clock.monotonic());
    let at = 0;
    do {
      const hostIds = hosts.slice(at, at + hostsPerHeartbeatMax);
      this.#wire.outbox.next({ heartbeat: { sentAtMs: clock.now(), hostIds, serverTimeMs, ...this.#dueServices() } });
      at += hostsPerHeartbeatMax;
    } while (at < hosts.length && this.#isOpen);
  }

  /** Sends up to `count` batches, and returns their number. */
  sendBatches(count: number): number {
    let sent = 0;
    for (; sent < count; sent++) {
      const outgoing = this.#batcher.next();
      if (outgoing === null) break;
      this.#inflight.push({
        sequence: outgoing.batch.sequence ?? 0,
        throughSequence: outgoing.throughSequence,
        rows: outgoing.rows,
        sentAt: this.#ports.clock.monotonic(),
      });
      this.#wire.outbox.next({ batch: outgoing.batch });
    }
    return sent;
  }

  /** True if rows are waiting that this session has not sent. */
  hasBacklog(): boolean {
    return this.#batcher.backlog;
  }

  /** How long the oldest unacknowledged batch has waited; 0 if there is none. */
  longestWaitMs(now: Millis): Millis {
    return now - (this.#inflight[0]?.sentAt ?? now);
  }

  findUnacknowledged(sequence: number | null | undefined): SentBatch | undefined {
    return this.#inflight.find((batch) => batch.sequence === sequence);
  }

  /** Removes and returns the oldest batch, if its sequence is at most `ackedSequence`. */
  takeAcknowledged(ackedSequence: number): SentBatch | undefined {
    const oldest = this.#inflight[0];
    return oldest !== undefined && oldest.sequence <= ackedSequence ? this.#inflight.shift() : undefined;
  }

  #receive(response: Response, listener: SessionListener): void {
    if (!this.#isOpen) return;
    if (response.machines ?? response.logs ?? response.forget)
      return answerQuestion(this.#ports, response, (answer) => this.#isOpen && this.#wire.outbox.next(answer));
    this.#batcher.answered?.(response);
    if (response.serverTimeMs > 0) this.#brokerClockMs = response.serverTimeMs - this.#ports.clock.monotonic();
    listener.answered(this, response);
  }

  /** A heartbeat carries the list of services only if that has changed, or was last sent `repeatMs` ago. */
  #dueServices(): Pick<vedette.v1.IHeartbeat, 'services'> {
    const list = this.#ports.services?.();
    const at = this.#ports.clock.monotonic();
    const sent = this.#sentServices;
    if (!list) return {};
    if (sent !== null && at - sent.at < limits.services.repeatMs && sameLists(list, sent.list)) return {};
    this.#sentServices = { list, at };
    return { services: listToProto(list) };
  }
}
