// Lets the agent of a release learn what is usual on a host (stored/watched-host.ts), and saves its files for agent.test.ts. Needs GNU tar.
//
//   node --import tsx test/compatibility/record-agent.ts CHECKOUT
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirectory } from '../support/temp.ts';
import { HERE, releaseIn } from './program.ts';
import { importFrom } from './stored/firing-hosts.ts';
import { awaitAllRead, SERVICES } from './stored/learnt.ts';
import { pack, unpack } from './stored/stage.ts';
import { createHost, LEARNT_MS, type Situation, startAgent, USUAL_DAY } from './stored/watched-host.ts';

const { checkout, folder } = releaseIn(process.argv[2]);
const paths = readFileSync(join(HERE, 'stored/agent-parts.ts'), 'utf8').match(/src\/.*\.ts/g) ?? [];
const modules = await Promise.all(paths.map((path) => importFrom(checkout, path)));
const parts = Object.assign({}, ...modules) as typeof import('./stored/agent-parts.ts');

const data = tempDirectory('learnt');
const host = createHost();
const agent = startAgent(parts, data, LEARNT_MS, USUAL_DAY, host);
await agent.pass(300);
// A deploy logs failures for half a minute.
await agent.pass(30, {
  ...USUAL_DAY,
  lines: { ...USUAL_DAY.lines, 'deploy.service': 'connection refused by the database' },
});
await agent.pass(300, USUAL_DAY);

const troubleWith = (restarts: number): Situation => ({
  ...USUAL_DAY,
  sites: { ...USUAL_DAY.sites, blog: ['200 80', '200 80', '502 80'], wiki: ['200 1500'] },
  lines: { ...USUAL_DAY.lines, 'shop.service': 'write failed: no space left on device' },
  errors: { ...USUAL_DAY.errors, 'noisy.service': 400 },
  units: {
    'db.service': { ActiveState: 'failed', Result: 'exit-code', RequiredBy: 'web.service' },
    'web.service': { ActiveState: 'inactive', UnitFileState: 'enabled' },
    'report.service': { ActiveState: 'failed', Result: 'exit-code', Type: 'oneshot' },
    'loop.service': { ActiveState: 'activating', SubState: 'auto-restart', Result: 'exit-code', NRestarts: restarts },
  },
  script: 2,
  image: 'shop:2',
});
for (let restarts = 0; restarts < 20; restarts++) await agent.pass(10, troubleWith(restarts));
process.stdout.write(`${(await agent.pass(0)).join('\n')}\n`);
agent.stop();

const remembered = parts.rememberedIn(join(data, 'services'));
for (const service of SERVICES) remembered.add({ ...service, isFormer: false });
for (const service of SERVICES) if (service.isFormer) remembered.remove(service);

// The names of the files must be those that the release itself uses.
await awaitAllRead(checkout, unpack(pack(data, join(folder, 'learnt.tar.gz'))));
