// An agent's link to the cluster: one session with one broker at a time. Its statechart (machines/agent.ts) decides when to connect or send.
//
//   waiting rows ─▶ batcher ─▶ session ─▶ broker
//         ▲                                 │
//         └─ acknowledged ─ connection ◀────┘
//                              │   ▲
//                       events ▼   │ effects
//                           statechart
//
// A row waits until a broker has acknowledged it. If the broker dies or does not answer in time, the link opens a session with the next
// one (broker-chooser.ts), and begins again with the oldest waiting row. The brokers drop the rows that they already have.
import type { AgentId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { ServiceList } from '../../../core/data/model/host-service.ts';
import { type AgentEffect, type AgentEvent, agentMachine } from '../../../machines/agent.ts';
import { Channel } from '../../../streams/channel.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { type EffectTable, fromTable } from '../../../streams/charts/effect-table.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import type { Batcher } from './batcher.ts';
import { createBrokerChooser } from './broker-chooser.ts';
import { BrokerConnection } from './broker-connection.ts';
import type { QuestionPorts } from './broker-questions.ts';

/** The source of the rows to send. */
export interface WaitingRows {
  /** Creates the batches of a new session, starting with the oldest unacknowledged row. */
  openBatcher(): Batcher;
  ackThrough(sequence: number): void;
  /** A broker refused samples of the batch that ends with this sequence. The batch is acknowledged later. */
  refused?(sequence: number, samples: number, reason: string): void;
}

/** The ports of every program that reports to the cluster. */
export interface ReporterPorts {
  /** A new id for every start of the process. */
  readonly agentId: AgentId;
  readonly version: string;
  /** Seed addresses, at least one. */
  readonly brokers: readonly string[];
  readonly clients: (address: string) => Pick<MonitorClient, 'reportMetrics'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export interface BrokerLinkPorts extends Omit<ReporterPorts, 'agentId' | 'version'>, QuestionPorts {
  /** The name of the sender in warnings, and in the id of its statechart. */
  readonly name: string;
  readonly hello: vedette.v1.IHello & { readonly agentId: AgentId };
  /** Labels besides those of the Hello. If they change, the next row begins a new session, because only a Hello has labels. */
  readonly moreLabels?: () => Readonly<Record<string, string>> | undefined;
  /** Hosts that are alive, besides the one that the Hello names. */
  readonly hostsAlive: () => string[];
  /** The services of the host that the Hello names; null while they are not known. */
  readonly services?: () => ServiceList | null;
  readonly rows: WaitingRows;
  readonly toldOfChecks?: (hasNone: boolean) => void;
  readonly options?: { readonly [Name in keyof typeof limits.agent]?: Millis };
}

export interface BrokerLinkStatus {
  readonly state: string;
  readonly broker: string | null;
  readonly ackedRows: number;
  /** The number of frames that the brokers rejected. They are not sent again. */
  readonly rejectedFrames: number;
  /** The broker's clock minus this host's clock. */
  readonly clockSkewMs: Millis | null;
}

export interface BrokerLink {
  readonly status: BrokerLinkStatus;
  /** Call this when there are new rows to send. */
  recorded(): void;
  /** Ends the session. */
  stop(): void;
}

export function openBrokerLink(ports: BrokerLinkPorts): BrokerLink {
  const { clock } = ports;
  const options = { ...limits.agent, ...ports.options };
  const { connectTimeoutMs, ackTimeoutMs, heartbeatMs } = options;
  const chooser = createBrokerChooser(ports, { baseMs: options.backoffBaseMs, maxMs: options.backoffMaxMs });
  let retryTimer: Timer | null = null;

  // The inbox, and what feeds it.
  const inbox = new Channel<AgentEvent>();
  const connection = new BrokerConnection(ports, chooser, inbox, heartbeatMs);

  // The chart.
  const chart = runMachine<typeof agentMachine, AgentEffect>(agentMachine, {
    id: `agent/${ports.name}`,
    kind: 'agent',
    input: { connectTimeoutMs, ackTimeoutMs, heartbeatMs },
    inbox,
    clock,
    inspector: ports.inspector,
    onEffect: fromTable(effects()),
  });

  // The effects.
  function effects(): EffectTable<AgentEffect, AgentEvent> {
    return {
      connect: () => connection.connect(),
      disconnect: () => connection.disconnect(),
      heartbeat: () => connection.sendHeartbeats(ports.hostsAlive()),
      send: ({ batches }) => connection.sendBatches(batches),
      scheduleRetry: ({ failures }) => scheduleRetry(failures),
    };
  }

  function scheduleRetry(failures: number): void {
    retryTimer?.cancel();
    const delayMs = chooser.nextDelay(failures, connection.ackedRows);
    retryTimer = clock.after(delayMs, () => inbox.next({ type: 'retry.due', at: clock.monotonic() }));
  }

  return {
    get status() {
      return {
        state: outermost(chart.snapshot.value),
        broker: connection.broker(),
        ackedRows: connection.ackedRows,
        rejectedFrames: connection.rejections.frames,
        clockSkewMs: connection.clockSkewMs,
      };
    },
    recorded() {
      inbox.next({ type: connection.hasOutdatedLabels() ? 'moved' : 'recorded', at: clock.monotonic() });
    },
    stop() {
      if (chart.snapshot.status === 'done') return;
      retryTimer?.cancel();
      inbox.next({ type: 'stop', at: clock.monotonic() });
      chart.stop();
    },
  };
}

function outermost(value: string | object): string {
  return typeof value === 'string' ? value : (Object.keys(value)[0] ?? '');
}
