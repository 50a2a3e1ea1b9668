// Reads `dmsetup status --target thin-pool`. It asks only the kernel; `lvs` reads every disk, and so wakes those that sleep.
//
//   pve-data-tpool: 0 4194304 thin-pool 7 124/1024 1883/32768 - rw discard_passdown queue_if_no_space - 256
//   name              sectors             metadata data         mode
import { plainText } from '../log-lines/lines.ts';
import type { Page } from '../services/page.ts';

const POOL = /^(\S{1,200}): \d+ (\d+) thin-pool (.*)$/;
const USAGE = /^\d+ (\d+)\/(\d+) (\d+)\/(\d+) \S+ (\S+)/;
const SECTOR_BYTES = 512;

/** LVM joins the group and the volume with a dash, and doubles their own dashes. */
function poolName(device: string): string {
  const [, group, volume] = /^((?:[^-]|--)+)-((?:[^-]|--)+)(?:-tpool)?$/.exec(device) ?? [];
  return plainText(group === undefined ? device : `${group}/${volume}`.replaceAll('--', '-'));
}

/** Returns the problems of pools whose use is not known. */
export function addThinPools(page: Page, status: string): string[] {
  return status.split('\n').flatMap((line) => {
    const [, device, sectors, rest = ''] = POOL.exec(line.trim()) ?? [];
    if (device === undefined) return [];
    const pool = poolName(device);
    const [, metadata, allMetadata, data, allData, mode] = USAGE.exec(rest) ?? [];
    if (mode === undefined) return `the thin pool ${pool} has failed`;
    const metadataShare = Number(metadata) / Number(allMetadata);
    page.add('lvm_thin_pool_size_bytes', Number(sectors) * SECTOR_BYTES, { pool });
    page.add('lvm_thin_pool_used_ratio', Number(data) / Number(allData), { pool, part: 'data' });
    page.add('lvm_thin_pool_used_ratio', metadataShare, { pool, part: 'metadata' });
    return rest.includes('needs_check') ? `the thin pool ${pool} needs a repair of its metadata` : [];
  });
}
