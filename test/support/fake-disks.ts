// A host with made-up disks, which answers as smartctl and dmsetup do.
import { type DiskPorts, readDisks } from '../../src/actors/agent/watch/disks/read-disks.ts';
import { type KnownDisk, savedDisks } from '../../src/core/host/disks/known-disks.ts';
import type { Clock } from '../../src/streams/time/clock.ts';

export const attribute = (id: number, name: string, raw: number, value = 100, more = {}) => ({
  id,
  name,
  value,
  raw: { value: raw, string: String(raw) },
  ...more,
});

export const ataDisk = (serial: string, table: readonly object[], more = {}) => ({
  model_name: 'Spinner 4TB',
  serial_number: serial,
  rotation_rate: 7200,
  smart_status: { passed: true },
  ata_smart_attributes: { table },
  ...more,
});

export const withPending = (serial: string, count: number) =>
  ataDisk(serial, [attribute(197, 'Current_Pending_Sector', count)]);

export const withReplaced = (serial: string, count: number) =>
  ataDisk(serial, [attribute(5, 'Reallocated_Sector_Ct', count)]);

export const smartctlError = (text: string) => ({ smartctl: { messages: [{ string: text }], exit_status: 2 } });

export function fakeDisks(clock: Clock) {
  let known: KnownDisk[] = [];
  const host = {
    /** The answers of smartctl, by the names of the disks. */
    disks: {} as Record<string, object>,
    pools: '',
    sys: {} as Record<string, string>,
    commands: [] as string[],
    /** One run of the timer. Resolves to its page. */
    async read(): Promise<string> {
      const round = await readDisks({ clock, say() {}, run, readSys: (path) => host.sys[path] ?? '' }, known);
      known = savedDisks(JSON.parse(JSON.stringify(round.disks)));
      return round.isEmpty ? '' : round.page;
    },
  };
  const run: DiskPorts['run'] = (command) => {
    host.commands.push(command.join(' '));
    const devices = Object.keys(host.disks).map((name) => ({ name: `/dev/${name}`, type: 'scsi' }));
    const answer = command.includes('--scan') ? { devices } : host.disks[command.at(-1)?.slice(5) ?? ''];
    const stdout = command[0] === 'dmsetup' ? host.pools : JSON.stringify(answer);
    return Promise.resolve({ code: 0, stdout, stderr: '', isCut: false });
  };
  return host;
}
