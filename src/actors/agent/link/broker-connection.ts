// Holds an agent's current session, and turns the broker's answers into events for the statechart (machines/agent.ts). The rows that an
// answer acknowledges leave the agent's queue.
import { clockSkew } from '../../../core/base/clock-skew.ts';
import type { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { sameLabels } from '../../../core/data/model/names.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { AgentEvent } from '../../../machines/agent.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { BrokerChooser } from './broker-chooser.ts';
import type { BrokerLinkPorts } from './broker-link.ts';
import { BrokerSession } from './broker-session.ts';
import { RejectionLog } from './rejection-log.ts';

type Response = vedette.v1.ReportResponse;

/** The broker read its clock at some time of the round trip. */
const skewOf = ({ serverTimeMs, echoSentAtMs }: Response, now: Millis): Millis =>
  Math.round(clockSkew(serverTimeMs, echoSentAtMs, now));

export class BrokerConnection {
  /** The number of rows that were acknowledged, in all sessions. */
  ackedRows = 0;
  /** The broker's clock minus this host's clock; null until a broker has answered a heartbeat. */
  clockSkewMs: Millis | null = null;
  readonly rejections: RejectionLog;
  readonly #ports: BrokerLinkPorts;
  readonly #chooser: BrokerChooser;
  readonly #inbox: Channel<AgentEvent>;
  readonly #heartbeatMs: Millis;
  /** Schemas that a broker did not know, although they were announced. */
  readonly #refusedSchemas = new Set<number>();
  #session: BrokerSession | null = null;

  /** @param heartbeatMs the interval of heartbeats if the broker names none. */
  constructor(ports: BrokerLinkPorts, chooser: BrokerChooser, inbox: Channel<AgentEvent>, heartbeatMs: Millis) {
    this.rejections = new RejectionLog(ports);
    this.#ports = ports;
    this.#chooser = chooser;
    this.#inbox = inbox;
    this.#heartbeatMs = heartbeatMs;
  }

  connect(): void {
    this.disconnect();
    this.#session = new BrokerSession(this.#ports, this.#chooser.next(), {
      connected: () => this.#connected(),
      answered: (session, response) => this.#answered(session, response),
      lost: (session, reason, error) => this.#lost(session, reason, error),
    });
    this.#session.begin();
  }

  disconnect(): void {
    const session = this.#session;
    if (session === null) return;
    this.#session = null;
    this.#chooser.ended(session.address, session.isAccepted);
    session.close();
  }

  sendHeartbeats(hosts: readonly string[]): void {
    this.#session?.sendHeartbeats(hosts);
  }

  sendBatches(count: number): void {
    const session = this.#session;
    if (session === null || count === 0) return;
    const batches = session.sendBatches(count);
    this.#inbox.next({ type: 'sent', batches, backlog: session.hasBacklog(), at: this.#ports.clock.monotonic() });
  }

  /** The address of the broker that has accepted the session, or null. */
  broker(): string | null {
    return this.#session?.isAccepted === true ? this.#session.address : null;
  }

  /** True if `ports.moreLabels` has changed since the Hello of an accepted session. */
  hasOutdatedLabels(): boolean {
    const labels = this.#ports.moreLabels?.();
    return labels !== undefined && this.#session?.isAccepted === true && !sameLabels(labels, this.#session.moreLabels);
  }

  #connected(): void {
    const type = this.#chooser.connected();
    if (type !== null) this.#inbox.next({ type, at: this.#ports.clock.monotonic() });
  }

  #lost({ address, isAccepted }: BrokerSession, reason: string, error?: VedetteError): void {
    const { clock, warn } = this.#ports;
    if (isAccepted) warn(`lost the connection to ${address}: ${reason}`);
    this.#chooser.failed(address, reason, error);
    this.disconnect();
    this.#inbox.next({ type: 'lost', at: clock.monotonic() });
  }

  #answered(session: BrokerSession, response: Response): void {
    const { clock } = this.#ports;
    if (response.echoSentAtMs > 0) this.clockSkewMs = skewOf(response, clock.now());
    this.#ports.toldOfChecks?.(response.hasNoChecks);
    if (response.brokers.length > 0) this.#chooser.learn(response.brokers);
    if (response.unknownSchemas.some((schema) => !this.#refusedSchemas.has(schema)))
      return this.#announceSchemasAgain(response);
    this.#reportAnswer(session, response);
    const { moveTo } = response;
    if (moveTo !== '' && moveTo !== session.address && this.#chooser.redirected(moveTo))
      this.#inbox.next({ type: 'moved', at: clock.monotonic() });
  }

  /**
   * The broker may have forgotten a schema, so a new session announces all schemas again. The rows are still in the queue. If the schema
   * is unknown again, the broker refuses it. Then its rows are dropped, because they would block the queue forever.
   */
  #announceSchemasAgain({ unknownSchemas, rejections }: Response): void {
    for (const schema of unknownSchemas) this.#refusedSchemas.add(schema);
    for (const rejection of rejections) this.rejections.add(rejection);
    this.#inbox.next({ type: 'moved', at: this.#ports.clock.monotonic() });
  }

  /** The first answer of a session becomes the event `accepted`, and each later one `answered`. */
  #reportAnswer(session: BrokerSession, response: Response): void {
    const at = this.#ports.clock.monotonic();
    const tookMs = session.longestWaitMs(at);
    const acked = this.#acknowledge(session, response);
    const heartbeatMs = response.heartbeatIntervalMs || this.#heartbeatMs;
    const { sendWindow } = response;
    if (session.isAccepted) return this.#inbox.next({ type: 'answered', acked, tookMs, sendWindow, heartbeatMs, at });
    session.isAccepted = true;
    this.#chooser.accepted();
    const { name, say } = this.#ports;
    say(`${name} reports to ${session.address}`);
    this.#inbox.next({ type: 'accepted', sendWindow, heartbeatMs, backlog: session.hasBacklog(), at });
  }

  /** Returns the number of batches that the response acknowledges. */
  #acknowledge(session: BrokerSession, response: Response): number {
    const { rows } = this.#ports;
    for (const rejection of response.rejections) {
      this.rejections.add(rejection);
      const batch = session.findUnacknowledged(rejection.sequence);
      if (batch !== undefined) rows.refused?.(batch.throughSequence, rejection.samples ?? 0, rejection.reason ?? '');
    }
    for (let acked = 0; ; acked++) {
      const batch = session.takeAcknowledged(response.ackedSequence);
      if (batch === undefined) return acked;
      this.ackedRows += batch.rows;
      rows.ackThrough(batch.throughSequence);
    }
  }
}
