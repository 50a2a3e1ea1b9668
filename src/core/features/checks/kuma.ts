// Translates the monitors of Uptime Kuma into checks. A monitor is left out if its check would mean something else.
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { durationText } from '../../base/text/units.ts';
import { type Check, parseCheck } from './check.ts';
import { boundsOf } from './expect.ts';

/** Returns a field, or ''. Names are in lower case, without underscores: the database has `ignore_tls`, and a backup `ignoreTls`. */
type Monitor = (field: string) => string;
type Note = (text: string) => void;

export type Imported = { readonly name: string } & ({ check: Check; notes: string[] } | { reason: string });

const { everyMaxMs, timeoutMaxMs, retriesMax, retryMs, titleMax } = limits.checks;
const DEPTH_MAX = 20;
const STATUSES_MAX = 500;
const isOn = (text: string): boolean => !['', '0', 'false', 'none', '[]'].includes(text);
const bracketed = (host: string): string => host.trim().replace(/^[\da-f]*:[\da-f:.]*$/i, '[$&]');

function refuse(reason: string): never {
  throw invalidArgument('monitor', reason);
}

function monitorOf(row: object): Monitor {
  const plain = (name: string) => name.toLowerCase().replace(/_json$|_/g, '');
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
  const fields = new Map(Object.entries(row).map(([name, value]) => [plain(name), text(value ?? '')]));
  return (field) => fields.get(field) ?? '';
}

function jsonIn(monitor: Monitor, field: string): unknown {
  try {
    return JSON.parse(monitor(field).trim() || 'null');
  } catch {
    return refuse(`its field "${field}" is not JSON`);
  }
}

/** Kuma follows a redirect even if it accepts its status, and a check does not. So such a status must not be listed. */
function statusOf(monitor: Monitor, note: Note): string[] {
  const listed = [jsonIn(monitor, 'acceptedstatuscodes') ?? '200-299'].flat().map(String);
  if (listed.length > STATUSES_MAX) refuse(`it lists more than ${STATUSES_MAX} statuses`);
  const bounds = listed.map(boundsOf);
  const follows = monitor('maxredirects') !== '0';
  const accepts = (code: number) => bounds.some(([first, last]) => first <= code && code <= last);
  if (!follows && !(accepts(301) && accepts(302))) note('It follows each redirect whose status is not accepted.');
  const ranges: [first: number, last: number][] = [];
  for (let code = 100; code < 600; code++)
    if (accepts(code) && !(follows && [301, 302, 303, 307, 308].includes(code)))
      ranges.push([ranges.at(-1)?.[1] === code - 1 ? (ranges.pop()?.[0] ?? code) : code, code]);
  if (ranges.length === 0) refuse('it accepts no status that it can get');
  return ranges.map((range) => [...new Set(range)].join('-'));
}

function pageOf(monitor: Monitor, note: Note): object {
  const login = monitor('authmethod');
  if (!['', 'null', 'basic', 'bearer'].includes(login) && (login !== 'mtls' || isOn(monitor('tlscert'))))
    refuse(`a check cannot log in by ${login}`);
  if (isOn(monitor('proxyid'))) refuse('a check uses no proxy');
  const body = monitor('body').trim();
  const bytes = new TextEncoder().encode(`${monitor('basicauthuser')}:${monitor('basicauthpass')}`);
  const basic = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  const types: Record<string, string> = { form: 'application/x-www-form-urlencoded', xml: 'text/xml; charset=utf-8' };
  const headers = Object.entries({
    ...(body !== '' && { 'Content-Type': types[monitor('httpbodyencoding')] ?? 'application/json' }),
    ...(login === 'basic' && { Authorization: `Basic ${basic}` }),
    ...(login === 'bearer' && { Authorization: `Bearer ${monitor('bearertoken')}` }),
    ...(jsonIn(monitor, 'headers') as object),
  });
  const keyword = monitor('type') === 'keyword' ? monitor('keyword') : '';
  if (/"[:,]|[{[,:]"/.test(keyword)) note('Unlike in Kuma, its keyword must have the spaces of the JSON as sent.');
  return {
    url: monitor('url'),
    method: monitor('method'),
    body,
    // Of two headers whose names differ only in case, the later one counts.
    headers: Object.fromEntries(new Map(headers.map((header) => [header[0].toLowerCase(), header])).values()),
    expect: { status: statusOf(monitor, note), [isOn(monitor('invertkeyword')) ? 'absent' : 'text']: keyword },
    insecure: isOn(monitor('ignoretls')),
    ca: login === 'mtls' ? monitor('tlsca') : '',
  };
}

function dnsOf(monitor: Monitor, note: Note): object {
  const type = monitor('dnsresolvetype') || 'A';
  const [server = '', ...others] = monitor('dnsresolveserver').match(/[^\s,]+/g) ?? [];
  if (others.length > 0) note(`It asks only the first server, ${server}.`);
  const host = monitor('hostname').trim();
  const name = type === 'PTR' ? `${host.split('.').reverse().join('.')}.in-addr.arpa` : host;
  const [rule, ...more] = [jsonIn(monitor, 'conditions')].flat().filter(isObject);
  const isSame = rule?.['operator'] === (/^A+$/.test(type) ? 'equals' : 'contains') && more.length === 0;
  if (rule !== undefined && !isSame) note('Its conditions are left out: any record is enough.');
  const url = `dns://${bracketed(server)}:${monitor('port') || 53}/${name}?type=${type}`;
  return { url, expect: { text: isSame ? rule?.['value'] : '' } };
}

function serviceOf(monitor: Monitor, note: Note): object {
  const [type, port, security] = ['type', 'port', 'smtpsecurity'].map(monitor);
  const host = bracketed(monitor('hostname'));
  if (type === 'http' || type === 'keyword') return pageOf(monitor, note);
  if (type === 'dns') return dnsOf(monitor, note);
  if (type === 'ping' && !/^(?:56)?$/.test(monitor('packetsize'))) note('Its size of packets is left out.');
  if (type === 'ping') return { url: `ping://${host}` };
  if (type !== 'port' && type !== 'smtp') refuse(`vedette has no check of the type "${type}"`);
  if (isOn(monitor('expectedtlsalert'))) refuse('a check cannot expect an alert of TLS');
  const readsCertificate = isOn(monitor('expirynotification')) && (security === 'secure' || security === 'starttls');
  const isMore = type === 'smtp' || readsCertificate;
  const starts = type === 'smtp' || port === '25' || port === '587' ? 'smtp' : port === '143' ? 'imap' : 'tcp';
  const scheme = security === 'secure' ? (type === 'smtp' ? 'smtps' : 'tls') : security === 'starttls' ? starts : 'tcp';
  if (isMore && scheme === 'tcp') note('It only checks that the port accepts a connection.');
  else if (isMore && type === 'port') note('Unlike in Kuma, it is down if the certificate is invalid.');
  return { url: `${isMore ? scheme : 'tcp'}://${host}:${port || 25}` };
}

function definitionOf(monitor: Monitor, note: Note): object {
  if (isOn(monitor('upsidedown'))) refuse('it is upside down, and a check cannot expect a failure');
  const msOf = (field: string) => Math.round(1000 * Number(monitor(field)));
  const retries = Number(monitor('maxretries'));
  const apartMs = msOf('retryinterval') || msOf('interval');
  if (monitor('type') === 'push') {
    note('The scheduled job must call a new URL, which "vedette checks url NAME" prints.');
    // Kuma waits one second more than its interval, and then for its retries.
    return { heartbeat: durationText(msOf('interval') + 1000 + retries * apartMs) };
  }
  const service = serviceOf(monitor, note);
  function limited(what: string, ms: number, maxMs: number): string {
    if (ms > maxMs) note(`Its ${what} is ${durationText(maxMs)}, not ${durationText(ms)}.`);
    return durationText(Math.min(ms, maxMs));
  }
  const retriesText = durationText(Math.min(retries, retriesMax) * retryMs);
  if (retries > 0) note(`Its retries end after ${retriesText}, not ${durationText(retries * apartMs)}.`);
  const hasTimeout = 'method' in service || (monitor('type') === 'ping' && isOn(monitor('pingcount')));
  return {
    ...service,
    every: limited('interval', msOf('interval'), everyMaxMs),
    timeout: hasTimeout ? limited('timeout', msOf('timeout') || 0.8 * msOf('interval'), timeoutMaxMs) : undefined,
    retries: Math.min(retries, retriesMax),
  };
}

const LOST = Object.entries({
  description: 'description',
  resendinterval: 'interval of reminders',
  ipfamily: 'choice of IPv4 or IPv6',
  cachebust: 'cache buster',
  domainexpirynotification: "warning of the domain's expiry",
});

/** The same file always gives the same names. A group gives its name to the titles of its monitors, and pauses them. */
export function translateMonitors(rows: readonly object[]): Imported[] {
  const monitors = rows.map(monitorOf).sort((a, b) => Number(a('id')) - Number(b('id')));
  const byId = new Map(monitors.map((monitor) => [monitor('id'), monitor]));
  const taken = new Set<string>();
  return monitors.map((monitor) => {
    const letters = monitor('name').normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
    const words = (letters.match(/[a-z\d][\w.]*/g) ?? ['monitor', monitor('id')]).join('-').slice(0, 50);
    if (monitor('type') === 'group') return { name: words, reason: 'it is a group, which gives only titles' };
    const name = taken.has(words) ? `${words}-${monitor('id')}` : words;
    taken.add(name);
    const path = new Set([monitor]);
    // This loop also visits the parents that it adds.
    for (const child of path)
      if (path.add(byId.get(child('parent')) ?? child).size > DEPTH_MAX + 1)
        return { name, reason: `it is inside more than ${DEPTH_MAX} groups` };
    const names = [...path].reverse().map((one) =>
      one('name')
        .slice(-titleMax)
        .replace(/[\s\p{Cc}]+/gu, ' '),
    );
    const paused = [...path].some((one) => !isOn(one('active') || '1'));
    const notes = LOST.filter(([field]) => isOn(monitor(field))).map(([, what]) => `Its ${what} is left out.`);
    if ([...path].every((one) => one('notificationidlist') === '{}'))
      notes.push('It has no notifications in Kuma, but here it alerts. A silence keeps it quiet.');
    try {
      const definition = definitionOf(monitor, (text) => void notes.push(text));
      return { name, notes, check: parseCheck({ ...definition, title: names.join(' / ').slice(-titleMax), paused }) };
    } catch (error) {
      if (error instanceof VedetteError) return { name, reason: error.message };
      throw error;
    }
  });
}
