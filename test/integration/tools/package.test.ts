// level: slow
// watchdog: 180s
// The package that `npm pack` makes is complete: the program runs from it.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

const directory = tempDirectory('package');
const home = join(directory, 'node_modules/vedette');

function run(command: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8' });
  assert.is(status, 0, `${command} ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

test.before(() => {
  run('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', directory], '.');
  mkdirSync(home, { recursive: true });
  const [archive = ''] = readdirSync(directory).filter((name) => name.endsWith('.tgz'));
  run('tar', ['-xzf', join(directory, archive), '-C', home, '--strip-components=1'], '.');
  symlinkSync(resolve('node_modules'), join(home, 'node_modules'));
});

test('the packed program loads all its commands', () => {
  assert.match(run(join(home, 'bin/vedette'), ['--help'], directory), /dashboard +serve the web pages/);
});

test('the packed program has the pages, the messages and the scenarios', () => {
  for (const file of ['dist/web/index.html', 'proto/vedette/v1/monitor.proto', 'scenarios/leader-crash.yaml'])
    assert.ok(readdirSync(join(home, file, '..')).includes(file.split('/').at(-1) ?? ''), file);
  const output = run(
    join(home, 'bin/vedette'),
    ['scenario', 'run', join(home, 'scenarios/leader-crash.yaml'), '--dry-run'],
    directory,
  );
  assert.match(output, /leader/);
});

test('the client can be imported, and its types find mistakes', () => {
  const program = `
    import { connect, type Json, samplesOf } from 'vedette/client';
    import type { Duration } from 'vedette/scenarios/scenario.js';
    const vedette = connect('http://127.0.0.1:1');
    export const window: Duration = '5m';
    export const host: Json<'Host'> = await vedette.request('GET /api/v1/hosts/{id}', { params: { id: 'a' } });
    vedette.subscribe().subscribe((update) => samplesOf(update)[0]?.value.toFixed());
    // @ts-expect-error A row has no such field.
    (await vedette.topK({ metric: 'a' })).rows[0]?.name;
    // @ts-expect-error There is no such route.
    await vedette.request('GET /api/v1/nothing');`;
  writeFileSync(join(directory, 'program.mts'), program);
  const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2022'];
  run(process.execPath, [resolve('node_modules/typescript/bin/tsc'), ...flags, 'program.mts'], directory);
  const script = "import { connect } from 'vedette/client'; console.log(typeof connect('http://127.0.0.1:1').topK)";
  assert.is(run(process.execPath, ['--input-type=module', '-e', script], directory), 'function\n');
});

test('the client alone has less than 1 MB, needs only RxJS and ws, and has the same types', () => {
  const project = tempDirectory('client');
  const client = join(project, 'node_modules/vedette-client');
  const [tarball = ''] =
    /\S+\.tgz/.exec(run(process.execPath, ['scripts/package.mjs', 'client', '--out', project], '.')) ?? [];
  mkdirSync(client, { recursive: true });
  run('tar', ['-xzf', tarball, '-C', client, '--strip-components=1'], '.');
  assert.ok(Number.parseInt(run('du', ['-sb', client], '.'), 10) < 1e6);
  for (const name of ['rxjs', 'ws']) symlinkSync(resolve('node_modules', name), join(client, '..', name));
  symlinkSync(home, join(client, '../vedette'));
  const program = `
    import { connect, type Json } from 'vedette-client';
    import type { Json as Whole } from 'vedette/client';
    import type { SchemaName } from './node_modules/vedette/dist/src/actors/base/api/table/json.js';
    declare const different: { [N in SchemaName]: [Json<N>, Whole<N>] extends [Whole<N>, Json<N>] ? never : N }[SchemaName];
    // These have any or unknown in zod's declarations.
    export const moreExact: 'Box' | 'Chart' | 'DrawnChart' | 'NewConfig' = different;
    const vedette = connect('http://127.0.0.1:1');
    vedette.watchPromql('up', { windowMs: 1, stepMs: 1 }).subscribe(({ data }) => data.result[0]?.values);
    vedette.watchTopK({ metric: 'a', fn: String('max') });
    // @ts-expect-error An alert has no such field.
    vedette.watchAlerts().subscribe(({ alerts }) => alerts[0]?.colour);`;
  writeFileSync(join(project, 'program.mts'), program);
  const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2022'];
  run(process.execPath, [resolve('node_modules/typescript/bin/tsc'), ...flags, 'program.mts'], project);
  const script = "import { connect } from 'vedette-client'; console.log(typeof connect('http://127.0.0.1:1').topK)";
  assert.is(run(process.execPath, ['--input-type=module', '-e', script], project), 'function\n');
});

test('a program can import the files that the manual names, and no module of dist by its path', () => {
  const require = createRequire(join(directory, 'program.js'));
  for (const file of ['package.json', 'scenarios/schema.json', 'proto/vedette/v1/monitor.proto'])
    assert.is(require.resolve(`vedette/${file}`), join(home, file));
  assert.throws(() => require.resolve('vedette/dist/src/core/base/limits.js'), /not defined by "exports"/);
});

test.run();
