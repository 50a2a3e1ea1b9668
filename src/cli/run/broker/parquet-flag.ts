// `--parquet on|off`, and the conversion of the Parquet files of earlier releases, which the flag is about.
import { migrateHistory } from '../../../actors/broker/migrations/history.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { createConverter } from '../../../actors/transports/host/converter-process.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { type Flag, isOn, type Values } from '../../common/flags.ts';
import { say, warn } from '../../common/process/log.ts';
import { stopSignal } from '../../common/process/process.ts';

export const parquetFlag: Flag = {
  value: 'on|off',
  help: 'off deletes the Parquet files of earlier releases once they are converted (default: they stay)',
};

/** Returns undefined without the flag. @throws VedetteError INVALID_ARGUMENT */
export const parquetOf = (values: Values): boolean | undefined =>
  values.optional('parquet') === undefined ? undefined : isOn(values, 'parquet');

/** Passes the flag to the brokers of `vedette up`. */
export function passParquet(values: Values): void {
  const given = parquetOf(values);
  if (given !== undefined) process.env['VEDETTE_PARQUET'] = given ? 'on' : 'off';
}

/** Call it under the lock of the data directory. A signal during a conversion ends the process. @param parquet the flag. */
export async function convertHistory(data: string, parquet: boolean | undefined): Promise<void> {
  if (parquet === true)
    warn('--parquet on no longer keeps a copy of the history up to date. Run "vedette export DIR" by a timer');
  const converter = createConverter();
  let stopping: Promise<void> | undefined;
  let isOver = false;
  function stop(reason: string): void {
    if (isOver) return;
    say(`stopping: ${reason}. The conversion goes on at the next start`);
    converter.stop();
    process.exit(0);
  }
  await migrateHistory({
    disk: createNodeDisk(),
    data,
    convert(...call) {
      stopping ??= stopSignal().then(stop);
      return converter.convert(...call);
    },
    deletesParquet: parquet === false,
    clock: createRealClock(),
    say,
    warn,
  }).finally(converter.stop);
  isOver = true;
}
