// The collectors for processors, memory and other counts of the kernel. Each has the name that node_exporter gives to it.
import { cached } from '../../../../core/base/cached.ts';
import { parseLoadavg, parseMeminfo, parsePressure, parseStat } from '../../../../core/data/linux/linux-proc.ts';
import { namesIn, readNumber, readText, readWord } from '../host/files.ts';
import { ABSENT, type Collector, labelText, mustRead, namePart, numberOf, type Page, wordsOf } from './page.ts';

const TICKS_PER_SECOND = 100;
const MODES = ['user', 'nice', 'system', 'idle', 'iowait', 'irq', 'softirq', 'steal'];
const GUEST_MODES = ['user', 'nice'];
/** A time that falls by more ticks has been reset, as when a processor goes offline. */
const SETBACK_MAX = 3 * TICKS_PER_SECOND;

/** The numbers and directories of the processors. */
export function processorsIn(root: string): { readonly cpu: string; readonly path: string }[] {
  const directory = `${root}/sys/devices/system/cpu`;
  return namesIn(directory)
    .filter((name) => /^cpu\d+$/.test(name))
    .map((name) => ({ cpu: name.slice('cpu'.length), path: `${directory}/${name}` }));
}

/** It needs the ticks as they are, and those of guests, which `parseStat` leaves out. */
export const cpu: Collector = ({ root }) => {
  const cores = new Map<string, { readonly labels: readonly string[]; readonly ticks: number[] }>();
  return (page) => {
    for (const line of mustRead(`${root}/proc/stat`).match(/^cpu\d.*/gm) ?? []) {
      const [name = '', ...words] = wordsOf(line);
      const { labels, ticks } = cached(cores, name, () => ({
        labels: [...MODES, ...GUEST_MODES].map((mode) => labelText({ cpu: name.slice('cpu'.length), mode })),
        ticks: [],
      }));
      labels.forEach((ofMode, at) => {
        const now = numberOf(words[at]);
        const setback = (ticks[at] ?? 0) - now;
        // The kernel's idle and iowait may go back a little. `rate` would take that for a reset, and show a spike.
        if (!(setback > 0 && setback < SETBACK_MAX)) ticks[at] = now;
        const metric = at < MODES.length ? 'node_cpu_seconds_total' : 'node_cpu_guest_seconds_total';
        page.counter(metric, (ticks[at] as number) / TICKS_PER_SECOND, ofMode);
      });
    }
    addThrottles(page, root);
    for (const range of readWord(`${root}/sys/devices/system/cpu/isolated`).match(/\d+(?:-\d+)?/g) ?? []) {
      const [first = 0, last = first] = range.split('-').map(Number);
      for (const name of cores.keys()) {
        const number = Number(name.slice('cpu'.length));
        if (number >= first && number <= last) page.gauge('node_cpu_isolated', 1, labelText({ cpu: number }));
      }
    }
  };
};

/** The threads of a core, and the cores of a package, share a count. */
function addThrottles(page: Page, root: string): void {
  const processors = processorsIn(root);
  if (namesIn(`${processors[0]?.path}/thermal_throttle`).length === 0) return;
  const seen = new Set<string>();
  for (const { path } of processors) {
    const ofPackage = { package: readWord(`${path}/topology/physical_package_id`) };
    const ofCore = { core: readWord(`${path}/topology/core_id`), ...ofPackage };
    for (const [part, labels] of Object.entries({ core: labelText(ofCore), package: labelText(ofPackage) })) {
      const count = seen.has(labels) ? Number.NaN : readNumber(`${path}/thermal_throttle/${part}_throttle_count`);
      if (!Number.isNaN(count)) seen.add(labels);
      page.counter(`node_cpu_${part}_throttles_total`, count, labels);
    }
  }
}

export const stat: Collector =
  ({ root }) =>
  (page) => {
    const counts = parseStat(mustRead(`${root}/proc/stat`));
    page.gauge('node_boot_time_seconds', counts?.bootSeconds);
    page.counter('node_context_switches_total', counts?.contextSwitches);
    page.counter('node_forks_total', counts?.processesCreated);
    page.counter('node_intr_total', counts?.interrupts);
    page.gauge('node_procs_blocked', counts?.processesBlocked);
    page.gauge('node_procs_running', counts?.processesRunning);
  };

export const loadavg: Collector =
  ({ root }) =>
  (page) => {
    const loads = parseLoadavg(mustRead(`${root}/proc/loadavg`));
    [1, 5, 15].forEach((minutes, at) => page.gauge(`node_load${minutes}`, loads[at]));
  };

export const schedstat: Collector =
  ({ root }) =>
  (page) => {
    for (const line of mustRead(`${root}/proc/schedstat`).match(/^cpu\d.*/gm) ?? []) {
      const [name = '', ...words] = wordsOf(line);
      const labels = labelText({ cpu: name.slice('cpu'.length) });
      page.counter('node_schedstat_running_seconds_total', numberOf(words[6]) / 1e9, labels);
      page.counter('node_schedstat_waiting_seconds_total', numberOf(words[7]) / 1e9, labels);
      page.counter('node_schedstat_timeslices_total', numberOf(words[8]), labels);
    }
  };

export const pressure: Collector =
  ({ root }) =>
  (page) => {
    if (namesIn(`${root}/proc/pressure`).length === 0) throw ABSENT;
    for (const resource of ['cpu', 'io', 'memory', 'irq']) {
      const { some, full } = parsePressure(readText(`${root}/proc/pressure/${resource}`));
      page.counter(`node_pressure_${resource}_waiting_seconds_total`, some);
      // For a whole host, the kernel always writes 0 there.
      if (resource !== 'cpu') page.counter(`node_pressure_${resource}_stalled_seconds_total`, full);
    }
  };

export const meminfo: Collector = ({ root }) => {
  const metrics = new Map<string, string>();
  return (page) => {
    for (const [field, bytes] of parseMeminfo(mustRead(`${root}/proc/meminfo`))) {
      const name = cached(metrics, field, () => `node_memory_${namePart(field.replace(/\)$/, ''))}`);
      // These count pages, which the parser has taken for KiB.
      if (field.startsWith('HugePages_')) page.gauge(name, bytes / 1024);
      else page.gauge(`${name}_bytes`, bytes);
    }
  };
};

export const vmstat: Collector =
  ({ root }) =>
  (page) => {
    const fields = /^((?:oom_kill|pgpg|pswp|pg\w*fault)\w*) (\d+)/gm;
    for (const [, name, value] of mustRead(`${root}/proc/vmstat`).matchAll(fields))
      page.add('untyped', `node_vmstat_${name}`, numberOf(value));
  };

export const filefd: Collector =
  ({ root }) =>
  (page) => {
    const [allocated, , maximum] = wordsOf(mustRead(`${root}/proc/sys/fs/file-nr`));
    page.gauge('node_filefd_allocated', numberOf(allocated));
    page.gauge('node_filefd_maximum', numberOf(maximum));
  };

export const entropy: Collector =
  ({ root }) =>
  (page) => {
    page.gauge('node_entropy_available_bits', numberOf(mustRead(`${root}/proc/sys/kernel/random/entropy_avail`)));
    page.gauge('node_entropy_pool_size_bits', readNumber(`${root}/proc/sys/kernel/random/poolsize`));
  };
