// The health of software RAID and of ZFS pools.

export const HEALTH_STATES = ['ok', 'degraded', 'failed'] as const;
export type Health = (typeof HEALTH_STATES)[number];

export interface RaidArray {
  readonly device: string;
  readonly health: Health;
  readonly disks: Readonly<Record<'active' | 'failed' | 'spare' | 'missing', number>>;
  /** From 0 to 1; 1 unless the array is being rebuilt or checked. */
  readonly progress: number;
}

/** The disks that an array can lose. A RAID 10 may survive with half of them, depending on which are left. */
function redundancyOf(level: string, disks: number): number {
  if (level === 'raid4' || level === 'raid5') return 1;
  if (level === 'raid6') return 2;
  return disks - (level === 'raid10' ? Math.ceil(disks / 2) : 1);
}

/** /proc/mdstat. An array has a line with its state and members, and indented lines with its size and its progress. */
export function parseMdstat(text: string): RaidArray[] {
  return text.split(/\n(?=\S)/).flatMap((block) => {
    const [, device, state, rest = ''] = /^(md\S*) : (\w+)(.*)/.exec(block) ?? [];
    // A container of Intel's or DDF's metadata is always inactive. Its arrays are listed beside it.
    if (device === undefined || /super external:(?:imsm|ddf)/.test(block)) return [];
    const members = rest.split(' ').filter((word) => word.includes('['));
    const marked = (mark: string) => members.filter((member) => member.includes(mark)).length;
    const [failed, spare] = [marked('(F)'), marked('(S)')];
    const working = members.length - failed - spare;
    const [, wanted = working, active = working] = /\[(\d+)\/(\d+)\]/.exec(block)?.map(Number) ?? [];
    const missing = Math.max(0, wanted - active);
    const isLost = missing > 0 && missing > redundancyOf(/\braid\d+/.exec(rest)?.[0] ?? '', wanted);
    const percent = /(?:recovery|resync|reshape|check|repair) *= *(\d+\.\d+|DELAYED|PENDING)/.exec(block)?.[1];
    return {
      device,
      health: state !== 'active' || isLost ? 'failed' : missing > 0 ? 'degraded' : 'ok',
      disks: { active, failed, spare, missing },
      progress: percent === undefined ? 1 : (Number(percent) || 0) / 100,
    };
  });
}

/** @param state the word in /proc/spl/kstat/zfs/POOL/state. */
export const poolHealth = (state: string): Health =>
  state === 'ONLINE' ? 'ok' : state === 'DEGRADED' ? 'degraded' : 'failed';
