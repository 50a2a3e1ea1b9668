// Reads a line of an access log without knowing its format. A request is a method with a path, and the status that stands nearest to them:
//
//   head   GET [scheme, host] /path [HTTP/1.1]   tail
//
// Visitors write parts of each line, so no pattern may backtrack far.
import type { Millis } from '../../base/ids.ts';
import { fromFields } from './access-fields.ts';
import { type Access, HOST, msOf } from './access.ts';

export type { Access };

const LENGTH_MAX = 16_384;
const QUOTED = String.raw`[^"\\]*(?:\\.[^"\\]*)*`;
/** With its protocol, a request may have any method and target. */
const WHOLE_REQUEST = /(?<![^\s"'[|,;])(?<method>[A-Z]{3,12}) (?<path>(?:[^"\\ ]|\\.){1,8192}) HTTP\/[\d.]+["'\]]?/;
const LOOSE_REQUEST =
  /(?<![^\s"'[|,;])(?<method>GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)(?<gap>[\s"'\]|,;]{1,9}(?:[\w.:-]{1,255}[\s"'|,;]{1,9}){0,2})(?=\/)/;
/** The common log format, for bytes that were no request. */
const NO_REQUEST = new RegExp(String.raw`^[^"]{0,300}\d\] "${QUOTED}" (4\d\d) [\d-]`);
/** The fields of HAProxy before the request. They say why a request has failed, and for which backend. */
const HAPROXY =
  /\] (?<front>[^\s~]+)~? (?<name>[^\s/]+)\/(?<server>\S+) (?:-?\d+\/){4}\+?(?<ms>\d+) (?<status>-1|\d{3}) \+?(?<bytes>\S+) \S+ \S+ (?<end>\S\S)[^"]*"(?<method>[^\s"]+) ?(?<path>[^\s"]*)/;
/** Only the codes that are in use, so that fewer sizes pass for one. */
const STATUS = /^(?:status=)?(10[0-3]|20[0-8]|226|30[0-8]|4\d\d|50\d|51[01]|52\d|530|59[89])$/;
const SEPARATORS = /[\s|,;"'()[\]]+/;
const COLOURS = new RegExp(String.raw`\x1b\[[\d;]*m`, 'g');
const QUOTES = new RegExp(`"${QUOTED}(?:"|$)`, 'g');
const HEADERS = new RegExp(`^[^"]*"(${QUOTED})" "(${QUOTED})"(.*)`);
const PAIRS = new RegExp(String.raw`(?:^|\s)([\w.]+)=(?:"(${QUOTED})"|(\S*))`, 'g');
const TABBED_PAIRS = /(?:^|\t)(\w+):([^\t]*)/g;
const ADDRESS = /(?<![^\s"[|,;@])(?:\d+(?:\.\d+){3}|[\da-f]{4}:[\da-f]*:[\da-f]*|::\S+(?=:\d+ )|::\S+)/;
const NAMED_TIME = / (?:rt|request_time|duration)[=:] ?"?([\d.]+[nµum]?s?)/;
const TIME_WITH_UNIT = /[\s|,;](\d+(?:\.\d+)? ?[nµum]?s(?:ecs)?)(?![^\s|,;])/;
const SECONDS = /[\s|,;](\d+\.\d{3,})(?![^\s|,;])/;
const COMMON_TIME = /(\d\d)\/([A-Z][a-z]{2})\/(\d{4}):(\d\d:\d\d:\d\d [+-]\d{4})/;
const ISO_TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)/;

const wordsOf = (text: string): string[] => text.split(SEPARATORS).filter(Boolean);
const isPlainWord = (word: string): boolean => /^[a-z]+:?$/i.test(word);

/** A bare fraction is nginx's seconds. A last whole number is Apache's microseconds, unless it makes a pair of sizes. */
function durationIn(head: string, tail: string): number | null {
  const bare = tail.replace(QUOTES, (quoted) => (/^"\d+\.\d{3}"$/.test(quoted) ? quoted.slice(1, -1) : ''));
  const time = NAMED_TIME.exec(bare) ?? TIME_WITH_UNIT.exec(bare) ?? SECONDS.exec(bare) ?? TIME_WITH_UNIT.exec(head);
  if (time !== null) return msOf(time[1], 's');
  return msOf(/^ \d+ [\d-]+ +(?:\d+ \d+ )?(\d+)$/.exec(bare)?.[1], 'us');
}

/** Returns the words from the status on. It follows the protocol or the request, or else leads the figures before the request. */
function fromStatus(head: string, gap: string, tail: string): string[] | null {
  const unquoted = /^\s*"\d{3}"/.test(tail) ? tail : (tail.split('"', 1)[0] ?? '');
  const after = wordsOf(unquoted.slice(0, 200).replace(/.*HTTP\/[\d.]+/, '')).slice(0, 4);
  const before = wordsOf(head.slice(-200)).slice(-5);
  const figures = before.slice(before.findLastIndex(isPlainWord) + 1);
  // A proxy that logs the scheme lists the answers of its upstreams before its own.
  if (/\bhttps?\b/.test(gap))
    figures.splice(
      0,
      Math.max(
        0,
        figures.findLastIndex((word) => STATUS.test(word)),
      ),
    );
  // A server may invent a status. It then stands in the usual place, and the size follows.
  if (/^[5-9]\d\d$/.test(after[0] ?? '') && /^\d+$/.test(after[1] ?? '') && !figures.some((word) => STATUS.test(word)))
    return after;
  for (const words of [after.slice(0, 1), figures, after]) {
    const at = words.findIndex((word) => STATUS.test(word));
    if (at >= 0) return (words === figures ? figures : after).slice(at);
  }
  return null;
}

function findRequest(text: string) {
  const whole = WHOLE_REQUEST.exec(text);
  const found = whole ?? LOOSE_REQUEST.exec(text);
  if (found === null) return null;
  const { method = '', gap = '' } = found.groups ?? {};
  const after = text.slice(found.index + found[0].length);
  const [loosePath = ''] = whole ? [] : after.split(/[,;]/.test(gap) ? /[\s"|,;]/ : /[\s"|]/, 1);
  return {
    method,
    gap,
    path: found.groups?.['path'] ?? loosePath,
    head: text.slice(0, found.index),
    tail: after.slice(loosePath.length).replace(/^"/, ''),
    isWhole: whole !== null,
  };
}

const UNKNOWN = {
  method: '',
  path: '',
  isUnrouted: false,
  ms: null,
  bytes: 0,
  name: '',
  host: '',
  address: '',
  agent: '',
};

function fromText(text: string): Access | null {
  const request = findRequest(text);
  const refusal = request?.isWhole ? undefined : NO_REQUEST.exec(text)?.[1];
  if (refusal !== undefined && !text.includes(`] "${request?.method} /`))
    return { ...UNKNOWN, status: Number(refusal) };
  if (request === null) return null;
  const { method, gap, path, head, tail } = request;
  const [status = '', size = ''] = fromStatus(head, gap, tail) ?? [];
  // The referrer and the user agent come first. Nothing in them may pass for a name.
  const [, first = '', second = '', rest = tail] = HEADERS.exec(tail) ?? [];
  const address = (ADDRESS.exec(head) ?? ADDRESS.exec(tail.replace(QUOTES, '')))?.[0] ?? '';
  // A program may log the requests that it makes itself: in a sentence, or after their origin.
  if (status === '' || /:\/\/\S+ "?$/.test(head) || (!request.isWhole && address === '' && wordsOf(head).length > 3))
    return null;
  // Apache's ssl_request_log repeats each request with its size alone.
  if (/ TLSv[\d.]+ \S+ "$/.test(head) && /^ \d+$/.test(tail)) return { ...UNKNOWN, status: 0 };
  // The name of a user or of a logger may have dots, too. So only the common log format may have a host without a key.
  const isCommon = ADDRESS.test(head) && head.includes('] ');
  const withHost = isCommon ? head.replace(/ - .*\[/, ' ') + rest : / (?:v?host|sn|server)=\S+/.exec(rest)?.[0];
  return {
    method,
    path,
    status: Number(status.slice(-3)),
    isUnrouted: /^ \d+ "-" "-" \d+ms$/.test(rest),
    ms: durationIn(head, tail),
    bytes: Number(/^\d+$/.test(size) ? size : /\[Length (\d+)/.exec(tail)?.[1]) || 0,
    name: /^ \d+ "([^"@]+)@\w+" /.exec(rest)?.[1] ?? '',
    host: (HOST.exec(gap) ?? HOST.exec(withHost ?? ''))?.[1] ?? '',
    address,
    agent: (/^(?:-$|https?:)/.test(second) ? first : second) + (/^ "([\d.:a-f]{7,})[",]/.exec(rest)?.[1] ?? ''),
  };
}

function fromHaproxy(text: string): Access | null {
  const found = HAPROXY.exec(text);
  if (found === null) return null;
  const { method = '', path = '', name = '', end = '', status, server, front, ms, bytes } = found.groups ?? {};
  return {
    ...UNKNOWN,
    method,
    path,
    status: /^C[QCH]/.test(end) || status === '-1' ? 499 : Number(status),
    isUnrouted: server === '<NOSRV>' && name === front,
    ms: msOf(ms, 'ms'),
    bytes: Number(bytes) || 0,
    name,
    address: ADDRESS.exec(text.slice(0, found.index))?.[0] ?? '',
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
  const access = fromHaproxy(text) ?? fromText(text);
  if (access !== null || !/status=|\tstatus:/.test(text)) return access;
  const pairs = text.matchAll(text.includes('status=') ? PAIRS : TABBED_PAIRS);
  return fromFields(Object.fromEntries(Array.from(pairs, ([, key = '', quoted, bare]) => [key, quoted ?? bare])));
}

/** Returns NaN unless the line has a time with its zone. */
export function timeOfLine(line: string): Millis {
  const common = COMMON_TIME.exec(line);
  return Date.parse(common === null ? (ISO_TIME.exec(line)?.[0] ?? '') : common.slice(1).join(' '));
}
