// The flag --scrape-config. The code for it is loaded on demand, because most agents have none.
import { resolve } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { ConfigFile, ConfigPorts } from '../../../actors/agent/watch/scrape/config-ports.ts';
import type { ConfigTargets } from '../../../actors/agent/watch/scrape/config-targets.ts';
import type { ScrapedTarget } from '../../../actors/agent/watch/scrape/running-target.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { checkGroupName } from '../../../core/host/scrape-targets/owner.ts';
import type { Flag, Flags, Values } from '../../common/flags.ts';
import { mountedFiles, mountFlag, mountsOf } from '../../common/files/mounts.ts';

export const prometheusVersionFlag: Flag = {
  value: '2|3',
  default: '2',
  help: 'the version of Prometheus whose labels the scrapes keep; they differ in ports and in the bounds of buckets',
};

export const scrapeConfigFlags: Flags = {
  'scrape-config': {
    value: 'FILE',
    help: 'scrape the targets of this prometheus.yml; it is read again when it changes',
  },
  'scrape-config-may-fail': {
    help: 'start even if that file has an error; the agent then measures its host, and scrapes once the file is repaired',
  },
  'scrape-mount': mountFlag('--scrape-config and the files that it names'),
  'scrape-group': {
    value: 'NAME',
    help: 'share these targets with the other agents of this group, and take over those of one that dies',
  },
  'prometheus-version': prometheusVersionFlag,
};

/** @throws VedetteError INVALID_ARGUMENT */
export async function configFileOf(path: string, values: Values): Promise<ConfigFile> {
  const version = values.text('prometheus-version');
  if (version !== '2' && version !== '3')
    throw invalidArgument('prometheus-version', `--prometheus-version must be 2 or 3, not ${JSON.stringify(version)}`);
  const { nodeConfigFiles } = await import('../../../actors/transports/scrape-world.ts');
  const files = mountedFiles(mountsOf(values, 'scrape-mount'), nodeConfigFiles);
  return { path: resolve(path), version: version === '2' ? 2 : 3, environment: process.env, files };
}

/** Null without the flag. @throws VedetteError INVALID_ARGUMENT if the file has an error: at the start, there is no good one to go on with. */
async function checkedFile(values: Values): Promise<ConfigFile | null> {
  const path = values.optional('scrape-config');
  if (path === undefined) return null;
  const file = await configFileOf(path, values);
  if (values.switch('scrape-config-may-fail')) return file;
  const { loadConfig } = await import('../../../actors/agent/watch/scrape/load-config.ts');
  const { findingText } = await import('../../../core/host/scrape-targets/config-fields.ts');
  const errors = (await loadConfig(file)).findings.filter(({ kind }) => kind === 'error');
  if (errors.length === 0) return file;
  throw invalidArgument('scrape-config', `--scrape-config: ${errors.slice(0, 10).map(findingText).join('\n')}`);
}

/** '' without the flag. @throws VedetteError INVALID_ARGUMENT */
export function scrapeGroupOf(values: Values): string {
  const group = values.optional('scrape-group');
  if (group === undefined) return '';
  checkGroupName(group, 'scrape-group', '--scrape-group');
  if (values.optional('scrape-config') !== undefined) return group;
  throw invalidArgument('scrape-group', '--scrape-group shares the targets of --scrape-config; give that flag, too');
}

type Watch = (
  ports: Pick<ConfigPorts, 'clock' | 'say' | 'warn'>,
  changed: (targets: readonly ScrapedTarget[]) => void,
) => ConfigTargets;

/** Returns a function that begins to follow the file; null without the flag. */
export async function scrapeConfigOf(values: Values): Promise<Watch | null> {
  const file = await checkedFile(values);
  if (file === null) return null;
  const { watchConfig } = await import('../../../actors/agent/watch/scrape/config-targets.ts');
  const { fetchPage } = await import('../../../actors/transports/fetch-page.ts');
  const { resolveDns } = await import('../../../actors/transports/scrape-world.ts');
  return (ports, changed) => {
    // bin/vedette starts an agent without optimized code, which is too slow for hundreds of targets. And V8 would collect the whole heap
    // each time it has grown by a tenth, although nearly all of it is known series.
    setFlagsFromString('--opt --heap-growing-percent=50');
    // The objects of the first scrapes live long, so V8 would make those of all later ones in the old generation.
    setFlagsFromString('--no-allocation-site-pretenuring');
    return watchConfig({ ...ports, ...file, fetchPage, resolveDns }, changed);
  };
}

/** Checks the flags, and passes them to the agent of `vedette up`. */
export async function passScrapeConfig(values: Values): Promise<void> {
  const [group, file] = [scrapeGroupOf(values), await checkedFile(values)];
  if (file === null) return;
  if (group !== '') process.env['VEDETTE_SCRAPE_GROUP'] = group;
  if (values.switch('scrape-config-may-fail')) process.env['VEDETTE_SCRAPE_CONFIG_MAY_FAIL'] = 'true';
  process.env['VEDETTE_SCRAPE_MOUNT'] = values.optional('scrape-mount') ?? '';
  process.env['VEDETTE_SCRAPE_CONFIG'] = file.path;
  process.env['VEDETTE_PROMETHEUS_VERSION'] = String(file.version);
}
