// `vedette read-disks`: the part of an installed agent that needs root. Its timer is in install/disks-timer.ts.
import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { type DiskPorts, readDisks } from '../../../actors/agent/watch/disks/read-disks.ts';
import { readText } from '../../../actors/agent/watch/host/files.ts';
import { runProgram } from '../../../actors/transports/host/run-program.ts';
import { systemCode } from '../../../core/base/errors.ts';
import { type KnownDisk, savedDisks } from '../../../core/host/disks/known-disks.ts';
import { limits } from '../../../core/base/limits.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import type { Command } from '../../common/flags.ts';
import { say, warn } from '../../common/process/log.ts';
import { DISKS_FILE } from '../../install/paths.ts';
import { SUMMARIES } from '../../summaries.ts';
import { replaceNodeFile } from '../../../actors/base/stores/disk/replace-node-file.ts';

const run: DiskPorts['run'] = (command, signal) =>
  runProgram(command, { directory: '/', bytesMax: limits.disks.answerBytesMax, signal }).catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return null;
    throw error;
  });

function load(path: string): KnownDisk[] {
  try {
    return savedDisks(JSON.parse(readText(path) || '[]'));
  } catch {
    warn(`${path} is damaged, so the present counts of errors are taken for old ones`);
    return [];
  }
}

function replace(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  replaceNodeFile(path, text);
}

export const readDisksCommand: Command = {
  name: 'read-disks',
  summary: SUMMARIES['read-disks'],
  flags: {
    to: {
      value: 'FILE',
      default: DISKS_FILE,
      help: "the file for the agent's --disks; FILE.json keeps the counts of errors",
    },
  },
  async run(values) {
    const path = values.text('to');
    const ports: DiskPorts = { clock: createRealClock(), say, run, readSys: (file) => readText(`/sys/${file}`) };
    const { disks, problems, isEmpty, page } = await readDisks(ports, load(`${path}.json`));
    for (const problem of problems) warn(problem);
    // Without the file, an agent need not load its scraper.
    if (isEmpty && !existsSync(path)) {
      say('there is no disk with SMART, and no thin pool. SMART needs root, and the package smartmontools');
      return 0;
    }
    replace(`${path}.json`, JSON.stringify(disks));
    replace(path, page);
    return 0;
  },
};
