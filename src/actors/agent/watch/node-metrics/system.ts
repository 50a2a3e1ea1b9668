// The collectors that describe the host and its clock, and the series that an exporter has about itself.
import { machine } from 'node:os';
import { cached } from '../../../../core/base/cached.ts';
import { parseStat } from '../../../../core/data/linux/linux-proc.ts';
import { parseProcessStat } from '../../../../core/host/programs/process-files.ts';
import { namesIn, readNumber, readPageBytes, readText, readWord } from '../host/files.ts';
import { readEvery } from '../host/less-often.ts';
import { readOsRelease } from '../host/system.ts';
import { ABSENT, type Collector, type Host, labelText, mustRead, numberOf, Page, RARELY_MS } from './page.ts';

const OS_FIELDS =
  'build_id id id_like image_id image_version name pretty_name variant variant_id version version_codename version_id';

/** For a collector whose series hardly change. */
const rarely =
  (collect: (root: string, page: Page) => void): Collector =>
  ({ root, monotonic }) => {
    const read = readEvery(RARELY_MS, () => {
      const page = new Page();
      collect(root, page);
      return page;
    });
    return (page) => page.include(read(monotonic()));
  };

export const os = rarely((root, page) => {
  const fields = readOsRelease(root);
  if (fields.size === 0) throw ABSENT;
  const labels = (names: string) =>
    labelText(Object.fromEntries(names.split(' ').map((name) => [name, fields.get(name.toUpperCase()) ?? ''])));
  page.gauge('node_os_info', 1, labels(OS_FIELDS));
  page.gauge('node_os_version', Number.parseFloat(fields.get('VERSION_ID') ?? ''), labels('id id_like name'));
  page.gauge('node_os_support_end_timestamp_seconds', Date.parse(fields.get('SUPPORT_END') ?? '') / 1000);
});

export const uname = rarely((root, page) => {
  const read = (name: string) => mustRead(`${root}/proc/sys/kernel/${name}`).trim();
  const labels = {
    domainname: read('domainname'),
    machine: machine(),
    nodename: read('hostname'),
    release: read('osrelease'),
    sysname: read('ostype'),
    version: read('version'),
  };
  page.gauge('node_uname_info', 1, labelText(labels));
});

export const selinux = rarely((root, page) => {
  const enforces = readNumber(`${root}/sys/fs/selinux/enforce`);
  page.gauge('node_selinux_enabled', Number(!Number.isNaN(enforces)));
  if (Number.isNaN(enforces)) return;
  const configured = /^SELINUX=(\w+)/m.exec(readText(`${root}/etc/selinux/config`))?.[1];
  page.gauge('node_selinux_current_mode', enforces);
  page.gauge('node_selinux_config_mode', configured === 'enforcing' ? 1 : configured === 'permissive' ? 0 : -1);
});

const clockSources = rarely((root, page) => {
  const directory = `${root}/sys/devices/system/clocksource`;
  for (const name of namesIn(directory).filter((one) => /^clocksource\d+$/.test(one)))
    for (const kind of ['available', 'current'])
      for (const clocksource of readText(`${directory}/${name}/${kind}_clocksource`).match(/\S+/g) ?? [])
        page.gauge(
          `node_time_clocksource_${kind}_info`,
          1,
          labelText({ clocksource, device: name.slice('clocksource'.length) }),
        );
});

export const time: Collector = (host) => {
  const addSources = clockSources(host);
  const zones = new Map<number, string>();
  return (page, each) => {
    const offset = 0 - new Date(host.now()).getTimezoneOffset() * 60;
    const labels = cached(zones, offset, () => labelText({ time_zone: zoneName(host.root, offset) }));
    page.gauge('node_time_seconds', host.now() / 1000);
    page.gauge('node_time_zone_offset_seconds', offset, labels);
    return addSources(page, each);
  };
};

/** Finds the abbreviation for an offset in the last line of the zone's file, such as `CET-1CEST,M3.5.0,M10.5.0/3` (RFC 8536). */
function zoneName(root: string, offset: number): string {
  const rule = /\n<?([A-Z]{3,}|[+-]\d+)>?([+-]?)(\d+)(?::(\d+))?(?:<?([A-Z]{3,}|[+-]\d+)>?)?[^\n]*\n$/i;
  const file = readText(`${root}/etc/localtime`, 'latin1');
  const [, standard = 'UTC', sign = '', hours = '0', minutes = '0', summer] = rule.exec(file) ?? [];
  const usual = (sign === '-' ? 60 : -60) * (Number(hours) * 60 + Number(minutes));
  return offset === usual ? standard : (summer ?? (offset === 0 ? 'UTC' : ''));
}

/** From adjtimex(2). */
const TIME_ERROR = 5;
const STA_NANO = 0x2000;
/** Frequencies are parts per million, with a fraction of 16 bits. */
const FREQUENCY_UNITS = 1e6 * 65_536;

export const timex: Collector =
  ({ kernelClock }) =>
  (page) => {
    const clock = kernelClock();
    if (clock === undefined) throw ABSENT;
    const perSecond = (clock.status & STA_NANO) === 0 ? 1e6 : 1e9;
    page.gauge('node_timex_sync_status', Number(clock.state !== TIME_ERROR));
    page.gauge('node_timex_offset_seconds', clock.offset / perSecond);
    page.gauge('node_timex_frequency_adjustment_ratio', 1 + clock.freq / FREQUENCY_UNITS);
    page.gauge('node_timex_maxerror_seconds', clock.maxerror / 1e6);
    page.gauge('node_timex_estimated_error_seconds', clock.esterror / 1e6);
    page.gauge('node_timex_status', clock.status);
    page.gauge('node_timex_loop_time_constant', clock.constant);
    page.gauge('node_timex_tick_seconds', clock.tick / 1e6);
    page.gauge('node_timex_pps_frequency_hertz', clock.ppsfreq / FREQUENCY_UNITS);
    page.gauge('node_timex_pps_jitter_seconds', clock.jitter / perSecond);
    page.gauge('node_timex_pps_shift_seconds', clock.shift);
    page.gauge('node_timex_pps_stability_hertz', clock.stabil / FREQUENCY_UNITS);
    page.counter('node_timex_pps_jitter_total', clock.jitcnt);
    page.counter('node_timex_pps_calibration_total', clock.calcnt);
    page.counter('node_timex_pps_error_total', clock.errcnt);
    page.counter('node_timex_pps_stability_exceeded_total', clock.stbcnt);
    page.gauge('node_timex_tai_offset_seconds', clock.tai);
  };

/** Prometheus's libraries write this for a resource without a limit. */
const UNLIMITED = 2 ** 64;

/** Dashboards draw these as the exporter's cost, so they are those of the agent. */
export function ownProcess({ root }: Host): (page: Page) => void {
  const own = `${root}/proc/self`;
  const bootSeconds = bootSecondsOf(root);
  const pageBytes = readPageBytes(root);
  const limits = readText(`${own}/limits`);
  const limit = (word: string | undefined) => (word === 'unlimited' ? UNLIMITED : numberOf(word));
  return (page) => {
    const { ownTicks = Number.NaN, startTicks = Number.NaN } =
      parseProcessStat(readText(`${own}/stat`, 'latin1')) ?? {};
    page.counter('process_cpu_seconds_total', ownTicks / 100);
    page.gauge('process_virtual_memory_bytes', readNumber(`${own}/statm`) * pageBytes);
    page.gauge('process_resident_memory_bytes', process.memoryUsage.rss());
    page.gauge('process_start_time_seconds', bootSeconds + startTicks / 100);
    page.gauge('process_open_fds', namesIn(`${own}/fd`).length || Number.NaN);
    page.gauge('process_max_fds', limit(/^Max open files +(\w+)/m.exec(limits)?.[1]));
    page.gauge('process_virtual_memory_max_bytes', limit(/^Max address space +(\w+)/m.exec(limits)?.[1]));
  };
}

export const bootSecondsOf = (root: string): number =>
  parseStat(readText(`${root}/proc/stat`))?.bootSeconds ?? Number.NaN;

export const bootIdOf = (root: string): string => readWord(`${root}/proc/sys/kernel/random/boot_id`);
