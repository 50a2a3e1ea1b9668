// Runs the steps that the command line names, and those that they need. If nothing has changed, it only compares file times. It needs neither
// packages nor git, so it also works in an unpacked archive.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { root } from './commands.mjs';
import { readOrEmpty, takeLock } from './lock.mjs';
import { findMissing, findWithoutBinary, install, removeOutdated } from './packages.mjs';
import { STEPS } from './steps.mjs';

/** For each step, a file says with which inputs it last ran. */
const STAMPS = join(root, 'node_modules/.cache/vedette');
const INPUTS_OF_ALL = ['package-lock.json', 'scripts/setup'];
/** The largest steps take half a GiB each. */
const HAS_LITTLE_MEMORY = Math.min(totalmem(), process.constrainedMemory() || Infinity) < 3 * 2 ** 30;

const isForced = process.argv.includes('--force');
const named = process.argv.slice(2).filter((word) => word !== '--force');
const underWay = new Set();

/** On a terminal, the last line names the steps that are under way. */
function say(line) {
  const { isTTY, columns } = process.stderr;
  const status = isTTY && underWay.size > 0 ? `  ${[...underWay].join(', ')} …`.slice(0, (columns || 80) - 1) : '';
  process.stderr.write(`${isTTY ? '\r\x1b[2K' : ''}${line === undefined ? '' : `${line}\n`}${status}`);
}

/** If `act` fails, prints why, and ends the process. */
async function timed(what, act) {
  const began = Date.now();
  const seconds = () => `${((Date.now() - began) / 1000).toFixed(1)} s`;
  underWay.add(what);
  say(process.stderr.isTTY ? undefined : `  ${what} …`);
  try {
    await act();
  } catch (error) {
    underWay.clear();
    // npm succeeds even if it cannot download a binary. The next run tries that again.
    for (const name of Object.keys(STEPS)) if (STEPS[name].packages) fs.rmSync(join(STAMPS, name), { force: true });
    say(`✘ ${what} failed after ${seconds()}\n${error.message}`);
    process.exit(1);
  }
  underWay.delete(what);
  say(`✔ ${what} (${seconds()})`);
}

let lastTurn = Promise.resolve();

function inTurn(what, act) {
  if (!HAS_LITTLE_MEMORY) return timed(what, act);
  lastTurn = lastTurn.then(() => timed(what, act));
  return lastTurn;
}

/** A hash of the names, sizes and times of all files below the given paths. */
function fingerprint(paths) {
  const hash = createHash('sha256').update(`${process.platform} ${process.arch}\n`);
  const add = (path) => {
    const stats = fs.statSync(join(root, path), { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of fs.readdirSync(join(root, path)).sort()) add(`${path}/${name}`);
    else hash.update(`${path}:${stats?.size}:${stats?.mtimeMs}\n`);
  };
  paths.forEach(add);
  return hash.digest('hex');
}

function writeStamp(name, text) {
  fs.mkdirSync(STAMPS, { recursive: true });
  fs.writeFileSync(join(STAMPS, name), text);
}

async function providePackages(name, { what, packages }) {
  const node = `${process.version} ${process.platform} ${process.arch}`;
  // A binary may be missing for good, so each version of Node.js tries only once.
  const isNewNode = readOrEmpty(join(STAMPS, name)) !== node;
  const missing = [...findMissing(packages), ...(isNewNode ? findWithoutBinary(packages) : [])];
  if (missing.length > 0) await inTurn(what, () => install(name, missing));
  if (isNewNode) writeStamp(name, node);
}

async function build(name, { what, inputs, outputs, obstacle, act, withoutIt }) {
  const current = fingerprint([...inputs, ...INPUTS_OF_ALL]);
  const isThere = outputs.every((output) => fs.existsSync(join(root, output)));
  if (isThere && readOrEmpty(join(STAMPS, name)) === current && !(isForced && named.includes(name))) return;
  const warning = obstacle?.();
  // Without this step, the program must not use what it built from older sources.
  function goWithout(text) {
    for (const output of outputs) fs.rmSync(join(root, output), { force: true });
    say(text);
  }
  if (warning !== undefined) return goWithout(`!! ${warning}`);
  fs.rmSync(join(STAMPS, name), { force: true });
  const tolerant = () => act().catch(({ message }) => goWithout(`${message}\n!! ${what} failed: ${withoutIt}.`));
  await inTurn(what, withoutIt === undefined ? act : tolerant);
  writeStamp(name, current);
}

const begun = new Map();

async function runStep(name) {
  const step = STEPS[name];
  await runSteps(step.needs ?? []);
  if (step.packages !== undefined) await providePackages(name, step);
  else if (step.act !== undefined) await build(name, step);
}

function runSteps(names) {
  for (const name of names) if (!begun.has(name)) begun.set(name, runStep(name));
  return Promise.all(names.map((name) => begun.get(name)));
}

const unknown = named.find((name) => !Object.hasOwn(STEPS, name));
if (unknown !== undefined) {
  say(`setup: unknown step ${unknown}; the steps are: ${Object.keys(STEPS).join(' ')}`);
  process.exit(2);
}
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));
await takeLock((holder) => say(`  another set-up is running (process ${holder}); waiting for it`));
if (removeOutdated()) say('  some packages do not fit package-lock.json, so they are installed anew');
await runSteps(named.length > 0 ? named : ['all']);
