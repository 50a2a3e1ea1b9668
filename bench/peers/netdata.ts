// Debian's Netdata on loopback. It records what an agent of vedette records: the host and its programs, every second, with alerts.
import { type ChildProcess, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { listening, start } from '../support/children.ts';

const PROGRAM = '/usr/sbin/netdata';
const APPS_PLUGIN = '/usr/lib/netdata/plugins.d/apps.plugin';

/** Returns null if Netdata is not installed. */
export function netdataVersion(): string | null {
  const { status, stdout } = spawnSync(PROGRAM, ['-v'], { encoding: 'utf8' });
  return status === 0 ? (/\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? '') : null;
}

const configuration = (directory: string, port: number): string => `
[global]
  run as user = ${userInfo().username}
  process scheduling policy = keep
[directories]
  config = ${directory}/config
  plugins = ${directory}/plugins
${['log', 'cache', 'lib', 'home', 'lock'].map((name) => `  ${name} = ${directory}/data`).join('\n')}
[web]
  bind to = 127.0.0.1:${port}
[registry]
  enabled = no
[statsd]
  enabled = no
[plugins]
  cgroups = no
  tc = no
[health]
  script to execute on alarm = /bin/true
`;

/**
 * Netdata gets a directory of plugins with only apps.plugin. Its other plugins and scripts probe services, send statistics, and ask the
 * metadata addresses of clouds, and no setting turns all of that off.
 */
export async function startNetdata(directory: string, port: number): Promise<ChildProcess> {
  for (const name of ['config', 'plugins', 'data']) mkdirSync(`${directory}/${name}`, { recursive: true });
  copyFileSync(APPS_PLUGIN, `${directory}/plugins/apps.plugin`);
  writeFileSync(`${directory}/config/.opt-out-from-anonymous-statistics`, '');
  writeFileSync(`${directory}/config/netdata.conf`, configuration(directory, port));
  const child = start(PROGRAM, ['-D', '-c', `${directory}/config/netdata.conf`], `${directory}/log`);
  await listening(port);
  return child;
}
