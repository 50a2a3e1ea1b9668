// systems: linux
// `npm run package` refuses a Node.js that would not run on other hosts, or gets no security fixes, before it builds an archive.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('package');

/** Runs the script after the code in `disguise`. Node.js pretends to be on linux-x64. */
function refusal(disguise: string, ...args: string[]): string {
  const program = `
    const pretend = (name, value) => Object.defineProperty(process, name, { value });
    pretend('platform', 'linux');
    pretend('arch', 'x64');
    pretend('config', { variables: { node_shared_openssl: false } });
    pretend('report', { getReport: () => ({ header: { glibcVersionRuntime: '2.36' } }) });
    ${disguise};
    await import('./scripts/package.mjs');`;
  const command = ['--input-type=module', '--eval', program, '--', ...args];
  const { status, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' });
  assert.is(status, 2, stderr);
  return stderr;
}

const obstacles: [what: string, disguise: string, reason: string][] = [
  [
    'with shared libraries',
    "pretend('config', { variables: { node_shared_openssl: true } })",
    'needs shared libraries',
  ],
  ['for musl', "pretend('report', { getReport: () => ({ header: {} }) })", 'not built for glibc'],
  ['for another processor', "pretend('arch', 'arm64')", 'it is for linux-arm64, not for linux-x64'],
  ['without its licence', "pretend('execPath', '/nowhere/bin/node')", 'LICENSE file is not installed'],
];

for (const [what, disguise, reason] of obstacles)
  test(`a Node.js ${what} is refused, and the message says what to use`, () => {
    const message = refusal(disguise);
    assert.match(message, reason);
    assert.match(message, '--node node-vVERSION-linux-x64.tar.xz');
  });

test('an official release for another processor is refused', () => {
  assert.match(refusal('', '--node', 'node-v24.24.0-linux-arm64.tar.xz'), 'is not for linux-x64');
});

test('a Node.js that gets no more security fixes is refused, wherever it comes from', () => {
  const on = (day: string) => `Date.now = () => Date.parse('${day}')`;
  const release = (version: string) => ['--node', `node-v${version}-linux-x64.tar.xz`];
  const home = tempDirectory('node');
  writeFileSync(join(home, 'LICENSE'), 'Node.js is licensed');
  const own = `pretend('execPath', ${JSON.stringify(join(home, 'bin/node'))});
    pretend('versions', { ...process.versions, node: '20.20.2' })`;
  assert.match(refusal(own), /Node\.js 20\.20\.2 gets no more security fixes.*--node .*--allow-old-node/s);
  assert.match(refusal(on('2027-01-10'), ...release('25.2.0')), 'Node.js 25.2.0 gets no more');
  assert.match(refusal(on('2027-05-01'), ...release('22.22.0')), 'Node.js 22.22.0 gets no more');
  assert.match(refusal(on('2028-05-01'), 'linux-arm64'), /Node\.js 24\.\S+ gets no more/);
  assert.match(refusal('', '--node', 'my-linux-x64.tar.xz'), 'has no version');
});

test('a level that gzip lacks is refused', () => {
  assert.match(refusal('', '--level', 'quick'), '--level must be a number from 1 to 9, not quick');
});

test.run();
