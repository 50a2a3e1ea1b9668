// Decodes the packets of MySQL and MariaDB that a login and a query in the text protocol need.

export type Row = Readonly<Record<string, string | null>>;

/** The packet is not what the protocol allows. */
export class WrongPacket extends Error {}

export class ServerError extends Error {
  readonly number: number;

  constructor(number: number, message: string) {
    super(message);
    this.number = number;
  }
}

export interface Greeting {
  readonly version: string;
  /** The random bytes with which a password is hashed. */
  readonly salt: Uint8Array;
  readonly plugin: string;
}

const decoder = new TextDecoder();
const NULL = 0xfb;
const SIZES: Readonly<Record<number, number>> = { 252: 2, 253: 3, 254: 8 };
const SALT_BYTES = 20;

class Fields {
  readonly #packet: Uint8Array;
  #at = 0;

  constructor(packet: Uint8Array) {
    this.#packet = packet;
  }

  bytes(length: number): Uint8Array {
    if (length > this.#packet.length - this.#at) throw new WrongPacket('a packet ends too early');
    return this.#packet.subarray(this.#at, (this.#at += length));
  }

  integer(length: number): number {
    return this.bytes(length).reduceRight((sum, byte) => sum * 256 + byte, 0);
  }

  /** A text that ends with a zero, or with the packet. */
  word(): string {
    const zero = this.#packet.indexOf(0, this.#at);
    const text = decoder.decode(this.#packet.subarray(this.#at, zero < 0 ? undefined : zero));
    this.#at = zero < 0 ? this.#packet.length : zero + 1;
    return text;
  }

  /** A text that begins with its length. */
  value(): string | null {
    const first = this.integer(1);
    if (first === NULL) return null;
    const size = SIZES[first];
    return decoder.decode(this.bytes(size === undefined ? first : this.integer(size)));
  }

  rest(): Uint8Array {
    return this.bytes(this.#packet.length - this.#at);
  }
}

/** Returns the packet, unless it is an error. @throws ServerError */
export function checked(packet: Uint8Array): Uint8Array {
  if (packet[0] !== 0xff) return packet;
  const fields = new Fields(packet.subarray(1));
  throw new ServerError(fields.integer(2), fields.word().replace(/^#.{5}/, ''));
}

export function parseGreeting(packet: Uint8Array): Greeting {
  const fields = new Fields(packet);
  if (fields.integer(1) !== 10) throw new WrongPacket('the greeting has another version');
  // MariaDB 10 puts this in front, for old replicas.
  const version = fields.word().replace(/^5\.5\.5-/, '');
  const first = fields.bytes(12).subarray(4);
  const second = fields.bytes(32).subarray(19);
  return { version, salt: Uint8Array.of(...first, ...second).subarray(0, SALT_BYTES), plugin: fields.word() };
}

/** The server asks for another way to log in. */
export function parseSwitch(packet: Uint8Array): Omit<Greeting, 'version'> {
  const fields = new Fields(packet.subarray(1));
  return { plugin: fields.word(), salt: fields.rest().subarray(0, SALT_BYTES) };
}

/** Returns the name in lower case. It follows those of the catalog, the database and two of the table. */
export function parseColumn(packet: Uint8Array): string {
  const fields = new Fields(packet);
  for (let skipped = 0; skipped < 4; skipped++) fields.value();
  return (fields.value() ?? '').toLowerCase();
}

export function parseRow(packet: Uint8Array, columns: readonly string[]): Row {
  const fields = new Fields(packet);
  return Object.fromEntries(columns.map((column) => [column, fields.value()]));
}

/** True for the packet after the last column, and that after the last row. */
export const isEnd = (packet: Uint8Array): boolean => packet[0] === 0xfe && packet.length < 9;
