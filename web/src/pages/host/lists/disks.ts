// The states of a host's file systems, arrays, drives and thin pools.
import { bytes, celsius, percent } from '../../../parts/format.ts';
import type { LastValue } from '../past.ts';
import { groupsOf, newestReason, type Thing } from './things.ts';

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

export const DRIVE_COLUMNS = ['Size', 'Temperature'];

const ERROR_WORDS = new Map(
  Object.entries({
    pending: 'pending sectors',
    unreadable: 'unreadable sectors',
    uncorrected: 'uncorrected errors',
    media: 'media errors',
    replaced: 'replaced sectors',
  }),
);

const shown = (value: number | undefined, format: (value: number) => string) =>
  value === undefined ? '–' : format(value);

/** The agent judges a drive by its model and serial number, because a reboot may give it another name. */
const identityOf = ({ labels }: LastValue) => ({
  model_name: labels['model_name'] ?? 'unknown',
  serial_number: labels['serial_number'] || 'unknown',
});
const nameOf = (one: LastValue): string => Object.values(identityOf(one)).join(', serial number ');

function errorsText(series: readonly LastValue[]): string {
  const counts = series.filter(({ metric }) => metric === 'smartctl_device_errors');
  const found = counts
    .filter(({ value }) => value > 0)
    .map(({ labels: { kind = '' }, value }) => `${ERROR_WORDS.get(kind) ?? kind}: ${value}`);
  return found.length === 0 && counts.length > 0 ? 'no errors' : found.join(', ');
}

export function drivesOf(values: readonly LastValue[]): Thing[] {
  const failing = values.filter(({ metric, value }) => metric === 'smartctl_device_problem' && value > 0);
  const infos = values.filter(({ metric }) => metric === 'smartctl_device');
  const devices = groupsOf(values, /^smartctl_device_/, 'device');
  const read = infos.map((info): Thing => {
    const name = info.labels['device'] ?? '';
    const { series = [], value = () => undefined } = devices.find((one) => one.name === name) ?? {};
    const passed = value('smartctl_device_smart_status');
    const wear = value('smartctl_device_percentage_used');
    // Drives without a serial number are told apart by their names.
    const isFailing = failing.some((one) => nameOf(one) === nameOf(info) && (one.labels['device'] ?? name) === name);
    const assessment = passed === undefined ? 'no assessment' : passed ? 'SMART passed' : 'SMART failed';
    const worn = wear === undefined ? '' : `${wear} % worn`;
    return {
      name,
      state: isFailing && passed !== 0 ? 'failing' : assessment,
      tone: isFailing || passed === 0 ? 'bad' : passed ? 'ok' : undefined,
      detail: [nameOf(info), errorsText(series), worn].filter(Boolean).join(' · '),
      figures: [
        shown(value('smartctl_device_capacity_bytes'), bytes),
        shown(value('smartctl_device_temperature', { temperature_type: 'current' }), celsius),
      ],
      labels: identityOf(info),
    };
  });
  // A drive that no longer answers keeps its problem.
  const silent = failing
    .filter((one) => !infos.some((info) => nameOf(info) === nameOf(one)))
    .map((one): Thing => ({ name: nameOf(one), state: 'failing', tone: 'bad', labels: identityOf(one) }));
  const unread = values
    .filter(({ metric, value }) => metric === 'disks_problem' && value > 0)
    .map(
      (): Thing => ({
        name: 'Health',
        state: 'not known',
        tone: 'warn',
        detail: newestReason(values, 'disks_problem_reason'),
      }),
    );
  return [...read, ...silent, ...unread];
}

export const POOL_USE = 'lvm_thin_pool_used_ratio';
export const POOL_COLUMNS = ['Size'];
/** As in the built-in rule. */
const POOL_FULL = 0.9;

export const poolsOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^lvm_thin_pool_/, 'pool').map(({ name, value }) => {
    const data = value(POOL_USE, { part: 'data' });
    const metadata = value(POOL_USE, { part: 'metadata' });
    const isFull = Math.max(data ?? 0, metadata ?? 0) > POOL_FULL;
    return {
      name,
      state: isFull ? 'nearly full' : 'ok',
      tone: isFull ? 'bad' : 'ok',
      detail: `${percent(data)} of its data, ${percent(metadata)} of its metadata`,
      figures: [shown(value('lvm_thin_pool_size_bytes'), bytes)],
      labels: { pool: name },
    };
  });
