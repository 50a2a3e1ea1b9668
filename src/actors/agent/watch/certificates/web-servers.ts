// Finds the server names and the TLS ports in the configurations of the web servers that run.
//
// The patterns are loose. A name is only a guess until a certificate that is served for it has that name, too.
import { statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { compileGlob } from '../../../../core/data/model/names.ts';
import { CONTAINER_NAME, PROGRAM_NAME } from '../../../../core/data/model/program.ts';
import type { Network } from '../connections/networks.ts';
import { namesIn, readText } from '../host/files.ts';
import type { Running } from '../programs/watch-limits.ts';

export interface WebServer {
  readonly main: Running;
  /** Changes when a reload starts new workers. '' for a server that has none. */
  readonly workers: string;
  /** Its configuration without comments; '' if the agent can read none of it. */
  readonly text: string;
  readonly names: readonly string[];
  readonly ports: readonly number[];
  readonly readAt: Millis;
}

/** `given` finds files in the command line, and `usual` has those without. Includes are relative to the first, unless there is a ServerRoot. */
const KINDS = [
  {
    program: /^(?:nginx|openresty)$/,
    given: / -c ?(\S+)/g,
    usual: ['/etc/nginx/nginx.conf', '/etc/nginx/conf.d/*.conf', '/usr/local/*/conf/nginx.conf'],
    includes: /\binclude\s+["']?([^\s;"']+)/g,
    names: /\bserver_name\s([^;]+)/g,
    ports: /\blisten\s([^;]{1,200})\sssl\b/g,
  },
  {
    program: /^(?:apache2|httpd)$/,
    given: / -f ?(\S+)/g,
    usual: ['/etc/apache2/apache2.conf', '/etc/httpd/conf/httpd.conf', '/usr/local/apache2/conf/httpd.conf'],
    includes: /\bInclude(?:Optional)? "?([^\s"]+)/gi,
    names: /\bServer(?:Name|Alias) (.+)/gi,
    ports: /<VirtualHost ([^<>]+)>(?=(?:(?!<\/?VirtualHost)[^]){0,20000}?SSL(?:Engine on|CertificateFile))/gi,
  },
  {
    program: /^caddy$/,
    given: / --?config[ =](\S+)/g,
    usual: ['/etc/caddy/Caddyfile'],
    includes: /\bimport "?([^\s"]+)/g,
    names: /(?:^ ?(?=[\w*-]+[.:])|"host": ?\[)((?<=\[)[^\]]+|.+)/gm,
    ports:
      /(?:^ ?(?=https:|[\w*-]+\.|localhost:|:\d+ \{[^}]{0,999}\btls )|https_port |"listen": ?\[)((?<=\[)[^\]]+|.+)/gm,
  },
  {
    program: /^haproxy$/,
    given: / -f (\S+)/g,
    usual: ['/etc/haproxy/haproxy.cfg'],
    includes: /\bcrt(?:-list|-base)? "?([^\s"]+)/g,
    names: /((?:\(host\)|_sni|\bcrt |^\S+\.pem\b).*)/gim,
    ports: /\bbind (\S+) (?:.{0,999} )?(?:ssl|crt)\b/g,
  },
  {
    program: /^traefik$/,
    given: / --(?:configfile|providers\.file\.(?:filename|directory))[ =](\S+)/gi,
    usual: ['/etc/traefik/traefik.*', '/traefik.*'],
    includes: /\b(?:filename|directory) ?[:=] ?["']?([^\s"',}]+)/g,
    names: /\bHost(?:SNI)?\(([^)]+)/g,
    ports: /\baddress ?[:=] ?["']?(?:0\.0\.0\.0)?(:\d+)/gi,
  },
];

const NAME = /(?<![\w.-])(?:\*?\.)?((?:[a-z\d-]{1,63}\.){1,9}[a-z][a-z\d-]{1,62})/gi;
const PORT = /(?:^|:) ?(\d+)(?![\w.:\]])/g;
/** These files may hold keys, so only their names are used. */
const PEM = /\.(?:pem|crt|key)$/;
/** A larger configuration is read less often. */
const READ_EVERY_MS = 45_000;

const found = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, part = '']) => part);
const mountsOf = (root: string, pid: number): string[][] =>
  found(readText(`${root}/proc/${pid}/mountinfo`), /^\d+ \d+ (\S+ \S+ \S+)/gm).map((line) => line.split(' '));
const isWithin = (path: string, top = ''): boolean => top === '/' || `${path}/`.startsWith(`${top}/`);

/** The files of a container are closed to the agent. It reads those that are mounted from the host. */
function filesOf(root: string, { pid, labels }: Running) {
  if (!(CONTAINER_NAME in labels)) return { onHost: (path: string) => root + path, mounted: [] };
  const inside = mountsOf(root, pid);
  const outside = mountsOf(root, 1);
  function onHost(path: string): string {
    const [device, top, point = ''] = inside.findLast((mount) => isWithin(path, mount[2])) ?? [];
    const onDevice = resolve(`${top}/${path.slice(point.length)}`);
    const [, hostTop = '', hostPoint] = outside.find((one) => one[0] === device && isWithin(onDevice, one[1])) ?? [];
    return hostPoint === undefined ? '' : root + resolve(`${hostPoint}/${onDevice.slice(hostTop.length)}`);
  }
  return { onHost, mounted: inside.map(([, , point = '']) => point) };
}

function readConfig(root: string, main: Running, kind: (typeof KINDS)[number]) {
  const title = readText(`${root}/proc/${main.pid}/cmdline`).replaceAll('\0', ' ');
  const prefix = / -[pd] (\S+)/.exec(title)?.[1] ?? '/';
  const given = found(title, kind.given).map((path) => resolve('/', prefix, path));
  const { onHost, mounted } = filesOf(root, main);
  const seen = new Set<string>();
  let room: number = limits.connections.configBytesMax;

  function read(path: string, base?: string): string {
    // Small files count, too, so that a wide pattern ends soon.
    if (seen.has(path) || (room -= 1_024) < 0) return '';
    seen.add(path);
    const [, directory, pattern, rest] = /^([^*?]*)\/([^/]*[*?][^/]*)(.*)/.exec(path) ?? [];
    if (pattern !== undefined) {
      const names = [...namesIn(onHost(`${directory}/`)), ...mounted.flatMap((point) => basename(point) || [])];
      return names
        .filter(compileGlob(pattern))
        .map((name) => read(`${directory}/${name}${rest}`, base))
        .join('');
    }
    if (PEM.test(path)) return `crt ${basename(path)}\n`;
    try {
      const stats = statSync(onHost(path));
      if (stats.isDirectory()) return read(`${path}/*`, base);
      // A named pipe would wait for a writer, and the files of /proc have no size.
      if (!stats.isFile() || stats.size === 0 || (room -= stats.size) < 0) return '';
    } catch {
      return '';
    }
    const text = readText(onHost(path))
      .replaceAll(/[ \t]+/g, ' ')
      .replaceAll(/(?:^| )#.*/gm, '');
    const top = base ?? /^ServerRoot "?([^\s"]+)/m.exec(text)?.[1] ?? dirname(path);
    return text && `${text.replaceAll(kind.includes, (whole, file) => `${whole}\n${read(resolve(top, file), top)}`)}\n`;
  }

  const text = (given.length > 0 ? given : kind.usual).map((path) => read(path)).join('');
  const names = found(text, kind.names).flatMap((part) => part.toLowerCase().match(NAME) ?? []);
  const ports = found(`${text}# ${title}`, kind.ports).flatMap((part) => found(part, PORT).map(Number));
  return {
    text,
    names: names.map((name) => name.replace(PEM, '').replace(/^\./, '')).filter((name) => name.includes('.')),
    ports,
  };
}

export function followWebServers(root: string): (network: Pick<Network, 'processes'>, now: Millis) => WebServer[] {
  const known = new WeakMap<Running, WebServer>();
  return ({ processes }, now) =>
    KINDS.flatMap((kind) => {
      const all = processes.filter(({ labels }) => kind.program.test(labels[PROGRAM_NAME] ?? ''));
      const mains = all.filter(({ stat }) => !all.some(({ pid }) => pid === stat.parentPid));
      return mains.slice(0, limits.connections.webServersMax).map((main) => {
        const children = all.filter(({ stat }) => stat.parentPid === main.pid);
        // Apache starts workers all the time, and the old ones of the others may linger.
        const workers = `${children.at(kind.program.test('httpd') ? 0 : -1)?.pid ?? ''}`;
        const before = known.get(main);
        if (before?.workers === workers && now - before.readAt < READ_EVERY_MS + before.text.length / 4) return before;
        const server = { ...readConfig(root, main, kind), main, workers, readAt: now };
        known.set(main, server);
        return server;
      });
    });
}
