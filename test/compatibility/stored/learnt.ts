// The services in `learnt.tar.gz`, and a whole agent that runs on that directory. record-agent.ts and agent.test.ts share both.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { RememberedService } from '../../../src/actors/agent/watch/services/plan.ts';
import { tempDirectory } from '../../support/temp.ts';
import { start } from '../program.ts';
import { startEngine } from './containers.ts';
import { at } from './stage.ts';
import { UPGRADED_MS } from './watched-host.ts';

/** One of each kind of file, sorted by name. */
export const SERVICES: readonly RememberedService[] = [
  { name: 'memcached', port: 11211, home: '', owner: '', way: 'version', health: 'down', isProbed: true },
  { name: 'mysql', port: 3306, home: '/srv/mysql', owner: '105', runsIn: { unit: 'mysql.service' }, isFormer: true },
  {
    name: 'redis',
    port: 6380,
    home: '/srv/redis',
    owner: '106',
    runsIn: { container: 'cache' },
    worked: ['a password = größe'],
    troubles: ['redis_rdb_last_bgsave_status{a="b"}'],
    health: 'up',
  },
];

/** Starts a whole agent on the directory, and waits until it has read each file there. It sees nothing of this machine's network or logs. */
export async function awaitAllRead(checkout: string, data: string): Promise<void> {
  const files = readdirSync(data).filter((name) => name !== 'services');
  const empty = tempDirectory('scripts');
  const scripts = join(empty, 'scripts.yaml');
  writeFileSync(scripts, 'raid: { command: [/bin/true] }\n');
  const env = { ...(await startEngine()), VEDETTE_ANNOTATE: 'on', FIXTURE_READS: data, PATH: empty };
  const watching = ['--count-logs', '--connections', '--certificates', '--journal', '--run-checks'];
  const flags = ['--scripts', scripts, '--services', 'off', '--programs', 'off'];
  const nobody = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const program = at(checkout, UPGRADED_MS, env);
  const agent = start(program, 'agent', '--data', data, '--brokers', nobody, ...watching, ...flags);
  try {
    for (const name of files) await agent.until(`it reads ${name}`, (output) => output.includes(`reads /${name}\n`));
  } finally {
    await agent.stop();
  }
}
