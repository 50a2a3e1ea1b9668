// The flags and the services of the agent that is installed on this host.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Millis } from '../../core/base/ids.ts';
import type { HostService } from '../../core/data/model/host-service.ts';
import { parseFlags, type Values } from '../common/flags.ts';
import { readOwnList } from '../run/agent/own-list.ts';
import { withWatched } from '../run/agent/watch.ts';
import { openService } from './service.ts';

const POLL_MS = 250;
/** The agent gives a server ten seconds to answer. */
const FIRST_LOOK_MS = 15_000;

export const installedAgent = async (): Promise<Values> =>
  withWatched(parseFlags((await openService('agent')).command, [], {}));

const isTried = ({ state, reason, downOnly }: HostService): boolean =>
  state !== 'found' || reason !== undefined || downOnly === true;

/** Resolves to the agent's list once all its services are settled, or when the time is over. Null if it has no list. */
export async function awaitServices(
  agent: Values,
  isSettled: (service: HostService) => boolean = isTried,
  patienceMs: Millis = FIRST_LOOK_MS,
): Promise<HostService[] | null> {
  const deadline = performance.now() + patienceMs;
  for (; ; await sleep(POLL_MS)) {
    const services = readOwnList(agent.text('data'));
    if (services?.every(isSettled) || performance.now() >= deadline) return services;
  }
}
