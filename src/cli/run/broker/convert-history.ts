// Converts the Parquet files of earlier releases when a broker starts.
import { migrateHistory } from '../../../actors/broker/migrations/history.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { createConverter } from '../../../actors/transports/host/converter-process.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { say, warn } from '../../common/process/log.ts';
import { stopSignal } from '../../common/process/process.ts';

/** Call it under the lock of the data directory. A signal during a conversion ends the process. */
export async function convertHistory(data: string): Promise<void> {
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
    clock: createRealClock(),
    say,
    warn,
  }).finally(converter.stop);
  isOver = true;
}
