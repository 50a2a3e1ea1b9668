// Stands in for a Docker with one container. It fails just after the recorded agent has started.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { tempDirectory } from '../../support/temp.ts';
import type { Server } from '../program.ts';
import { type Broker, DAY, HOUR, MINUTE, NOW, samplesOf } from './stage.ts';

const ID = 'c'.repeat(64);
const STARTED = new Date(NOW - DAY).toISOString();
const CONTAINER = {
  Id: ID,
  Name: '/shop',
  Created: STARTED,
  Config: { Image: 'shop:1' },
  State: { Status: 'exited', ExitCode: 3, StartedAt: STARTED, FinishedAt: new Date(NOW - 19 * MINUTE).toISOString() },
};

/** Returns the variables with which an agent asks it, and sees nothing else of this machine. */
export async function startEngine(): Promise<Record<string, string>> {
  const socket = join(tempDirectory('engine'), 'docker.sock');
  const engine = createServer(({ url = '' }, response) => {
    if (url.startsWith('/events')) return response.flushHeaders();
    const list = [{ Id: ID, State: 'exited', Status: 'Exited (3)' }];
    return response.end(JSON.stringify(url.startsWith('/containers/json') ? list : CONTAINER));
  });
  await once(engine.listen(socket).unref(), 'listening');
  return { DOCKER_HOST: `unix://${socket}`, VEDETTE_CONTAINERS: 'on', FIXTURE_PROC: '1' };
}

/** Returns the problems of containers that an agent reports. An old failure is one only if the agent remembers it. */
export async function containerProblems(agent: Server, broker: Broker): Promise<string[]> {
  const read = async () => {
    const samples = await samplesOf(broker, 'queued', `metrics=container.problem&start=${NOW}&end=${NOW + HOUR}`);
    return Object.keys(samples).filter((name) => samples[name]?.endsWith(' 1'));
  };
  await agent.until('it reports a problem', async () => (await read()).length > 0);
  return (await read()).map((name) => name.match(/"container\.(?:name|problem)","\w+"/g)?.join() ?? name);
}
