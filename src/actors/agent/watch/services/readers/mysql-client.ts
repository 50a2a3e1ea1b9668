// Logs in to MySQL or MariaDB, and runs one query at a time. A whole driver would take most of the memory that the agent may add.
//
// Invariants
//   1. The client offers no reading of local files, and no second statement in a query.
//   2. A password is sent as plain text only through a Unix socket.
import { createHash, publicEncrypt } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { limits } from '../../../../../core/base/limits.ts';
import {
  checked,
  type Greeting,
  isEnd,
  parseColumn,
  parseGreeting,
  parseRow,
  parseSwitch,
  type Row,
  WrongPacket,
} from '../../../../../core/host/services/mysql-packets.ts';

export interface Login {
  readonly user: string;
  readonly password: string;
  readonly isUnixSocket: boolean;
}

/** The account needs a way to log in that this client lacks. The message is the name of its plugin. */
export class UnknownPlugin extends Error {}

/** Long passwords, version 4.1 of the protocol and of its login, and plugins. */
const CAPABILITIES = 0x1 | 0x200 | 0x8000 | 0x8_0000;
const UTF8MB4 = 45;
const QUIT = 1;
const QUERY = 3;
const NATIVE = 'mysql_native_password';
const SHA2 = 'caching_sha2_password';
const { infoBytesMax } = limits.services;

const hash = (name: string, ...parts: Uint8Array[]): Buffer => createHash(name).update(Buffer.concat(parts)).digest();
const masked = (bytes: Uint8Array, mask: Uint8Array) => bytes.map((byte, at) => byte ^ (mask[at % mask.length] ?? 0));
const word = (text: string): Buffer => Buffer.from(`${text}\0`);

function proofOf(password: string, { plugin, salt }: Omit<Greeting, 'version'>): Uint8Array {
  // MariaDB takes a signature of another length for a broken handshake, which counts against the host.
  if (password === '' && plugin === 'client_ed25519') return new Uint8Array(64);
  if (password === '' || plugin === 'auth_socket') return new Uint8Array();
  if (plugin !== NATIVE && plugin !== SHA2) throw new UnknownPlugin(plugin);
  const name = plugin === SHA2 ? 'sha256' : 'sha1';
  const once = hash(name, Buffer.from(password));
  const twice = hash(name, once);
  return masked(once, plugin === SHA2 ? hash(name, twice, salt) : hash(name, salt, twice));
}

export class MysqlClient {
  readonly #socket: Duplex;
  readonly #pieces: AsyncIterator<Buffer>;
  #buffer: Buffer = Buffer.alloc(0);
  #sequence = 0;
  /** The bytes that the login, or the answer to the current query, may still have. */
  #room: number = infoBytesMax;
  /** As the greeting has it, such as `10.11.6-MariaDB`; '' before that. */
  version = '';

  constructor(socket: Duplex) {
    this.#socket = socket;
    this.#pieces = socket[Symbol.asyncIterator]();
  }

  async logIn({ user, password, isUnixSocket }: Login): Promise<void> {
    const greeting = parseGreeting(await this.#receive());
    this.version = greeting.version;
    let way = { plugin: greeting.plugin === SHA2 ? SHA2 : NATIVE, salt: greeting.salt };
    const head = Buffer.alloc(32);
    head.writeUInt32LE(CAPABILITIES);
    head.writeUInt32LE(infoBytesMax, 4);
    head[8] = UTF8MB4;
    const proof = proofOf(password, way);
    this.#send(head, word(user), Uint8Array.of(proof.length), proof, word(way.plugin));
    let answer = await this.#receive();
    // MariaDB tries each plugin of an account in turn.
    while (answer[0] === 0xfe) {
      way = parseSwitch(answer);
      this.#send(proofOf(password, way));
      answer = await this.#receive();
    }
    if (answer[0] === 1) {
      // The first login after a start of the server needs the password itself.
      if (answer[1] === 4) this.#send(isUnixSocket ? word(password) : await this.#encrypted(password, way.salt));
      answer = await this.#receive();
    }
    if (answer[0] !== 0) throw new WrongPacket('the login has no result');
  }

  /** The names of the columns are in lower case. @throws ServerError, after which the connection still works. */
  async query(sql: string): Promise<Row[]> {
    this.#sequence = 0;
    this.#room = infoBytesMax;
    this.#send(Uint8Array.of(QUERY), Buffer.from(sql));
    const [count] = await this.#receive();
    if (count === 0) return [];
    if (count === 0xfb) throw new WrongPacket('it asks for a file');
    const columns = await this.#untilEnd(parseColumn);
    return this.#untilEnd((packet) => parseRow(packet, columns));
  }

  quit(): void {
    this.#sequence = 0;
    this.#send(Uint8Array.of(QUIT));
  }

  async #encrypted(password: string, salt: Uint8Array): Promise<Uint8Array> {
    this.#send(Uint8Array.of(2));
    const key = Buffer.from((await this.#receive()).subarray(1));
    return publicEncrypt(key, masked(word(password), salt));
  }

  async #untilEnd<Item>(parse: (packet: Uint8Array) => Item): Promise<Item[]> {
    const items: Item[] = [];
    for (let packet = await this.#receive(); !isEnd(packet); packet = await this.#receive()) items.push(parse(packet));
    return items;
  }

  #send(...parts: Uint8Array[]): void {
    const packet = Buffer.concat([Buffer.alloc(4), ...parts]);
    packet.writeUIntLE(packet.length - 4, 0, 3);
    packet[3] = this.#sequence++;
    this.#socket.write(packet);
  }

  async #receive(): Promise<Uint8Array> {
    const head = await this.#take(4);
    if (this.version === '' && head[3] !== 0) throw new WrongPacket('it has no greeting');
    this.#sequence = (head[3] ?? 0) + 1;
    return checked(await this.#take(head.readUIntLE(0, 3)));
  }

  async #take(length: number): Promise<Buffer> {
    if ((this.#room -= length) < 0) throw new Error('its answer is too long');
    while (this.#buffer.length < length) {
      const piece = await this.#pieces.next();
      if (piece.done === true) throw new Error('it closed the connection');
      this.#buffer = Buffer.concat([this.#buffer, piece.value]);
    }
    const taken = this.#buffer.subarray(0, length);
    this.#buffer = this.#buffer.subarray(length);
    return taken;
  }
}
