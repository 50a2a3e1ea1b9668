import { openRecovery, type Recovery } from '../../../actors/cluster/control/recovery.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { crc32c } from '../../../actors/base/stores/native-functions.ts';
import type { BrokerId, ClusterId } from '../../../core/base/ids.ts';
import { createRandom } from '../../../streams/random.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { warn } from '../../common/process/log.ts';
import { randomName } from '../../common/process/process.ts';

export const diskPorts = () => ({
  disk: createNodeDisk(),
  clock: createRealClock(),
  random: createRandom(randomName()),
  crc32c,
  warn,
});

/** Opens the data directory of a stopped broker. */
export function openDataDirectory(directory: string, self: BrokerId): Recovery {
  return openRecovery({
    ...diskPorts(),
    directory,
    self,
    newClusterId: () => randomName(8) as ClusterId,
  });
}
