// The states of a host's links, programs, clock and agent.
import { PROGRAM_NAME } from '../../../store/programs.ts';
import { count } from '../../../parts/format.ts';
import type { LastValue } from '../past.ts';
import { groupsOf, type Thing } from './things.ts';

const INTERFACE = 'network.interface.name';
const PORTS = 'system.network.bond.ports';

/** A link that is down may be a port that nobody uses, so only a bond that lacks a port counts as a problem. */
export const linksOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^hw\.network\.up$|\.bond\.ports$/, INTERFACE).map(({ name, value }): Thing => {
    const down = value(PORTS, { 'system.network.bond.port.state': 'down' });
    const up = value(PORTS, { 'system.network.bond.port.state': 'up' }) ?? 0;
    const isUp = value('hw.network.up') !== 0;
    return {
      name,
      state: isUp ? (down ? 'degraded' : 'up') : 'down',
      tone: down ? (isUp ? 'warn' : 'bad') : isUp ? 'ok' : undefined,
      detail: down === undefined ? '' : `${up} of ${count(up + down, 'port')} up`,
      labels: { [INTERFACE]: name },
    };
  });

export const stuckProgramsOf = (values: readonly LastValue[]): Thing[] =>
  values
    .filter(({ metric, value }) => metric === 'process.stuck' && value > 0)
    .map(({ labels }) => ({
      name: labels[PROGRAM_NAME] ?? '',
      state: labels['process.state'] === 'stopped' ? 'stopped by a signal' : 'hangs in the kernel',
      tone: 'warn',
      detail: labels['systemd.unit.name'] ?? labels['container.name'] ?? '',
      labels: { [PROGRAM_NAME]: labels[PROGRAM_NAME] ?? '' },
    }));

const either = (name: string, isGood: boolean, good: string, bad: string): Thing =>
  isGood ? { name, state: good, tone: 'ok' } : { name, state: bad, tone: 'warn' };

export const kernelStatesOf = (values: readonly LastValue[]): Thing[] =>
  values.flatMap(({ metric, labels, value }): Thing | [] => {
    switch (metric) {
      case 'system.clock.synchronized':
        return either('Clock', value > 0, 'synchronized', 'not synchronized');
      case 'log.patterns.ok':
        return either('Patterns of log lines', value > 0, 'counted', 'not all counted');
      case 'container.engine.ok':
        return either(labels['container.runtime'] ?? '', value > 0, 'answers, or is stopped', 'does not answer');
      case 'vedette.agent.series.omitted':
        return value > 0
          ? { name: 'Agent', state: `leaves out ${value} series`, tone: 'warn', detail: 'Its log says why.' }
          : [];
      case 'vedette.agent.dropping':
        return value > 0 ? { name: 'Agent', state: 'drops samples', tone: 'warn', detail: labels['reason'] ?? '' } : [];
      default:
        return [];
    }
  });
