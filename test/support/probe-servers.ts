// Services on loopback for checks to run against: a web site, servers with good and bad certificates, and a DNS server.
import 'reflect-metadata';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import * as x509 from '@peculiar/x509';
import { DAY_MS } from '../../src/core/base/text/units.ts';

/** The connections that the servers have accepted, and those that are still open. */
export const connections = { total: 0, open: new Set<Socket>() };

/** Returns the port. The server does not keep the process alive. */
async function listen(server: Server, host = '127.0.0.1', port = 0): Promise<number> {
  server.on('connection', (socket: Socket) => {
    connections.total++;
    connections.open.add(socket);
    socket.on('error', () => {}).on('close', () => connections.open.delete(socket));
  });
  await once(server.listen(port, host).unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** A server that says this to each request and hangs up; or, without a text, one that says nothing. */
export const startRaw = (answer?: string): Promise<number> =>
  listen(createTcpServer((socket) => socket.on('data', () => answer === undefined || socket.end(answer))));

export const startTalking = (talk: (socket: Socket) => void): Promise<number> => listen(createTcpServer(talk));

/** A mail server that greets with the first text, answers each command with the next, and begins TLS after the last. */
export const startMail = ({ cert, key }: Issued, texts: readonly string[], heard: string[] = []): Promise<number> =>
  startTalking((socket) => {
    const left = [...texts];
    const hear = (line: Buffer) => heard.push(line.toString().trim());
    function answer(): void {
      socket.write(`${left.shift()}\r\n`);
      if (left.length > 0) return void socket.once('data', hear).once('data', answer);
      const secure = new TLSSocket(socket, { isServer: true, cert, key }).on('error', () => {});
      secure.on('data', hear).on('data', () => secure.end('bye\r\n'));
    }
    answer();
  });

/** Like `startMail`, but TLS comes first. It hangs up after the last text. */
export const startSecureMail = (
  { cert, key }: Issued,
  texts: readonly string[],
  heard: string[] = [],
): Promise<number> =>
  startTalking((socket) => {
    const left = [...texts];
    const secure = new TLSSocket(socket, { isServer: true, cert, key }).on('error', () => {});
    const answer = () => secure[left.length > 1 ? 'write' : 'end'](`${left.shift()}\r\n`);
    secure.on('data', (line: Buffer) => heard.push(line.toString().trim())).on('data', answer);
    secure.once('secure', answer);
  });

export async function closedPort(): Promise<number> {
  const server = createTcpServer();
  const port = await listen(server);
  await once(server.close(), 'close');
  return port;
}

const PAGE = `${'<p>filler</p>'.repeat(200)}<p>Grüße aus Köln</p>`;
const PACKERS = { gzip: gzipSync, deflate: deflateSync, br: brotliCompressSync };

/** The first part of the path chooses the behaviour, and the query is its argument. */
const site: RequestListener = (request, response) => {
  const { url = '', headers, method } = request;
  const [, path, argument = ''] = /^\/([^?]*)\??(.*)/.exec(url) ?? [];
  if (path === '') response.end(PAGE);
  else if (path === 'status') response.writeHead(Number(argument)).end();
  else if (path === 'moved') response.writeHead(302, { Location: argument || url }).end();
  else if (path === 'hops')
    response.writeHead(307, { Location: argument === '1' ? '/' : `?${Number(argument) - 1}` }).end();
  else if (path === 'echo') response.end(`${headers.authorization} ${String(headers['x-key'])} ${headers.host}.`);
  else if (path === 'request')
    void textOf(request).then((body) => response.end(`${method} ${headers['content-type']} <${body}>`));
  else if (path === 'kept') response.writeHead(307, { Location: argument }).end();
  else if (path === 'stream') response.write('on air');
  else if (path === 'cookie' && headers.cookie === 'seen=1') response.end();
  else if (path === 'cookie') response.writeHead(302, { Location: url, 'Set-Cookie': 'seen=1; Path=/' }).end();
  else if (path === 'packed')
    response.writeHead(200, { 'Content-Encoding': argument }).end(PACKERS[argument as keyof typeof PACKERS](PAGE));
  else if (path === 'damaged') response.writeHead(200, { 'Content-Encoding': argument }).end(PAGE);
  else if (path === 'bomb')
    response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync(`${' '.repeat(20_000_000)}end`));
  else if (path === 'latin1')
    response.writeHead(200, { 'Content-Type': 'text/html; charset=ISO-8859-1' }).end(Buffer.from(PAGE, 'latin1'));
  else if (path === 'meta') response.end(Buffer.from(`<meta charset="windows-1252">${PAGE}`, 'latin1'));
  else if (path === 'bytes') {
    for (const byte of Buffer.from(PAGE)) response.write(Buffer.of(byte));
    response.end();
  } else if (path === 'endless') {
    const more = () => response.write(Buffer.alloc(100_000, 'x'));
    response.on('drain', more);
    more();
  } else if (path === 'large-headers') response.writeHead(200, { 'X-Policy': 'x'.repeat(40_000) }).end();
  else if (path === 'cut') response.write('half', () => response.socket?.end());
  else if (path === 'stalled') response.writeHead(200, { 'Content-Length': 8 }).write('half');
  else if (path === 'slow') setTimeout(() => response.end(), Number(argument));
  else if (path !== 'silent') response.writeHead(404).end();
};

export const startSite = (host?: string, port?: number): Promise<number> => listen(createServer(site), host, port);

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const TODAY = Math.floor(Date.now() / 1000) * 1000;
export const inDays = (days: number): number => TODAY + days * DAY_MS;

export interface Issued {
  /** PEM of the certificate and of its issuers, without a root that is not the certificate itself. */
  readonly cert: string;
  readonly key: string;
  readonly subject: string;
  readonly isRoot: boolean;
  readonly keys: CryptoKeyPair;
}

/** Without `hosts`, it is an authority. Without `by`, it is self-signed. */
export async function issue(
  name: string,
  options: { readonly days: number; readonly from?: number; readonly hosts?: readonly string[]; readonly by?: Issued },
  sameKeyAs?: Issued,
): Promise<Issued> {
  const { days, from = -100, hosts, by } = options;
  const keys = sameKeyAs?.keys ?? (await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']));
  const { publicKey, privateKey } = keys;
  const subject = `CN=${name}`;
  const names = (hosts ?? []).map((value) => ({ type: /^[\d.]+$|:/.test(value) ? 'ip' : 'dns', value }) as const);
  const certificate = await x509.X509CertificateGenerator.create({
    ...{ subject, issuer: by?.subject ?? subject, publicKey, signingKey: by?.keys.privateKey ?? privateKey },
    ...{ signingAlgorithm: ALGORITHM, notBefore: new Date(inDays(from)), notAfter: new Date(inDays(days)) },
    extensions: [
      hosts === undefined
        ? new x509.BasicConstraintsExtension(true, undefined, true)
        : new x509.SubjectAlternativeNameExtension(names),
    ],
  });
  return {
    cert: `${certificate.toString('pem')}\n${by === undefined || by.isRoot ? '' : by.cert}`,
    key: x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY'),
    ...{ subject, isRoot: by === undefined, keys },
  };
}

/** The names that clients have asked for in their handshakes, and the paths of their requests. */
export const seenOverTls = { names: [] as string[], paths: [] as string[] };

export function startSecureSite({ cert, key }: Pick<Issued, 'cert' | 'key'>): Promise<number> {
  const server = createHttpsServer({ cert, key }, site)
    .on('request', ({ url = '' }) => seenOverTls.paths.push(url))
    .on('secureConnection', (socket) => seenOverTls.names.push(String(Reflect.get(socket, 'servername'))));
  return listen(server);
}

const TYPES = { A: 1, NS: 2, CNAME: 5, SOA: 6, PTR: 12, MX: 15, TXT: 16, AAAA: 28, SRV: 33 };
type RecordType = keyof typeof TYPES;
/** The records of a type; a code of failure; or no answer at all. AAAA is written in 32 hexadecimal digits. */
export type Zone = Record<string, Partial<Record<RecordType, readonly string[] | 'silent'>> | number | 'silent'>;

const short = (value: number): Buffer => Buffer.of(value >> 8, value & 0xff);
const counted = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), Buffer.from(text)]);
const nameBytes = (name: string): Buffer => Buffer.concat([...name.split('.'), ''].map(counted));

function recordBytes(type: RecordType, text: string): Buffer {
  if (type === 'A') return Buffer.from(text.split('.').map(Number));
  if (type === 'AAAA') return Buffer.from(text, 'hex');
  if (type === 'TXT') return Buffer.concat(text.split('|').map(counted));
  const number = (word: string) => Buffer.concat([...(type === 'SOA' ? [short(0)] : []), short(Number(word))]);
  return Buffer.concat(text.split(' ').map((word) => (/^\d+$/.test(word) ? number(word) : nameBytes(word))));
}

/** Names that are not in the zone do not exist. `asked` has each question as `TYPE name`. */
export async function startDns(zone: Zone) {
  const asked: string[] = [];
  const socket = createSocket('udp4', (query, { address, port }) => {
    const labels: string[] = [];
    let at = 12;
    for (let length = query.readUInt8(at); length > 0; at += length + 1, length = query.readUInt8(at))
      labels.push(query.toString('latin1', at + 1, at + 1 + length));
    const name = labels.join('.').toLowerCase();
    const type = (Object.keys(TYPES) as RecordType[]).find((each) => TYPES[each] === query.readUInt16BE(at + 1)) ?? 'A';
    asked.push(`${type} ${name}`);
    const entry = zone[name] ?? 3;
    const records = typeof entry === 'object' ? (entry[type] ?? []) : [];
    if (entry === 'silent' || records === 'silent') return;
    const flags = 0x8580 + (typeof entry === 'number' ? entry : 0);
    const answers = records.flatMap((text) => {
      const data = recordBytes(type, text);
      return [...[0xc00c, TYPES[type], 1, 0, 300, data.length].map(short), data];
    });
    const head = [query.readUInt16BE(0), flags, 1, records.length, 0, 0].map(short);
    socket.send(Buffer.concat([...head, query.subarray(12, at + 5), ...answers]), port, address);
  });
  await once(socket.bind(0, '127.0.0.1').unref(), 'listening');
  return { address: `127.0.0.1:${socket.address().port}`, asked, close: () => once(socket.close(), 'close') };
}
