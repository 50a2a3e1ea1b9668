// The collectors for sensors and other hardware. A driver may take long to answer, or never do so. So what it measures is read in another process.
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { limits } from '../../../../core/base/limits.ts';
import { namesIn, readNumber, readText, readWord } from '../host/files.ts';
import { readEvery } from '../host/less-often.ts';
import { processorsIn } from './kernel.ts';
import { ABSENT, type Collector, labelText, numberOf, Page, RARELY_MS, type SeriesType } from './page.ts';

interface Sensor {
  readonly path: string;
  readonly name: string;
  readonly labels: string;
  /** The units of the file that make one of the metric. */
  readonly divisor?: number;
  readonly type?: SeriesType;
}

/** @param find lists the files with numbers, and adds the series that only describe them. */
const sensors =
  (find: (root: string, facts: Page) => Sensor[]): Collector =>
  ({ root, monotonic, watchNumbers }) => {
    const readNumbers = watchNumbers();
    const search = readEvery(RARELY_MS, () => {
      const facts = new Page();
      const found = find(root, facts).slice(0, limits.scrape.sensorFilesMax);
      return { facts, found, paths: found.map(({ path }) => Buffer.from(path).toString('latin1')) };
    });
    return async (page) => {
      const { facts, found, paths } = search(monotonic());
      if (found.length === 0) throw ABSENT;
      const words = await readNumbers(paths);
      page.include(facts);
      found.forEach(({ name, labels, divisor = 1, type = 'gauge' }, at) =>
        page.add(type, name, numberOf(words[at]) / divisor, labels),
      );
    };
  };

/** The end of a metric's name, and the units of the file that make one of the metric. */
type Unit = readonly [suffix: string, divisor: number];

const AS_IS: Unit = ['', 1];
const MILLISECONDS: Unit = ['_seconds', 1e3];
const MILLIVOLTS: Unit = ['_volts', 1e3];
const MILLIONTHS: Unit = ['', 1e6];

/** The kinds of files in the kernel's Documentation/hwmon/sysfs-interface.rst, `KIND[NUMBER][_ITEM]`. Each gives the unit of an item. */
const KINDS: Readonly<Record<string, (item: string) => Unit>> = {
  cpu: () => MILLIVOLTS,
  curr: () => ['_amps', 1e3],
  energy: () => ['_joule_total', 1e6],
  fan: (item) => (/^(?:input|max|min|target)$/.test(item) ? ['_rpm', 1] : AS_IS),
  freq: (item) => (item === 'input' ? ['_freq_mhz', 1e6] : AS_IS),
  humidity: () => MILLIONTHS,
  in: () => MILLIVOLTS,
  intrusion: () => AS_IS,
  power: (item) => (item.includes('interval') ? MILLISECONDS : item === 'accuracy' ? MILLIONTHS : ['_watt', 1e6]),
  pwm: () => AS_IS,
  temp: (item) => (item === 'type' ? AS_IS : ['_celsius', 1e3]),
  update_interval: () => MILLISECONDS,
};
/** These items are 0 or 1, for every kind. */
const SWITCHES = new Map<string, Unit>([
  ['alarm', AS_IS],
  ['beep', ['_enabled', 1]],
  ['fault', AS_IS],
]);
const SENSOR_FILE = new RegExp(`^(${Object.keys(KINDS).join('|')})(\\d*)(?:_(\\w+))?$`);

/** Keeps the text from its first to its last letter, digit or colon. */
const plainName = (text: string): string =>
  /[a-z\d:](?:.*[a-z\d:])?/s.exec(text.toLowerCase())?.[0].replace(/[^a-z\d:]/g, '_') ?? '';

/** The numbers of the hwmon directories change with each boot, but the place of a device stays. */
function chipOf(path: string): string {
  if (!existsSync(`${path}/device`)) return plainName(readWord(`${path}/name`)) || basename(path);
  const device = realpathSync(`${path}/device`);
  return `${plainName(basename(dirname(device)))}_${plainName(basename(device))}`;
}

function sensorsOfChip(path: string, facts: Page, taken: Set<string>): Sensor[] {
  const own = namesIn(path);
  const chip = chipOf(path);
  const chipName = plainName(readWord(`${path}/name`));
  const isNew = (series: string) => !taken.has(series) && Boolean(taken.add(series));
  const ofChip = labelText({ chip, chip_name: chipName });
  if (chipName !== '' && isNew(ofChip)) facts.gauge('node_hwmon_chip_names', 1, ofChip);
  // Older drivers keep the files with the device.
  const files = [...own, ...namesIn(`${path}/device`).map((name) => `device/${name}`)];
  return files.flatMap((file) => {
    const [, kind, number, item = ''] = SENSOR_FILE.exec(basename(file)) ?? [];
    // `power` is also the directory for a device's sleep.
    if (kind === undefined || basename(file) === 'power' || item === 'reset_history') return [];
    const sensor = `${kind}${number || 0}`;
    const label = () => readWord(`${path}/${file.replace(/_[a-z]+$/, '')}_label`);
    if (item === 'label') {
      if (isNew(`${chip} ${sensor}`))
        facts.gauge('node_hwmon_sensor_label', 1, labelText({ chip, label: label(), sensor }));
      return [];
    }
    const [suffix, divisor] = SWITCHES.get(item) ?? KINDS[kind]?.(item) ?? AS_IS;
    const name = `node_hwmon_${kind}${item === '' || item === 'input' ? '' : `_${item}`}${suffix}`;
    const labels = labelText({ chip, sensor: (kind === 'freq' && plainName(label())) || sensor });
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    return isNew(name + labels) ? { path: `${path}/${file}`, name, labels, divisor, type } : [];
  });
}

export const hwmon = sensors((root, facts) => {
  const taken = new Set<string>();
  return namesIn(`${root}/sys/class/hwmon`).flatMap((entry) =>
    sensorsOfChip(`${root}/sys/class/hwmon/${entry}`, facts, taken),
  );
});

export const thermal_zone = sensors((root) =>
  namesIn(`${root}/sys/class/thermal`).flatMap((entry): Sensor[] => {
    const path = `${root}/sys/class/thermal/${entry}`;
    const [, kind, number = ''] = /^(thermal_zone|cooling_device)(\d+)$/.exec(entry) ?? [];
    if (kind === undefined) return [];
    const type = readWord(`${path}/type`);
    if (kind === 'thermal_zone')
      return [
        {
          path: `${path}/temp`,
          name: 'node_thermal_zone_temp',
          labels: labelText({ type, zone: number }),
          divisor: 1e3,
        },
      ];
    const labels = labelText({ name: number, type });
    return ['cur_state', 'max_state'].map((file) => ({
      path: `${path}/${file}`,
      name: `node_cooling_device_${file}`,
      labels,
    }));
  }),
);

export const powersupplyclass = sensors((root) =>
  namesIn(`${root}/sys/class/power_supply`).flatMap((supply) =>
    namesIn(`${root}/sys/class/power_supply/${supply}`)
      .filter((file) => ['online', 'present', 'capacity'].includes(file))
      .map((file) => ({
        path: `${root}/sys/class/power_supply/${supply}/${file}`,
        name: `node_power_supply_${file}`,
        labels: labelText({ power_supply: supply }),
      })),
  ),
);

export const cpufreq = sensors((root, facts) =>
  processorsIn(root).flatMap(({ cpu, path }) => {
    const files = namesIn(`${path}/cpufreq`);
    if (files.length === 0) return [];
    const chosen = readWord(`${path}/cpufreq/scaling_governor`);
    for (const governor of readText(`${path}/cpufreq/scaling_available_governors`).match(/\S+/g) ?? [])
      facts.gauge('node_cpu_scaling_governor', Number(governor === chosen), labelText({ cpu, governor }));
    return files.flatMap((file) => {
      const [, source, bound] = /^(scaling|cpuinfo)_(cur|min|max)_freq$/.exec(file) ?? [];
      // Only root may read cpuinfo_cur_freq.
      if (source === undefined || file === 'cpuinfo_cur_freq') return [];
      const name = `node_cpu${source === 'scaling' ? '_scaling' : ''}_frequency${bound === 'cur' ? '' : `_${bound}`}_hertz`;
      const labels = labelText({ cpu });
      if (bound === 'cur') return { path: `${path}/cpufreq/${file}`, name, labels, divisor: 1e-3 };
      facts.gauge(name, readNumber(`${path}/cpufreq/${file}`) * 1e3, labels);
      return [];
    });
  }),
);

export const edac: Collector =
  ({ root }) =>
  (page) => {
    const directory = `${root}/sys/devices/system/edac/mc`;
    const numbersIn = (path: string, prefix: string) =>
      namesIn(path).flatMap((name) => new RegExp(`^${prefix}(\\d+)$`).exec(name)?.[1] ?? []);
    for (const controller of numbersIn(directory, 'mc'))
      for (const [file, kind] of Object.entries({ ce: 'correctable', ue: 'uncorrectable' })) {
        const path = `${directory}/mc${controller}`;
        page.counter(`node_edac_${kind}_errors_total`, readNumber(`${path}/${file}_count`), labelText({ controller }));
        for (const csrow of [...numbersIn(path, 'csrow'), 'unknown']) {
          const count = readNumber(
            csrow === 'unknown' ? `${path}/${file}_noinfo_count` : `${path}/csrow${csrow}/${file}_count`,
          );
          page.counter(`node_edac_csrow_${kind}_errors_total`, count, labelText({ controller, csrow }));
        }
      }
  };

const DMI_FILE = /^(?:(?:bios|board|chassis|product)_(?!type$)\w+|sys_vendor)$/;

export const dmi: Collector = ({ root }) => {
  let labels: string | undefined;
  function read(): string {
    const files = namesIn(`${root}/sys/class/dmi/id`).filter((file) => DMI_FILE.test(file));
    if (files.length === 0) throw ABSENT;
    const label = (file: string) => (file === 'sys_vendor' ? 'system_vendor' : file);
    return labelText(
      Object.fromEntries(files.map((file) => [label(file), readWord(`${root}/sys/class/dmi/id/${file}`)])),
    );
  }
  return (page) => page.gauge('node_dmi_info', 1, (labels ??= read()));
};
