// Reads a line of an access log without knowing its format. Visitors write parts of each line, so no pattern may backtrack far.
import { isObject } from '../../base/is-object.ts';

/** A text that the line lacks is empty. */
export interface Access {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  /** 499 if the client gave up, and 0 if the server wrote no answer. */
  readonly status: number;
  /** True if a proxy had no backend for it. */
  readonly isUnrouted: boolean;
  readonly ms: number | null;
  /** A name from the server's configuration, such as that of a backend. */
  readonly name: string;
  /** A name that the client may have invented. */
  readonly host: string;
  readonly address: string;
  readonly agent: string;
}

const LENGTH_MAX = 16_384;
const METHOD = '(?<method>GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)';
const QUOTED = String.raw`[^"\\]*(?:\\.[^"\\]*)*`;
const STATUS = String.raw`(?<status>[1-5]\d\d)`;
const FORMATS = [
  // The common log format and its heirs: nginx, Apache, Traefik, gunicorn, uvicorn, Django, Puma.
  String.raw`^(?<head>(?:[^"]{0,300}"[^"]{0,200}"){0,2}?[^"]{0,300})"(?<method>[A-Z]{3,12}) (?<path>(?:[^"\\ ]|\\.)+) HTTP/[\d.]+" (?:status=)?${STATUS}(?<tail> .*|$)`,
  // The same for bytes that were no request.
  String.raw`^[^"]{0,300}\d\] "${QUOTED}" (?<status>4\d\d) [\d-]`,
  // HAProxy.
  String.raw`^(?<head>[^"]{0,200})\] (?<front>[^\s~]+)~? (?<name>[^\s/]+)/(?<server>\S+) (?:-?\d+/){4}\+?(?<ms>\d+) (?<status>-1|\d{3}) \S+ \S+ \S+ (?<end>\S\S)[^"]*"(?<method>[^\s"]+) ?(?<path>[^\s"]*)`,
  // morgan and Next.js.
  String.raw`^(?<head>(?:\S{0,60} ){0,3})${METHOD} (?<path>/\S*) (?:HTTP/\S+ )?${STATUS}(?<tail> .*|$)`,
  // Gin.
  String.raw`^\[GIN\][^|]+\| ${STATUS} \|(?<tail>[^|]+)\|(?<head>[^|]+)\| ${METHOD} +"(?<path>[^"]*)`,
  // uWSGI.
  String.raw`^\[pid: [^\]]+\](?<head> \S+ )[^\]]+\] ${METHOD} (?<path>\S+) => generated \d+ bytes in (?<ms>\d+) msecs[^H]+HTTP/\S+ ${STATUS}`,
].map((source) => new RegExp(source));
const COLOURS = new RegExp(String.raw`\x1b\[[\d;]*m`, 'g');
const QUOTES = new RegExp(`"${QUOTED}(?:"|$)`, 'g');
const HEADERS = new RegExp(`^[^"]*"${QUOTED}" "(${QUOTED})"(.*)`);
const PAIRS = new RegExp(String.raw`(?:^|\s)([\w.]+)=(?:"(${QUOTED})"|(\S*))`, 'g');
const ADDRESS = /(?<!\S)(?:\d+(?:\.\d+){3}|[\da-f]{4}:[\da-f]*:[\da-f]*|::\S+(?=:\d+ )|::\S+)/;
const HOST = /(?:^|\s)(?:(?:host|vhost|sn|server)=)?"?((?:[a-z\d-]{1,63}\.){1,6}[a-z]{2,20})(?::\d+)?"?(?!\S)/i;
const NAMED_TIME = / (?:rt|request_time|duration)[=:] ?"?([\d.]+[nµum]?s?)/;
const UNIT_MS: Readonly<Record<string, number>> = { ns: 1e-6, µs: 1e-3, us: 1e-3, ms: 1, s: 1_000 };

function msOf(text: string | undefined, usualUnit: string): number | null {
  const [, figure, unit = usualUnit] = /^(\d{1,15}(?:\.\d+)?(?:e-\d+)?) ?([nµum]?s)?$/.exec(text ?? '') ?? [];
  return figure === undefined ? null : Number(figure) * (UNIT_MS[unit] ?? 1);
}

/** A bare fraction is nginx's seconds. A whole number after the size is Apache's microseconds, unless a second one makes both sizes. */
function timeIn(tail: string): number | null {
  const bare = tail.replace(QUOTES, (quoted) => (/^"\d+\.\d{3}"$/.test(quoted) ? quoted.slice(1, -1) : ''));
  const time = NAMED_TIME.exec(bare) ?? / (\d+(?:\.\d+)? ?[nµum]?s|\d+\.\d{3,})(?!\S)/.exec(bare);
  return time === null ? msOf(/^ [\d-]+ +(\d+)$/.exec(bare)?.[1], 'us') : msOf(time[1], 's');
}

function fromText(parts: Readonly<Record<string, string | undefined>>): Access {
  const { head = '', tail = '', method = '', path = '', name = '', end = '' } = parts;
  // The referrer and the user agent come first. Nothing in them may pass for a name.
  const [, agent = '', rest = tail] = HEADERS.exec(tail) ?? [];
  const address = ADDRESS.exec(head)?.[0] ?? '';
  // The name of a user or of a logger may have dots, too. So only the common log format may have a host without a key.
  const isCommon = address !== '' && head.includes('] ');
  const withHost = isCommon ? head.replace(/ - .*\[/, ' ') + rest : / (?:v?host|sn|server)=\S+/.exec(rest)?.[0];
  const hasLeft = /^C[QCH]/.test(end) || parts['status'] === '-1';
  return {
    method,
    path,
    status: hasLeft ? 499 : Number(parts['status']),
    isUnrouted: (parts['server'] === '<NOSRV>' && name === parts['front']) || /^ \d+ "-" "-" \d+ms$/.test(rest),
    ms: msOf(parts['ms'], 'ms') ?? (rest === '' ? null : timeIn(tail)),
    name: name || (/^ \d+ "([^"@]+)@\w+" /.exec(rest)?.[1] ?? ''),
    host: HOST.exec(withHost ?? '')?.[1] ?? '',
    address,
    agent,
  };
}

/** The usual names of each field, the best one first. */
const FIELDS = {
  status: ['DownstreamStatus', 'status', 'statusCode', 'status_code', 'response_code', 'response_status'],
  method: ['RequestMethod', 'method', 'request_method', 'http_method', 'requestMethod'],
  path: ['RequestPath', 'request_uri', 'uri', 'path', 'url', 'requestUrl'],
  name: ['RouterName', 'server_name', 'backend_name'],
  host: ['host', 'http_host', 'vhost'],
  address: ['ClientHost', 'client_ip', 'remote_ip', 'remote_addr', 'remoteAddress', 'ip'],
  agent: ['User-Agent', 'user-agent', 'http_user_agent', 'user_agent'],
};
const TIMES = Object.entries({
  request_time: 's',
  Duration: 'ns',
  duration_ms: 'ms',
  responseTime: 'ms',
  latency_human: 's',
});

function fromFields(top: Readonly<Record<string, unknown>>): Access | null {
  const request = top['request'] ?? top['req'] ?? top['httpRequest'];
  const places = [top, request, top['res'] ?? top['response']].filter(isObject);
  const headers = isObject(request) ? [request['headers']].filter(isObject) : [];
  function field(names: readonly string[], among = places): string {
    for (const name of names)
      for (const place of among) {
        const value: unknown = Array.isArray(place[name]) ? place[name][0] : place[name];
        if (typeof value === 'string' || typeof value === 'number') return String(value);
      }
    return '';
  }
  const words = typeof request === 'string' ? request.split(' ', 2) : [];
  const path = words[1] ?? field(FIELDS.path);
  const status = field(FIELDS.status);
  const isCaddy = 'resp_headers' in top;
  const isStatus = /^[1-5]\d\d$/.test(status) || (isCaddy && status === '0');
  // A whole URL is that of a request which the program has made. Caddy logs a failure twice, and the copy with `err_id` has its cause.
  if (!path.startsWith('/') || !isStatus || 'err_id' in top) return null;
  const [time = 'duration', unit = isCaddy ? 's' : 'ms'] = TIMES.find(([name]) => name in top) ?? [];
  const ms = msOf(field([time]), unit);
  return {
    method: field(FIELDS.method) || (words[0] ?? ''),
    path,
    // Caddy writes 0 at once for an unknown site, and after a wait if the client has left.
    status: status === '0' && (ms ?? 0) > 100 ? 499 : Number(status),
    isUnrouted: 'DownstreamStatus' in top && !('RouterName' in top),
    ms,
    name: field(FIELDS.name).replace(/@.*|^[_-]$/, ''),
    host: HOST.exec(field(FIELDS.host))?.[1] ?? '',
    address: field(FIELDS.address),
    agent: field(FIELDS.agent, [...places, ...headers]),
  };
}

/** Returns null for any other line. */
export function parseAccessLine(line: string): Access | null {
  if (line.length > LENGTH_MAX || !line.includes('/')) return null;
  const text = line.replace(COLOURS, '').trimEnd();
  if (text.endsWith('}') && /status|response_code/i.test(text)) {
    try {
      return fromFields(JSON.parse(text.slice(text.indexOf('{'))) as Record<string, unknown>);
    } catch {
      // It may be a line of text that ends with a brace.
    }
  }
  for (const format of FORMATS) {
    const parts = format.exec(text)?.groups;
    // Python's urllib3 logs its own requests like this, after their origin.
    if (parts !== undefined) return /:\/\/\S+ $/.test(parts['head'] ?? '') ? null : fromText(parts);
  }
  if (!text.includes('status=')) return null;
  return fromFields(
    Object.fromEntries(Array.from(text.matchAll(PAIRS), ([, key = '', quoted, bare]) => [key, quoted ?? bare])),
  );
}
