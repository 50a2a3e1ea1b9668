// Each case has a small file system in memory.
import type { Case, Host, Thing } from '../case.ts';
import { failsWith, fillDisk, mountDisk } from '../scripts.ts';

const disk = (path: string): Thing => ({
  names: { mount: [path] },
  setUp: mountDisk(path, 'size=32m,nr_inodes=2000'),
  works: `head -c 100000 /dev/zero >${path}/probe; rm ${path}/probe`,
});

const CASES: readonly Case[] = [
  { name: 'disk-fills', kind: 'full', ...disk('/srv/logs'), cause: fillDisk('/srv/logs'), symptom: /No space left/ },
  {
    name: 'disk-runs-out-of-inodes',
    kind: 'full',
    ...disk('/srv/sessions'),
    cause: failsWith('cd /srv/sessions && seq 2100 | xargs touch', 'No space left'),
    symptom: /No space left/,
  },
  {
    name: 'disk-holds-a-backup',
    kind: 'harmless',
    ...disk('/srv/staging'),
    cause: 'head -c 24m /dev/zero >/srv/staging/backup.tar; sleep $LASTS; rm /srv/staging/backup.tar',
  },
];

export const disks: Host = { name: 'disks', cases: CASES };
