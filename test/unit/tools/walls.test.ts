// level: slow
// scripts/walls.mjs finds and names each violation of the laws in docs/architecture.md.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('walls');

/** Runs the script on a repository that has only these files. */
function check(files: Readonly<Record<string, string>>) {
  const root = tempDirectory('walls');
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), `${text}\n`);
  }
  const { status, stderr } = spawnSync(process.execPath, ['scripts/walls.mjs', root], { encoding: 'utf8' });
  return { status, said: stderr.trimEnd().split('\n') };
}

const violations: [what: string, file: string, text: string, law: RegExp][] = [
  ['a machine reads a file', 'src/machines/m.ts', "import { readFileSync } from 'node:fs';", /law 1/],
  ['a machine uses rxjs', 'src/machines/m.ts', "import { Subject } from 'rxjs';", /law 1/],
  ['core uses gRPC', 'src/core/base/c.ts', "import { Client } from '@grpc/grpc-js';", /law 1/],
  ['a machine invokes', 'src/machines/m.ts', "const x = { invoke: 'y' };", /law 1/],
  ['a machine sends to an actor', 'src/machines/m.ts', "const x = sendTo('y', {});", /law 1/],
  ['core imports a machine', 'src/core/base/c.ts', "import { m } from '../../machines/m.ts';", /law 6/],
  ['a machine imports streams', 'src/machines/m.ts', "import { c } from '../streams/clock.ts';", /law 6/],
  ['an actor imports the command line', 'src/actors/agent/a.ts', "import { c } from '../../cli/main.ts';", /law 6/],
  ['the pages import the program', 'web/src/p.ts', "import { c } from '../../src/core/base/ids.ts';", /law 6/],
  ['the pages import other types', 'web/src/p.ts', "import type { C } from '../../src/core/base/ids.ts';", /law 6/],
  [
    'the pages load the table',
    'web/src/p.ts',
    "import { type Json } from '../../src/actors/base/api/table/json.ts';",
    /law 6/,
  ],
  ['a link forgets the base path', 'web/src/p.tsx', 'const a = <a href={hostPath(id)} />;', /base path/],
  ['a page reads the whole path', 'web/src/p.ts', 'const here = location.pathname;', /base path/],
  ['a page makes its own request', 'web/src/p.ts', "void fetch('/api/v1/hosts');", /base path/],
  ['a page polls by itself', 'web/src/p.ts', 'setInterval(load, 5_000);', /createAnswer/],
  ['a page has its own loader', 'web/src/p.ts', 'const [list] = createResource(load);', /createAnswer/],
  ['the pages import the client for Node.js', 'web/src/p.ts', "import { c } from '../../src/client/node.ts';", /law 6/],
  ['the client imports the server', 'src/client/c.ts', "import { r } from '../actors/api/route.ts';", /law 6/],
  ['the client needs Node.js', 'src/client/c.ts', "import { request } from 'node:http';", /law 6/],
  ['the pages load zod', 'web/src/p.ts', "import { z } from 'zod';", /law 6/],
  ['core parses a URL of any length', 'src/core/base/c.ts', 'const url = new URL(text);', /law 7/],
  ['an actor does', 'src/actors/agent/a.ts', 'const isRight = URL.canParse(text);', /law 7/],
  ['an actor starts a timer', 'src/actors/agent/a.ts', 'setTimeout(() => {}, 1);', /law 9/],
  ['an actor asks for the date', 'src/actors/agent/a.ts', 'const now = Date.now();', /law 9/],
  ['a machine makes a date', 'src/machines/m.ts', 'const now = new Date();', /law 9/],
  ['streams draw by themselves', 'src/streams/s.ts', 'const x = Math.random();', /law 9/],
  ['the simulator measures', 'scenarios/engine/sim/s.ts', 'const t = performance.now();', /law 9/],
  ['rxjs owns time', 'src/actors/agent/a.ts', "import { map, debounceTime } from 'rxjs';", /law 9/],
  ['rxjs catches for all', 'src/actors/agent/a.ts', "import { map, share } from 'rxjs';", /into a Channel/],
  ['a file is replaced by hand', 'src/cli/c.ts', 'writeFileSync(`${path}.new`, text);', /replaceNodeFile/],
  ['a pattern is escaped by hand', 'web/src/p.ts', String.raw`text.replace(/[.*^$|]/g, '\\$&');`, /escapeRegExp/],
  ['a label is quoted by hand', 'src/cli/c.ts', String.raw`text.replaceAll('\n', '\\n');`, /quoteLabel/],
  ['a glob is matched by hand', 'src/cli/c.ts', "new RegExp(glob.replaceAll('*', '.*'));", /compileGlob/],
  ['all of rxjs', 'src/actors/agent/a.ts', "import * as rx from 'rxjs';", /law 9/],
  ['timers by another door', 'src/streams/s.ts', "import { scheduler } from 'node:timers/promises';", /law 9/],
  ['the tick of the process', 'src/actors/agent/a.ts', 'process.nextTick(() => {});', /law 9/],
  ['chance from the system', 'src/actors/agent/a.ts', 'const id = crypto.randomUUID();', /law 9/],
  ['a deadline of its own', 'src/actors/agent/a.ts', 'const signal = AbortSignal.timeout(5);', /law 9/],
  ['core asks for the date', 'src/core/base/c.ts', 'const text = Date();', /law 9/],
  ['core reads the environment', 'src/core/base/c.ts', "const x = process.env['X'];", /law 1/],
  ['a machine writes', 'src/machines/m.ts', "console.log('x');", /law 1/],
  ['a machine waits', 'src/machines/m.ts', 'const x = async () => {};', /law 1/],
  [
    'protobufjs in core',
    'src/core/data/cluster/placement.ts',
    "import protobuf from 'protobufjs/minimal.js';",
    /law 1/,
  ],
  [
    'generated messages past their door',
    'src/actors/agent/a.ts',
    "import { vedette } from '../../../gen/proto.js';",
    /law 6/,
  ],
  ['the program imports the pages', 'src/cli/c.ts', "import { p } from '../../web/src/p.ts';", /law 6/],
  ['the program imports tests', 'src/cli/c.ts', "import { p } from '../../test/support/until.ts';", /law 6/],
  ['streams import an actor', 'src/streams/s.ts', "export * from '../actors/a.ts';", /law 6/],
  ['core imports late', 'src/core/base/c.ts', "const x = import('../../machines/m.ts');", /law 6/],
  ['gRPC outside of transports', 'src/actors/agent/a.ts', "import { Client } from '@grpc/grpc-js';", /law 4/],
  [
    'the simulator makes a real server',
    'scenarios/engine/world/w.ts',
    "import { startHttpServer } from '../../../src/actors/transports/http-server.ts';",
    /law 4/,
  ],
  ['a folder imports a higher one', 'src/actors/cluster/raft/r.ts', "import { s } from '../shard/shard.ts';", /law 6/],
  ['… even for a type', 'src/actors/cluster/shard/w.ts', "import type { B } from '../../broker/broker.ts';", /law 6/],
  ['a folder has no place in the order', 'src/actors/new/n.ts', 'export const n = 1;', /add it to scripts\/folders/],
  ['the agent imports the cluster', 'src/actors/agent/a.ts', "import { s } from '../cluster/shard/s.ts';", /above it/],
  ['core imports a higher group', 'src/core/data/d.ts', "import { r } from '../alerts/rule.ts';", /above it/],
  ['a file of core is in no group', 'src/core/c.ts', 'export const n = 1;', /no place in the order/],
  [
    'a query reads past the reader',
    'src/actors/query/promql/p.ts',
    "import { h } from '../../storage/history/h.ts';",
    /must read through/,
  ],
];

test('each violation is reported with its place and its rule', () => {
  const numbered = violations.map(([what, file, text, law], at) => {
    const name = file.replace(/\w+\.ts$/, `offence-${at}.ts`);
    return { what, name, text, law };
  });
  const { status, said } = check(Object.fromEntries(numbered.map(({ name, text }) => [name, text])));
  assert.is(status, 1);
  for (const { what, name, law } of numbered) {
    const lines = said.filter((line) => line.startsWith(`${name}:1 `));
    assert.is(lines.length, 1, `${what}: ${lines.join()}`);
    assert.match(lines[0] ?? '', law, what);
  }
});

test('a file that the pages share imports only such files', () => {
  const { said } = check({ 'src/core/features/checks/guess.ts': "import { limits } from '../limits.ts';" });
  assert.match(said.join(), /guess.ts:1 .*shared-with-pages/);
});

test('a crowded folder is refused', () => {
  const filesIn = (folder: string, length: number) =>
    Object.fromEntries(Array.from({ length }, (_, at) => [`${folder}/f${at}.ts`, '']));
  const { said } = check({ ...filesIn('src/streams', 32), ...filesIn('src/cli', 23), ...filesIn('web/src/a', 33) });
  assert.equal(said, [
    'src/cli  has 23 entries, and may have 22: group them by subject',
    'web/src/a  has 33 entries, and may have 32: group them by subject',
    'imports: 2 problems',
  ]);
});

test('adapters, comments, and dates from a given time are allowed', () => {
  const { status, said } = check({
    'src/streams/time/real-clock.ts': 'setTimeout(() => {}, 1);',
    'src/actors/transports/x.ts': 'const now = Date.now();',
    'src/actors/agent/a.ts': '// setTimeout(is only a word) here\nconst when = new Date(5);',
    'src/machines/m.ts': "import { setup } from 'xstate';\nimport { a } from '../core/ids.ts';",
    'web/src/q.ts': "import { nameFor } from '../../src/core/features/checks/guess.ts';",
    'web/src/p.ts': "import type { Json } from '../../src/actors/base/api/table/json.ts';",
    'src/cli/c.ts': 'setInterval(() => {}, 1);',
    'src/core/data/proto/proto.ts': "export { vedette } from '../../../../gen/proto.js';",
    'src/core/base/c.ts': "const metric = 'system.process.count';",
    'src/actors/base/stores/redis.ts': "import Redis from 'ioredis';",
    'src/actors/cluster/shard/s.ts': "import { r } from '../raft/raft-group.ts';",
    'scenarios/engine/world/r.ts': "import type { HttpServer } from '../../../src/actors/transports/http-server.ts';",
    'scenarios/engine/live/l.ts': "import { startHttpServer } from '../../../src/actors/transports/http-server.ts';",
  });
  assert.is(status, 0, said.join());
});

test('the linter refuses import cycles, floating promises and unsafe types', () => {
  const directory = tempDirectory('lint');
  const files: Readonly<Record<string, string>> = {
    'one.ts': "import { two } from './two.ts';\nexport const one = (): number => two();\n",
    'two.ts': "import { one } from './one.ts';\nexport const two = (): number => one();\n",
    'dropped.ts': 'export function dropped(): void {\n  Promise.reject(new Error());\n}\n',
    'hole.ts': 'export const hole = (x: any): string => x!.y;\n',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const oxlint = join('node_modules', 'oxlint', 'bin', 'oxlint');
  const args = [oxlint, '--type-aware', '-c', '.oxlintrc.json', directory];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.is(status, 1, stdout);
  for (const rule of ['no-cycle', 'no-floating-promises', 'no-explicit-any', 'no-non-null-assertion'])
    assert.match(stdout, rule);
});

test('this project has no violations', () => {
  const { status, stderr } = spawnSync(process.execPath, ['scripts/walls.mjs'], { encoding: 'utf8' });
  assert.is(status, 0, stderr);
});

test.run();
