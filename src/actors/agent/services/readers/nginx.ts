// Reads the page `stub_status` of nginx, under the names of nginx-prometheus-exporter.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { limits } from '../../../../core/limits.ts';
import { compileGlob } from '../../../../core/names.ts';
import * as sockets from '../../../../core/services/listeners.ts';
import { type NginxConfig, type NginxServer, parseNginxConfig } from '../../../../core/services/nginx-config.ts';
import { Page } from '../../../../core/services/page.ts';
import { shellWord } from '../../../../core/services/shell.ts';
import { namesIn, readText } from '../../host/files.ts';
import { type HostView, type Located, type Reader, Refusal } from '../reader.ts';

const CONFIG_FILES = ['/etc/nginx', '/usr/local/nginx/conf', '/usr/local/openresty/nginx/conf'];
const OUR_PATH = '/vedette_status';
/** SELinux lets nginx listen on the first two. */
const OUR_PORTS = [8008, 8009, 18_008, 18_009, 18_010];
const STATUS =
  /^Active connections: (\d+)\s+server accepts handled requests\s+(\d+) (\d+) (\d+)\s+Reading: (\d+) Writing: (\d+) Waiting: (\d+)/;
const NAMES = ['active', 'accepted', 'handled', 'requests', 'reading', 'writing', 'waiting'];

/** By path. A reload starts new workers, so the files are read again only when the processes change. */
let configs = new Map<string, NginxConfig | null>();
let configsOf = '';

/** Null if the main file cannot be read. */
function readConfig(root: string, path: string): NginxConfig | null {
  let room: number = limits.services.configBytesMax;
  function textOf(file: string): string {
    try {
      const stats = statSync(root + file);
      // Reading a named pipe would wait for a writer. Small files count, too, so that a loop of includes ends soon.
      return (room -= Math.max(stats.size, 1_024)) >= 0 && stats.isFile() ? readText(root + file) : '';
    } catch {
      return '';
    }
  }
  function* include(pattern: string): Iterable<string> {
    const full = resolve(dirname(path), pattern);
    if (room < 0) return;
    const names = full.includes('*')
      ? namesIn(root + dirname(full)).filter(compileGlob(basename(full)))
      : [basename(full)];
    for (const name of names.sort()) if (!name.startsWith('.')) yield textOf(`${dirname(full)}/${name}`);
  }
  const text = textOf(path);
  return text === '' ? null : parseNginxConfig(text, include);
}

/** Returns those addresses of a server at which its nginx listens now. */
function openAddresses({ listens }: NginxServer, own: readonly sockets.Listener[]) {
  return (listens.length === 0 ? [['80']] : listens).flatMap(([address = '', ...options]) => {
    const [, host = '', port = '80'] = /^(\[.*\]|[^:]*[^:\d][^:]*)?:?(\d+)?$/.exec(address) ?? [];
    const at = address.startsWith('unix:') ? [] : own.filter((listener) => listener.port === Number(port));
    const listener = at.find((one) => one.host === host) ?? at[0];
    return listener === undefined ? [] : [{ listener, options, isLocal: sockets.isLoopbackHost(host) }];
  });
}

function remedyFor(master: sockets.ServiceProcess, path: string, config: NginxConfig, host: HostView): string {
  const port = OUR_PORTS.find((free) => !host.listeners.some((listener) => listener.port === free));
  const block = `server { listen 127.0.0.1:${port}; access_log off; location = ${OUR_PATH} { stub_status; } }`;
  const pattern = config.includes.find((included) => /^[^*]*\/\*(?:\.conf)?$/.test(included));
  // Root must not load the configuration of another user.
  if (pattern === undefined || master.uid !== 0) return `# Add this to the block "http", and reload nginx.\n${block}`;
  const file = shellWord(resolve(dirname(path), dirname(pattern), 'vedette-status.conf'));
  const flags = / -c /.test(master.title) ? ` -c ${shellWord(path)}` : '';
  const program = shellWord(/process (\S+)/.exec(master.title)?.[1] ?? 'nginx');
  return `echo '${block}' | sudo tee ${file} && sudo ${program}${flags} -s reload`;
}

function serverOf(master: sockets.ServiceProcess, host: HostView, usual: readonly number[]): Located[] {
  const own = sockets.listenersOf(master, host.listeners);
  const [given, prefix = '/'] = [/ -c (\S+)/, / -p (\S+)/].map((flag) => flag.exec(master.title)?.[1]);
  const directory = CONFIG_FILES.find((place) => existsSync(host.root + place)) ?? CONFIG_FILES[0];
  const home = given === undefined ? `${directory}/nginx.conf` : resolve('/', prefix, given);
  if (!configs.has(home)) configs.set(home, readConfig(host.root, home));
  const config = configs.get(home) ?? null;
  const open = (config?.servers ?? []).flatMap((server) => openAddresses(server, own).map((at) => ({ ...at, server })));
  const listening = config === null ? own : open.map(({ listener }) => listener);
  const port =
    usual.find((one) => listening.some((listener) => listener.port === one)) ??
    (open.find(({ server }) => !server.statusPaths.includes(OUR_PATH)) ?? open[0])?.listener.port;
  if (port === undefined) return [];
  if (config === null) {
    const obstacle = `The agent cannot read ${home}; give it the address of a stub_status page with this flag.`;
    return [
      { port, home, address: '', obstacle, remedy: `--service nginx:${port}.address=http://127.0.0.1/stub_status` },
    ];
  }
  const remedy = remedyFor(master, home, config, host);
  const rankOf = ({ path, isLocal }: { path: string; isLocal: boolean }) =>
    2 * Number(path === OUR_PATH) + Number(isLocal);
  const [page] = open
    .filter(({ options }) => !options.includes('proxy_protocol') && !options.includes('quic'))
    .flatMap((at) => at.server.statusPaths.map((path) => ({ ...at, path })))
    .sort((a, b) => rankOf(b) - rankOf(a));
  if (page === undefined) return [{ port, home, address: '', obstacle: 'It has no page with stub_status.', remedy }];
  const address = `${page.options.includes('ssl') ? 'https' : 'http'}://${sockets.addressOf(page.listener)}${page.path}`;
  const owner = host.userName(page.listener.uid);
  return [
    { port, home, address, owner, remedy, serverName: page.server.names.find((name) => /^\w[\w.-]*$/.test(name)) },
  ];
}

export const nginx: Reader = {
  find(processes, host, { ports }) {
    const pids = `${host.root} ${processes.map(({ pid }) => pid).join()}`;
    if (pids !== configsOf) [configs, configsOf] = [new Map(), pids];
    const masters = processes.filter(({ title }) => title.includes(': master process '));
    return masters.flatMap((master) => serverOf(master, host, ports));
  },
  open: (access) => async () => {
    let text = '';
    for await (const piece of access.fetchPage()) if ((text += piece).length > 1_000) break;
    const [, ...values] = STATUS.exec(text) ?? [];
    if (values.length === 0)
      throw new Refusal(`${access.found.address} is not a stub_status page.`, access.found.remedy);
    const page = new Page();
    for (const [at, name] of NAMES.entries()) {
      const metric = name === 'requests' ? 'nginx_http_requests_total' : `nginx_connections_${name}`;
      page.add(metric, Number(values[at]), {}, at >= 1 && at <= 3);
    }
    return page.text;
  },
};
