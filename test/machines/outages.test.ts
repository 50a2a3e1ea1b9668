// level: slow
// watchdog: 1200s
// runs: alone
// needs: mmdebstrap systemd-nspawn dockerd busybox ip curl
// Runs one group of `vedette bench outages`. The seconds depend on the machine, so they are not judged.
// The cases fill the processors. A broker that stalls rightly stops waiting for related alerts, and an agent that stalls gets no answers
// in time. So they get priority here.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Announcement } from '../../bench/outages/judge.ts';
import type { Outcome } from '../../bench/outages/run.ts';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';

const test = suite('outages');
/** The outages that may go untold, each with the reason. Every other one must be told. */
const MAY_BE_MISSED: Readonly<Record<string, string>> = {};

const vedette = fileURLToPath(new URL('bin/vedette.mjs', packageRoot));

/** A run with a case that lacks its proof fails, but still prints its result. */
const outcome = await new Promise<Outcome>((resolve, reject) => {
  const words = [vedette, 'bench', 'outages', '--group=servers', '--priority', '--json'];
  execFile(process.execPath, words, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout) =>
    stdout === '' ? reject(error) : resolve(JSON.parse(stdout) as Outcome),
  );
});

for (const { name, messages } of outcome.outages) {
  const seconds = messages[0]?.seconds ?? Infinity;
  if (seconds > 150) console.log(`# ${name}: ${seconds === Infinity ? 'not told' : `told after ${seconds} s`}`);
}

const gistOf = ({ seconds, alerts }: Announcement): string =>
  `${alerts.map(({ rule, occasion }) => `${rule}${occasion ? ` (${occasion})` : ''}`).join()} after ${seconds} s`;

test('every outage and every harmless event has really happened', () => {
  assert.equal(outcome.errors, []);
  assert.ok(outcome.outages.length >= 40 && outcome.harmless.length >= 18);
});

test('every outage is told, except those that may be missed', () => {
  const missed = outcome.outages
    .filter(({ name, messages }) => messages.length === 0 && !(name in MAY_BE_MISSED))
    .map(({ name }) => name);
  const ofMachine = [...new Set(outcome.aboutMachine.map(({ rule }) => rule))];
  assert.equal(missed, [], `not told: ${missed.join(', ')}; about the machine: ${ofMachine.join(', ')}`);
});

test('there is no false alarm', () => {
  assert.equal(outcome.falseAlarms, []);
});

test('no outage has a second message', () => {
  const repeated = outcome.outages
    .filter(({ messages }) => messages.length > 1)
    .map(({ name, messages }) => `${name}: ${messages.map(gistOf).join('; ')}`);
  assert.equal(repeated, []);
});

test('no message gives a wrong cause', () => {
  assert.equal(
    outcome.outages.flatMap(({ name, wrongCauses }) => wrongCauses.map((text) => `${name}: ${text}`)),
    [],
  );
});

test.run();
