// Many synthetic hosts in one process. For the cluster they are like real hosts behind a forwarder: they report every second, change to another
// broker if theirs fails, and send the rows that had to wait.
//
// A second connection sends rows for the minutes before the start, so that charts are not empty at first. It is separate, so that it does not delay
// live rows.
import type { AgentId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { type BrokerLinkStatus, openBrokerLink, type ReporterPorts } from '../link/broker-link.ts';
import { addPrograms, addReadings } from '../host-readings.ts';
import { createSampleBuilder, type SampleBuilder } from '../sample-builder.ts';
import { createPastSamples } from './past-samples.ts';
import { createRoster, type Role, type SyntheticHost } from './roster.ts';
import { createHostModel, type HostModel } from './synthetic-host.ts';
import { createProgramModel } from './synthetic-programs.ts';
import { createWaitingSamples } from './waiting-samples.ts';

export interface FleetPorts extends ReporterPorts {
  readonly hosts: number;
}

export interface Fleet {
  readonly status: BrokerLinkStatus;
  stop(): void;
}

const SECOND: Millis = 1_000;
const PAST_ACK_MS: Millis = 20_000;

export function createFleet(ports: FleetPorts): Fleet {
  const { agentId, version, clock } = ports;
  /** Hosts with the same role (roster.ts) have the same series, so they share a builder and a schema. */
  const builders = new Map<Role, SampleBuilder>();
  const members = createRoster(ports.hosts).map((host) => {
    const builder = builders.get(host.role) ?? createSampleBuilder(Number.POSITIVE_INFINITY, () => {});
    builders.set(host.role, builder);
    return createMember(host, createHostModel(host), builder);
  });
  const start = Math.floor(clock.now() / SECOND);
  const rows = createWaitingSamples(members, start);
  let timer: Timer | null = null;

  const link = openBrokerLink({
    ...ports,
    name: 'fleet',
    hello: { agentId, version },
    hostsAlive: () => {
      const now = Math.floor(clock.now() / SECOND);
      return members.flatMap(({ host, isUp }) => (isUp(now) ? [host.id] : []));
    },
    rows,
  });

  const pastSeconds = Math.min(limits.fleet.pastSeconds, Math.ceil(limits.fleet.pastRows / members.length));
  const pastLink = openBrokerLink({
    ...ports,
    say: () => {},
    name: 'fleet-past',
    // On a busy host, storing five minutes of all hosts takes a while. Sending them again would only delay it.
    options: { ackTimeoutMs: PAST_ACK_MS },
    hello: { agentId: `${agentId}-past` as AgentId, version },
    hostsAlive: () => [],
    rows: createPastSamples(members, start - pastSeconds, start, () => clock.defer(pastLink.stop)),
  });

  function sampleFrom(lastSecond: number): void {
    const now = clock.now();
    const second = Math.max(lastSecond + 1, Math.floor(now / SECOND) + 1);
    timer = clock.after(second * SECOND - now, () => {
      rows.add(second);
      link.recorded();
      sampleFrom(second);
    });
  }
  sampleFrom(0);

  return {
    get status() {
      return link.status;
    },
    stop() {
      timer?.cancel();
      link.stop();
      pastLink.stop();
    },
  };
}

function createMember(host: SyntheticHost, model: HostModel, builder: SampleBuilder) {
  const programsOf = createProgramModel(host);
  return {
    host,
    isUp: model.isUp,
    sampleAt(second: number) {
      if (!model.isUp(second)) return null;
      const [readings, before] = [model.readings(second), model.isUp(second - 1) ? model.cpu(second - 1) : null];
      addReadings(builder, readings, before);
      addPrograms(builder, programsOf(readings, before, model.burstCores(second)));
      return builder.finish(second * SECOND);
    },
  };
}
