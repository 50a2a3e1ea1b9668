// For the commands that read the history files of a broker on this host.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Disk } from '../../actors/base/stores/disk/disk.ts';
import { removeBusyDirectory } from '../../actors/base/stores/disk/remove-busy-directory.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { installedBroker } from '../install/installed.ts';
import type { Flag } from './flags.ts';
import { hint } from './process/process.ts';
import { STOP_SIGNALS } from './process/programs.ts';

const UP_DATA = './.vedette';

export const NO_FILES = 'there are no files yet: the first ones are written at the next full hour';

export const historyDataFlag: Flag = {
  value: 'DIR',
  help: `a broker's data directory, or that of vedette up (default: ${UP_DATA} if it has a broker, or else the installed broker's)`,
};

/** Returns a data directory. If there are several brokers, uses the first one. Each has all shards, unless there are more brokers than replicas. */
export function findBroker(disk: Disk, given: string | undefined): string {
  // A new broker has an identity, but no history yet.
  const isBroker = (path: string) => ['history', 'identity.json'].some((name) => disk.exists(`${path}/${name}`));
  const brokerIn = (data: string) =>
    isBroker(data)
      ? data
      : disk
          .list(data)
          .map((name) => `${data}/${name}`)
          .find(isBroker);
  const data = given ?? (brokerIn(UP_DATA) === undefined ? installedBroker()?.data : undefined) ?? UP_DATA;
  const broker = brokerIn(data);
  if (broker === undefined)
    throw invalidArgument('data', `--data ${data} is not the data directory of a broker, or of vedette up`);
  if (broker !== data) hint(`reading ${broker}`);
  return broker;
}

/** Returns a path for DuckDB's temporary files. They are removed when this process ends. */
export function temporaryDirectory(command: string): string {
  const directory = join(tmpdir(), `vedette-${command}-${process.pid}`);
  const remove = () => removeBusyDirectory(directory);
  process.on('exit', remove);
  for (const signal of STOP_SIGNALS)
    process.once(signal, () => {
      remove();
      // `process.exit` would wait for DuckDB.
      process.kill(process.pid, signal);
    });
  return directory;
}
