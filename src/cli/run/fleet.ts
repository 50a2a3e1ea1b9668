import { createFleet } from '../../actors/agent/fleet/fleet.ts';
import { limits } from '../../core/base/limits.ts';
import { parseCount } from '../../core/base/text/units.ts';
import type { Command, Values } from '../common/flags.ts';
import { reporterFlags, runReporter } from './agent/reporter.ts';
import { SUMMARIES } from '../summaries.ts';

export const fleetCommand: Command = {
  name: 'fleet',
  summary: SUMMARIES.fleet,
  flags: {
    ...reporterFlags,
    hosts: { value: 'N', default: '100', help: 'number of hosts' },
  },
  run: runFleet,
};

async function runFleet(values: Values): Promise<number> {
  const hosts = parseCount(values.text('hosts'), 'hosts', 1, limits.fleet.hostsMax);
  return runReporter(`fleet of ${hosts}`, values, (ports) => createFleet({ ...ports, hosts }));
}
