// The part of `vedette doctor` that checks only this host.
import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { diskSizeSync } from '../../actors/base/stores/disk/disk-size.ts';
import { readPemFile } from '../../actors/base/stores/user-file.ts';
import { expiryText, parseCertificate, renewalAdvice } from '../../actors/transports/certificates.ts';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import { describeError, describeFileError, systemCode } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { fixed } from '../../core/base/text/rounding.ts';
import { sizeText } from '../../core/base/text/units.ts';
import { unitName } from '../install/paths.ts';
import type { Role } from '../install/roles.ts';
import { isActive } from '../install/systemd.ts';
import type { Finding } from './doctor.ts';

const GIBIBYTE = 2 ** 30;
const SYNCS = 20;
/** Every acknowledgement waits for a sync on the leader and on a follower. */
const SLOW_SYNC_MS = 30;
const OPEN_FILES_MIN = 8192;

export function checkService(role: Role): Finding {
  const [about, unit] = ['service', unitName(role)];
  if (!isSystemdRunning()) return { about, state: 'warning', text: `${unit} is installed, but systemd is not running` };
  if (isActive(unit)) return { about, state: 'ok', text: `${unit} is running` };
  return { about, state: 'bad', text: `${unit} is not running`, advice: `"journalctl -u ${unit}" shows why` };
}

export function checkDisk(directory: string): Finding[] {
  const about = 'disk';
  if (!existsSync(directory)) return [{ about, state: 'bad', text: `${directory} does not exist` }];
  const free = diskSizeSync(directory).availableBytes;
  const isEnough = free > GIBIBYTE;
  const space: Finding = {
    about,
    state: isEnough ? 'ok' : 'bad',
    text: `${sizeText(free)} free in ${directory}`,
    ...(isEnough
      ? {}
      : { advice: 'Free some space, or keep less history (--retention). Below 256 MiB, writes are refused' }),
  };
  try {
    const took = syncTime(directory);
    const text = `${fixed(took, 1, [SLOW_SYNC_MS])} ms for a durable write in ${directory}`;
    const advice = 'Use a local SSD: every sample waits for a durable write';
    return [space, took < SLOW_SYNC_MS ? { about, state: 'ok', text } : { about, state: 'warning', text, advice }];
  } catch (error) {
    const text = describeFileError(directory, error);
    const isForbidden = systemCode(error) === 'EACCES';
    if (!isForbidden) return [space, { about, state: 'bad', text }];
    const advice = 'Run this as root, or as the user that vedette runs as';
    return [space, { about, state: 'warning', text, advice }];
  }
}

/** The median time of a durable write, in milliseconds. */
function syncTime(directory: string): number {
  const path = join(directory, `doctor-${process.pid}.tmp`);
  const file = openSync(path, 'wx');
  try {
    const times = Array.from({ length: SYNCS }, () => {
      const began = performance.now();
      writeSync(file, Buffer.alloc(4096));
      fsyncSync(file);
      return performance.now() - began;
    });
    return times.sort((a, b) => a - b)[SYNCS / 2] ?? 0;
  } finally {
    closeSync(file);
    rmSync(path);
  }
}

export function checkTimeSync(): Finding {
  const { stdout, status } = spawnSync('timedatectl', ['show', '-p', 'NTPSynchronized', '--value'], {
    encoding: 'utf8',
  });
  if (status === 0 && stdout.trim() === 'yes') return { about: 'clock', state: 'ok', text: 'synchronized' };
  const text = status === 0 ? 'not synchronized' : 'timedatectl cannot tell whether it is synchronized';
  const advice = 'Make sure that chrony or systemd-timesyncd is running. Samples carry the time of their host';
  return { about: 'clock', state: 'warning', text, advice };
}

export function checkFileLimit(): Finding {
  const line = /^Max open files\s+\S+\s+(\S+)/m.exec(
    existsSync('/proc/self/limits') ? readFileSync('/proc/self/limits', 'utf8') : '',
  );
  if (line === null)
    return { about: 'file limit', state: 'ok', text: 'not checked: this system has no /proc/self/limits' };
  const filesMax = line[1] === 'unlimited' ? Number.POSITIVE_INFINITY : Number(line[1]);
  const text = `up to ${filesMax} open files in this shell`;
  if (filesMax >= OPEN_FILES_MIN) return { about: 'file limit', state: 'ok', text };
  const advice = `A broker needs a file descriptor for each agent, browser and history file. Run "ulimit -n 65536" first. Installed services have 65536`;
  return { about: 'file limit', state: 'warning', text, advice };
}

export function checkCertificates(directory: string): Finding[] {
  const about = 'certificates';
  try {
    const names = readdirSync(directory).filter((name) => name.endsWith('.crt'));
    if (names.length === 0) throw new Error(`there are none in ${directory}`);
    return names.map((name): Finding => {
      const certificate = parseCertificate(readPemFile(join(directory, name)), join(directory, name));
      const left = Date.parse(certificate.validTo) - Date.now();
      const text = `${join(directory, name)} ${expiryText(left)}`;
      if (left > limits.certificates.warnBeforeMs) return { about, state: 'ok', text };
      const advice = `${renewalAdvice(certificate)}. No restart is needed`;
      return { about, state: left > 0 ? 'warning' : 'bad', text, advice };
    });
  } catch (error) {
    return [{ about, state: 'bad', text: describeError(error) }];
  }
}
