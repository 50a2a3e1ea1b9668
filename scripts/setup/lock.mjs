// Only one set-up can run at a time. A second one waits for the first. If the first has died, its lock is removed.
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from './commands.mjs';

const lock = join(root, '.setup.lock');

/** Identifies a process by its id and start time, because ids are reused. */
function processName(pid) {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    return `${pid} ${stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]}`;
  } catch {
    return String(pid);
  }
}

function isRunning(name) {
  const pid = Number(name.split(' ')[0]);
  try {
    process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
  return processName(pid) === name;
}

export function readOrEmpty(path) {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** Removes the lock only if `holder` still holds it. If two processes find the same dead holder, only one succeeds. */
function removeStaleLock(holder) {
  const aside = `${lock}.dead.${process.pid}`;
  try {
    fs.renameSync(lock, aside);
    if (fs.readFileSync(aside, 'utf8') !== holder) fs.linkSync(aside, lock);
    fs.unlinkSync(aside);
  } catch {
    // Another process was faster.
  }
}

function tryLock() {
  const mine = `${lock}.${process.pid}`;
  fs.writeFileSync(mine, processName(process.pid));
  try {
    // Creating a link is atomic, so nobody can read an incomplete lock.
    fs.linkSync(mine, lock);
    return true;
  } catch (error) {
    if (error.code === 'EEXIST') return false;
    throw error;
  } finally {
    fs.unlinkSync(mine);
  }
}

/** Holds the lock until this process ends. @param onWait gets the id of the process that has it, once. */
export async function takeLock(onWait) {
  for (let tries = 0; !tryLock(); tries++) {
    const holder = readOrEmpty(lock);
    if (holder !== '' && !isRunning(holder)) removeStaleLock(holder);
    else if (tries === 0) onWait(holder.split(' ')[0]);
    await sleep(100);
  }
  process.on('exit', () => {
    if (readOrEmpty(lock) === processName(process.pid)) fs.rmSync(lock, { force: true });
  });
}
