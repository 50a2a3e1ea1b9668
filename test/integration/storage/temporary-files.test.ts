// level: full
// systems: linux
// DuckDB moves what does not fit into memory to temporary files. They can have gigabytes, and must not outlive their command.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('temporary files');
const data = tempDirectory('data');
const temporary = tempDirectory('temporary');
const left = () => readdirSync(temporary).filter((name) => name.startsWith('vedette-'));
process.env['TMPDIR'] = temporary;
mkdirSync(`${data}/history`);

test('a conversion that is stopped leaves none', () => {
  const broker = `
    import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
    import { createConverter } from './src/actors/transports/host/converter-process.ts';
    const converter = createConverter();
    await converter.convert('raw', 'missing.parquet', 'draft').catch(() => {});
    const children = readFileSync('/proc/self/task/' + process.pid + '/children', 'utf8').trim().split(' ');
    const words = children.flatMap((pid) => readFileSync('/proc/' + pid + '/cmdline', 'utf8').split('\\0'));
    const directory = words.find((word) => word.includes('vedette-conversion-'));
    mkdirSync(directory);
    writeFileSync(directory + '/sort.tmp', 'rows');
    converter.stop();
    process.exit(0);`;
  execFileSync(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', broker]);
  assert.equal(left(), []);
});

test('a large query of vedette sql that is ended with Ctrl-C leaves none', async () => {
  const query = "select repeat('x', 1000) || range from range(1000000000) order by hash(range)";
  const { child, closed } = startVedette('sql', '--data', data, query);
  await until('the query has run out of memory', () => left().length > 0, 60_000);
  child.kill('SIGINT');
  await closed;
  assert.equal([child.signalCode, left()], ['SIGINT', []]);
});

test('Ctrl-C leaves none while another thread keeps creating files', () => {
  const writer = `
    import { writeFileSync } from 'node:fs';
    import { workerData } from 'node:worker_threads';
    for (let count = 0; ; count++) {
      writeFileSync(workerData + '/' + count, '');
      if (count === 500) process.kill(process.pid, 'SIGINT');
    }`;
  const command = `
    import { mkdirSync } from 'node:fs';
    import { Worker } from 'node:worker_threads';
    import { temporaryDirectory } from './src/cli/common/local-history.ts';
    const directory = temporaryDirectory('sql');
    mkdirSync(directory);
    new Worker(new URL('data:text/javascript,' + encodeURIComponent(process.argv[1])), { workerData: directory });`;
  const { signal } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', command, writer]);
  assert.equal([signal, left()], ['SIGINT', []]);
});

test.run();
