// Simulates the programs of a host, which share the CPU time and the memory of its model.
import { CONTAINER_NAME, OTHER, type Place, programLabels, UNIT_NAME } from '../../../core/data/model/program.ts';
import type { CpuReadings, HostReadings } from '../host-readings.ts';
import type { ProgramReadings } from '../watch/programs/programs.ts';
import type { SyntheticHost } from './roster.ts';

/** The shares are of the CPU time without the job's, and of the used memory. */
type Service = readonly [name: string, place: Place, cpuShare: number, memoryShare: number];

interface Programs {
  /** The first one uses the disks. */
  readonly services: readonly [Service, ...Service[]];
  /** It causes the bursts of work. */
  readonly job: readonly [name: string, place: Place];
}

const unit = (name: string): Place => ({ [UNIT_NAME]: `${name}.service` });
const container = (name: string): Place => ({ [CONTAINER_NAME]: name });

const JOURNAL: Service = ['systemd-journal', unit('systemd-journald'), 0.015, 0.01];
const LOG_SHIPPER: Service = ['vector', container('log-shipper'), 0.05, 0.04];
const WEB: Programs = {
  services: [['php-fpm', container('shop'), 0.62, 0.55], ['nginx', container('nginx'), 0.25, 0.2], LOG_SHIPPER],
  job: ['convert', container('shop')],
};
const BY_ROLE: Readonly<Record<string, Programs>> = {
  web: WEB,
  api: {
    services: [['java', container('orders'), 0.5, 0.45], ['node', container('payments'), 0.35, 0.3], LOG_SHIPPER],
    job: ['wkhtmltopdf', container('orders')],
  },
  db: {
    services: [['postgres', unit('postgresql'), 0.85, 0.85], ['pgbouncer', unit('pgbouncer'), 0.07, 0.005], JOURNAL],
    job: ['pg_dump', unit('backup')],
  },
  cache: { services: [['redis-server', unit('redis'), 0.88, 0.92], JOURNAL], job: ['gzip', unit('logrotate')] },
  queue: { services: [['java', unit('kafka'), 0.9, 0.85], JOURNAL], job: ['gzip', unit('logrotate')] },
  build: {
    services: [['gitlab-runner', unit('gitlab-runner'), 0.7, 0.5], JOURNAL],
    job: ['cc1plus', unit('gitlab-runner')],
  },
  edge: { services: [['haproxy', unit('haproxy'), 0.8, 0.6], JOURNAL], job: ['fail2ban-server', unit('fail2ban')] },
  backup: {
    services: [['rest-server', unit('rest-server'), 0.8, 0.6], JOURNAL],
    job: ['restic', unit('restic-check')],
  },
};

const OTHER_LABELS = programLabels(OTHER, {});
/** On an overloaded host the job never ends, and has this share of the CPU time. */
const RUNAWAY_SHARE = 0.62;
const JOB_BYTES_PER_CORE = 120 * 2 ** 20;
const DISK_SHARE = 0.875;

const busySeconds = ({ cpu }: CpuReadings): number => cpu.user + cpu.system + cpu.interrupt + cpu.softirq;

/** The function takes the CPU times of a second before, and the cores that bursts have used since. */
export function createProgramModel({ role, behaviour }: SyntheticHost) {
  const { services, job } = BY_ROLE[role.name] ?? WEB;
  const labels = services.map(([name, place]) => programLabels(name, place));
  const jobLabels = programLabels(...job);
  return ({ stat, memory, disks }: HostReadings, before: CpuReadings | null, burstCores: number): ProgramReadings => {
    const busy = stat === null || before === null ? Number.NaN : busySeconds(stat) - busySeconds(before);
    const jobCores = behaviour === 'hot' ? RUNAWAY_SHARE * busy : Math.min(busy, burstCores);
    const jobBytes = JOB_BYTES_PER_CORE * jobCores || 0;
    const [cores, bytes] = [busy - jobCores, memory.total - memory.available - jobBytes];
    const share = (at: 2 | 3) => 1 - services.reduce((sum, service) => sum + service[at], 0);
    const { read = 0, write = 0 } = disks.total ?? {};
    return {
      programs: [
        ...services.map(([, , cpu, held], at) => ({
          labels: labels[at] ?? {},
          cores: cpu * cores,
          bytes: held * bytes,
        })),
        { labels: jobLabels, cores: jobCores, bytes: jobBytes },
        { labels: OTHER_LABELS, cores: share(2) * cores, bytes: share(3) * bytes },
      ],
      io: [{ place: services[0][1], read: DISK_SHARE * read, write: DISK_SHARE * write }],
    };
  };
}
