// The states of a host's file systems, arrays, drives and thin pools.
import { percent } from '../../../parts/format.ts';
import type { LastValue } from '../past.ts';
import { groupsOf, type Thing } from './things.ts';

const MOUNT = 'system.filesystem.mountpoint';
const MOUNT_PROBLEMS = {
  'system.filesystem.forced_readonly': 'refuses writes',
  'system.filesystem.unreadable': 'unreadable',
  'system.filesystem.damaged': 'has errors',
};

export const brokenMountsOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^system\.filesystem\./, MOUNT).flatMap(({ name, value }): Thing | [] => {
    const state = Object.entries(MOUNT_PROBLEMS).find(([metric]) => value(metric))?.[1];
    return state === undefined ? [] : { name, state, tone: 'bad', labels: { [MOUNT]: name } };
  });

export function arraysOf(values: readonly LastValue[]): Thing[] {
  const raids = groupsOf(values, /^system\.raid\./, 'system.device');
  return groupsOf(values, /^hw\.status$/, 'hw.id').map(({ name, raised }) => {
    const [state = 'unknown'] = raised('hw.status', 'hw.state');
    const raid = raids.find((one) => one.name === name);
    const disks = (raid?.series ?? []).flatMap(({ labels, value }) =>
      value > 0 && labels['system.raid.disk.state'] ? `${value} ${labels['system.raid.disk.state']}` : [],
    );
    const progress = raid?.value('system.raid.sync.progress') ?? 1;
    return {
      name,
      state,
      tone: state === 'ok' ? 'ok' : state === 'failed' ? 'bad' : 'warn',
      detail: [...disks, ...(progress < 1 ? [`rebuild or check at ${percent(progress)}`] : [])].join(', '),
      labels: { 'hw.id': name },
    };
  });
}

export const DRIVE_COLUMNS = [];
export const POOL_COLUMNS = [];
export const drivesOf = (_values: readonly LastValue[]): Thing[] => [];
export const poolsOf = (_values: readonly LastValue[]): Thing[] => [];
