// level: slow
// runs: in spare time
// watchdog: 400s
// The scenario files of the last release pass unchanged, or after the changelog's upgrade step (docs/compatibility.md).
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../scenarios/engine/run-files.ts';
import { assertPasses, scenarioFiles } from '../support/scenario-files.ts';
import { tempDirectory } from '../support/temp.ts';
import { HERE, LAST_RELEASE } from './program.ts';

/** The tests of scenarios/ answer for the files that are still there, byte for byte. */
const covered = new Set((await scenarioFiles()).map(({ file }) => readFileSync(file, 'utf8')));

/** The alerts about high use now wait 15 minutes. The changelog says to give such a rule its old time. */
const OLD_WAITS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'alerts/containers.yaml': { 'container-memory-full': '2m' },
  'alerts/host-parts.yaml': { 'conntrack-full': '1m', 'file-handles-full': '1m' },
  'alerts/hosts.yaml': { 'cpu-high': '2m', 'memory-high': '2m' },
  'alerts/mysql.yaml': { 'mysql-connections-full': '2m' },
  'alerts/services.yaml': { 'postgresql-connections-full': '2m', 'redis-connections-full': '2m' },
};

function upgraded(name: string): string {
  const rules = Object.entries(OLD_WAITS[name] ?? {}).map(([rule, wait]) => `  ${rule}: { for: ${wait} }\n`);
  if (rules.length === 0) return join(folder, name);
  const copy = join(tempDirectory('scenario'), 'upgraded.yaml');
  writeFileSync(copy, `${readFileSync(join(folder, name), 'utf8')}\nrules:\n${rules.join('')}`);
  return copy;
}

const folder = join(HERE, LAST_RELEASE, 'scenarios');
const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.yaml'));
test(`${LAST_RELEASE} has its scenario files`, () => assert.ok(names.length >= 40));
for (const name of names.sort()) {
  if (covered.has(readFileSync(join(folder, name), 'utf8'))) continue;
  test(`${name} of ${LAST_RELEASE} passes`, async () => assertPasses(await loadScenario(upgraded(name))));
}

test.run();
