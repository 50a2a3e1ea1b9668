// The interface between a scenario and the cluster in which it runs. There are two stages: the simulated world, and real processes.
import type { ClusterStatus } from '../../../src/actors/base/api/admin-service.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { FetchJson } from '../../../src/actors/dashboard/cluster-routes.ts';
import type { DiskFault } from '../../../src/actors/base/faults/disk-faults.ts';
import type { ActiveFault, LinksFault } from '../../../src/actors/base/faults/link-faults.ts';
import type { RowStore } from '../../../src/actors/storage/redis/row-store.ts';
import type { Observable } from 'rxjs';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { ClockView } from '../../../src/streams/time/clock-view.ts';
import type { StepOf } from '../format/steps.ts';

export interface StageBroker {
  readonly id: string;
  readonly grpc: string;
  readonly http: string;
}

/** A caller of brokers, such as an agent, with its own clock. */
export interface Caller {
  readonly name: string;
  readonly clock: ClockView;
}

/** A statechart has changed its state. */
export interface MachineChange {
  /** By the stage's monotonic clock. */
  readonly at: Millis;
  /** The id of the statechart. If it ends with `/*`, the change applies to all statecharts of that process. */
  readonly id: string;
  /** The innermost active states, as dotted paths separated by commas; null if the statechart is gone. */
  readonly state: string | null;
  /**
   * The term, if a member of a Raft group has become its leader. With real processes it is missing if the member stepped down before the
   * next poll.
   */
  readonly term?: number;
}

/** The faults that keep a broker's process from running. */
export type ProcessFault = 'crash' | 'power-off' | 'stop' | 'pause' | 'wipe' | 'corrupt';

/** A fault whose targets are known. */
export type ResolvedFault =
  | { readonly type: ProcessFault; readonly brokers: readonly string[] }
  /** Copies the disk. Healing puts the copy back; the broker must be down then. */
  | { readonly type: 'copy'; readonly broker: string }
  | ({ readonly type: 'links' } & LinksFault)
  | { readonly type: 'disk'; readonly brokers: readonly string[]; readonly fault: DiskFault }
  | {
      readonly type: 'clock';
      readonly brokers: readonly string[];
      readonly skewMs: Millis;
      readonly jumpMs: Millis;
      readonly drift: number;
    }
  | { readonly type: 'memory'; readonly brokers: readonly string[]; readonly bytes: number }
  | { readonly type: 'suspend'; readonly byMs: Millis }
  | { readonly type: 'redis'; readonly kind: StepOf<'redis'>['kind'] }
  | { readonly type: 'dashboard'; readonly how: 'crash' | 'pause' };

/** A fault that has begun. `heal` ends it. */
export interface Effect {
  /** The number of operations that the fault has affected. */
  touched(): number;
  /** The kind of these operations, if it is not the usual one of the step. */
  readonly operation?: string;
  heal(): void | Promise<void>;
}

export const NO_EFFECT: Effect = { touched: () => 0, heal() {} };

export const together = (effects: readonly Effect[]): Effect => ({
  ...(effects.length === 1 ? effects[0] : {}),
  touched: () => effects.reduce((sum, effect) => sum + effect.touched(), 0),
  heal: async () => void (await Promise.all(effects.map(async (effect) => effect.heal()))),
});

export const effectOf = (injected: readonly ActiveFault[]): Effect =>
  together(injected.map((fault) => ({ touched: () => fault.touched, heal: () => fault.lift() })));

/** A connection to the dashboard, like that of a browser. */
export interface Viewer {
  readonly messages: Observable<string>;
  send(message: string): void;
  /** Pauses or continues reading. */
  read(isReading: boolean): void;
  close(): void;
}

/** A receiver takes a message, refuses it, or is down. */
export type WebhookStatus = 200 | 400 | 503;

export interface Stage {
  readonly mode: 'sim' | 'live';
  readonly clock: Clock;
  /** The members of the cluster, running or not. */
  readonly brokers: readonly StageBroker[];
  readonly changes: Observable<MachineChange>;
  /** Starts the simulated cluster. Real processes are already running; for them, this begins to follow their statecharts. */
  start(): Promise<void>;
  clientsOf(caller: Caller): (address: string) => MonitorClient;
  /** Breaks the connections of a caller. */
  disconnect(caller: string): void;
  readonly fetchJson: FetchJson;
  /** Connects to the dashboard. `messages` ends with an error when the connection breaks. */
  openViewer(): Viewer;
  /** Opens an address for webhooks. @param take is called with the body of each, and returns the status of the answer. */
  openWebhook(take: (body: string) => WebhookStatus): Promise<{ readonly url: string; close(): void }>;
  applyFault(resolved: ResolvedFault): Effect | Promise<Effect>;
  /** Starts a new broker, which joins the cluster. */
  addBroker(id: string): Promise<void>;
  /** The Redis that rows are also written to. */
  readonly redis: Pick<RowStore, 'range'> | null;
  /** Warnings of all simulated processes. Empty with real ones. */
  readonly warnings: readonly string[];
}

/** The status of the cluster, from the first broker that answers. @throws Error if none does. */
export async function askStatus({ brokers, fetchJson }: Pick<Stage, 'brokers' | 'fetchJson'>): Promise<ClusterStatus> {
  for (const { http } of brokers) {
    try {
      const { status, body } = await fetchJson(http, '/api/v1/cluster/status');
      if (status === 200) return body as ClusterStatus;
    } catch {
      // The next one may answer.
    }
  }
  throw new Error('no broker answers');
}
