// Writes the responses of one agent's session. Each tells the agent which batches are acknowledged, how many more it may send (its send
// window), and how often it must send a heartbeat.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { HostDuplicate } from '../../../streams/envelope.ts';
import type { ReportCall } from '../../base/api/monitor-service.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import type { Pacing } from './pacing.ts';
import { createSchemaOffer, type SchemaOfferPorts } from './schema-offer.ts';
import { SendWindow } from './send-window.ts';
import type { Seat } from './turns.ts';

interface StoredBatch {
  readonly sequence: number;
  readonly rows: number;
  readonly bytes: number;
}

export interface SessionAnswers {
  /** Sends a response with these fields besides the usual ones. */
  send(extra: vedette.v1.IReportResponse): void;
  /** Answers the Hello. */
  greet(hello: vedette.v1.IHello): void;
  answerHeartbeat(sentAtMs: Millis): void;
  /** These two are described at `ReportSession`. They send nothing after `end`. */
  warnOfDuplicate(duplicate: HostDuplicate): void;
  move(address: string): void;
  /** Call this when a batch arrives, before it waits for its turn. */
  noteArrival(): void;
  /** The next response acknowledges this batch. The other parameters are those of `SendWindow.acknowledged`. */
  noteStored(batch: StoredBatch, newest: number, tookMs: Millis, waitingBytes: number): void;
  /** Ends the search for the schema that the Hello has named (schema-offer.ts). */
  endOffer(): void;
  /** The heartbeat interval that the agent was last given. It holds for the next heartbeat, even if the configuration has changed since. */
  heartbeatMs(): Millis;
  /** How long this broker makes the agent keep its rows (pacing.ts). */
  heldMs(): Millis;
  end(): void;
}

export interface SessionAnswersPorts extends SchemaOfferPorts {
  readonly call: ReportCall;
  readonly pacing: Pick<Pacing, 'join'>;
  readonly config: () => ClusterConfig;
  /** The gRPC addresses of all brokers, in the order in which the agent should try them. */
  readonly brokers: () => string[];
  /** True while this broker has too many unacknowledged rows. Then each session may have only one unacknowledged batch. */
  readonly isOverloaded: () => boolean;
  /** Called for each answer. True if the agent need not ask for checks (core/features/checks/roster.ts). */
  readonly hasNoChecks?: (hostId: string, agentId: string) => boolean;
}

/** A forwarder need not wait for a turn, because its batches are large already. Nor need a broker's own agent, whose rows show its trouble. */
const takesTurns = (hello: vedette.v1.IHello | null): boolean => !!hello?.hostId && !isOwnHost(hello.hostId);

/** An agent that sends half of the largest batch has probably more rows. */
const isLarge = ({ bytes, rows }: StoredBatch): boolean =>
  2 * bytes >= limits.agent.batchBytesMax || 2 * rows >= limits.agent.batchRowsMax;

/** The heartbeats of thousands of waiting agents would leave no time for their rows. */
const leastHeartbeatMs = (heldMs: Millis): Millis =>
  heldMs > limits.pacing.longWaitMs ? limits.pacing.longWaitHeartbeatMs : 0;

/** Sequence 0 means that no batch is rejected. */
function duplicateWarning({ host, agents }: HostDuplicate): vedette.v1.IRejection {
  const addresses = agents.map(({ address }) => address).join(' and ');
  const reason = `${agents.length} agents report as ${host}, from ${addresses}. Give each host its own --host-id`;
  return { sequence: 0, hostId: host, code: 'duplicate_host', reason };
}

/** @param announce adds a schema to the session. */
export function createSessionAnswers(
  ports: SessionAnswersPorts,
  announce: (id: number, schema: Schema) => void,
): SessionAnswers {
  const { call, clock } = ports;
  const sendWindow = new SendWindow();
  const offer = createSchemaOffer(ports, announce, send);
  let hello: vedette.v1.IHello | null = null;
  /** The agent's place among those that take turns when this broker is busy. */
  let seat: Seat | null = null;
  let ended = false;
  let ackedSequence = 0;
  let heartbeatMs: Millis = 0;
  let toldBrokers = '';
  const heldMs = (): Millis => seat?.heldMs() ?? 0;

  function send(extra: vedette.v1.IReportResponse): void {
    heartbeatMs = Math.max(ports.config()['agents.heartbeatMs'], leastHeartbeatMs(heldMs()));
    if (seat === null && !ended && !offer.isPending() && takesTurns(hello)) seat = ports.pacing.join(() => send({}));
    const usual = ports.isOverloaded() ? 1 : sendWindow.batches;
    call.responses.send({
      ackedSequence,
      sendWindow: offer.isPending() ? 0 : (seat?.window(usual) ?? usual),
      heartbeatIntervalMs: heartbeatMs,
      ...(ports.hasNoChecks?.(hello?.hostId ?? '', hello?.agentId ?? '') && { hasNoChecks: true }),
      ...extra,
    });
  }

  /** The addresses of the brokers; none if the agent has this list already. */
  function newBrokers(): string[] {
    const brokers = ports.brokers();
    const before = toldBrokers;
    toldBrokers = brokers.join();
    return toldBrokers === before ? [] : brokers;
  }

  return {
    send,
    greet(greeting) {
      hello = greeting;
      send({ serverTimeMs: clock.now(), brokers: newBrokers(), ...offer.open(greeting) });
    },
    answerHeartbeat: (sentAtMs) => send({ serverTimeMs: clock.now(), echoSentAtMs: sentAtMs, brokers: newBrokers() }),
    warnOfDuplicate(duplicate) {
      if (!ended) send({ rejections: [duplicateWarning(duplicate)] });
    },
    move(address) {
      if (!ended && hello !== null) send({ moveTo: address });
    },
    noteArrival: () => seat?.arrived(),
    noteStored(batch, newest, tookMs, waitingBytes) {
      ackedSequence = batch.sequence;
      sendWindow.acknowledged(batch.sequence, newest, tookMs, waitingBytes);
      seat?.acknowledged(isLarge(batch), batch.bytes);
    },
    endOffer: offer.end,
    heartbeatMs: () => heartbeatMs,
    heldMs,
    end() {
      ended = true;
      seat?.leave();
      offer.end();
    },
  };
}
