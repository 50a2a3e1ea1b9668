// Keeps the reports of dashboards and backups, and finds out whether all brokers were down. It also knows what a restore has left.

import type { ControlState } from '../../../core/features/control/control-state.ts';
import { notFound } from '../../../core/base/errors.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  afterReport,
  type BackupReport,
  type DashboardReport,
  type Outage,
  outageKind,
  type RunningDashboard,
  runningDashboardKind,
  type ScheduledBackup,
  scheduledBackupKind,
} from '../../../core/features/upkeep/reports.ts';
import type { Loss } from '../../../core/features/upkeep/recovery.ts';
import {
  type Completeness,
  type DocumentPorts,
  type DocumentStore,
  openStore,
} from '../../cluster/control/document-store.ts';
import { type HoldingsPorts, keepHoldings } from './holdings.ts';
import { endLosses } from './loss-ends.ts';
import { holdMessages, type MessageHoldPorts } from './message-hold.ts';
import { type OutagePorts, watchOutages } from './outage-watch.ts';

export interface UpkeepState {
  dashboards(): ReadonlyMap<string, RunningDashboard>;
  /** Those of the brokers that are members. */
  backups(): ReadonlyMap<string, ScheduledBackup>;
  lastOutage(): Outage | undefined;
  /** True while a restored cluster may be a trial, and must write to no other system (message-hold.ts). */
  isHeld(): boolean;
}

/** Promises reject only with a VedetteError. */
export interface Upkeep extends UpkeepState {
  completeness(): Promise<Completeness>;
  reportDashboard(name: string, report: DashboardReport): Promise<void>;
  /** Those that still run come back with their next report. */
  forgetDashboards(): Promise<void>;
  reportBackup(broker: string, report: BackupReport): Promise<void>;
  forgetBackup(broker: string): Promise<void>;
  losses(): readonly Loss[];
  /** Resolves to false if there was no hold. */
  endHold(): Promise<boolean>;
  stop(): void;
}

export interface UpkeepPorts
  extends DocumentPorts,
    HoldingsPorts,
    MessageHoldPorts,
    Pick<OutagePorts, 'self' | 'isLeading' | 'hasLeader' | 'hostSleeps'> {
  readonly state: Pick<ControlState, 'documents' | 'features' | 'brokers' | 'events' | 'cluster'>;
  /** The last time at which this broker is known to have run, before this process. */
  readonly ranUntilMs: Millis | undefined;
}

const LAST = 'last';

async function removeIfThere(store: DocumentStore<unknown>, name: string): Promise<void> {
  if (store.versionOf(name) !== 0) await store.remove(name);
}

export function createUpkeep(ports: UpkeepPorts): Upkeep {
  const { state, clock, caughtUp } = ports;
  const dashboards = openStore(runningDashboardKind, ports);
  const backups = openStore(scheduledBackupKind, ports);
  const outages = openStore(outageKind, ports);
  const lastOutage = () => outages.all().get(LAST);
  const isMember = (broker: string) => state.brokers.has(broker as BrokerId);
  const watch = watchOutages({
    ...ports,
    events: () => state.events.all,
    lastOutage,
    record: (outage) => outages.write(LAST, outage),
  });
  const holdings = keepHoldings(ports);
  const ends = endLosses(ports, holdings.named);
  const hold = holdMessages(ports);
  return {
    losses: holdings.losses,
    isHeld: hold.isHeld,
    endHold: hold.release,
    dashboards: dashboards.all,
    backups: () => new Map([...backups.all()].filter(([broker]) => isMember(broker))),
    lastOutage,
    completeness: dashboards.completeness,
    async reportDashboard(name, report) {
      await dashboards.write(name, { ...report, seenMs: clock.now() });
      for (const [other, { seenMs }] of dashboards.all())
        if (clock.now() - seenMs > limits.upkeep.forgetMs) await removeIfThere(dashboards, other);
    },
    async forgetDashboards() {
      await caughtUp();
      for (const name of dashboards.all().keys()) await removeIfThere(dashboards, name);
    },
    async reportBackup(broker, report) {
      await caughtUp();
      if (!isMember(broker)) throw notFound('id', `no broker ${JSON.stringify(broker)} in this cluster`);
      await backups.write(broker, afterReport(backups.all().get(broker), report, clock.now()));
    },
    async forgetBackup(broker) {
      await caughtUp();
      await removeIfThere(backups, broker);
    },
    stop() {
      for (const part of [watch, holdings, ends, hold]) part.stop();
    },
  };
}
