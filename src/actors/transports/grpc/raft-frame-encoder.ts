// A faster encoder for frames with log entries. It computes the size first, and copies each payload once. The generated encoder copies it again
// for every enclosing message. The result is identical.
//
//   frame { raft { message { group, term, append { prevIndex, …, entry { term, kind, payload }, … } }, … } }
import { varintBytes, writeVarint } from '../../../core/base/varint.ts';
import { vedette } from '../../../core/data/proto/proto.ts';

type Message = vedette.v1.IRaftMessage;
type Append = vedette.v1.IAppendEntries;
type Entry = vedette.v1.IRaftEntry;

const { PeerFrame, RaftMessage } = vedette.v1;
/** The field numbers of proto/vedette/v1/peer.proto with their wire types. */
const RAFT = (3 << 3) | 2;
const BUNDLE = (17 << 3) | 2;
const MESSAGE = (1 << 3) | 2;
/** Fields 1 to 3 of any message, if they are integers. */
const NUMBER = { first: 1 << 3, second: 2 << 3, third: 3 << 3 } as const;
const APPEND = (5 << 3) | 2;
const ENTRY = (4 << 3) | 2;
const PAYLOAD = (3 << 3) | 2;

/** A message with its encoded size. Appends are encoded later; others are already encoded. */
type Plan =
  | { readonly bytes: number; readonly encoded: Uint8Array }
  | {
      readonly bytes: number;
      readonly encoded: null;
      readonly message: Message;
      readonly append: Append;
      readonly appendBytes: number;
    };

/** The encoded size of a number field. Protobuf leaves out zeros. */
const numberBytes = (value: number | null | undefined): number => (value ? 1 + varintBytes(value) : 0);
const delimitedBytes = (bytes: number): number => 1 + varintBytes(bytes) + bytes;

function entryBytes({ term, kind, payload }: Entry): number {
  const length = payload?.length ?? 0;
  return numberBytes(term) + numberBytes(kind) + (length === 0 ? 0 : delimitedBytes(length));
}

function planOf(message: Message): Plan {
  const append = message.appendEntries;
  if (!append) {
    const encoded = RaftMessage.encode(message).finish(true);
    return { bytes: encoded.length, encoded };
  }
  let appendBytes = numberBytes(append.prevIndex) + numberBytes(append.prevTerm) + numberBytes(append.commit);
  for (const entry of append.entries ?? []) appendBytes += delimitedBytes(entryBytes(entry));
  const bytes = numberBytes(message.group) + numberBytes(message.term) + delimitedBytes(appendBytes);
  return { bytes, encoded: null, message, append, appendBytes };
}

function encodeBundled(frame: vedette.v1.IPeerFrame): Buffer[] {
  const encoded = encodePeerFrame(frame);
  const head = Buffer.allocUnsafe(varintBytes(BUNDLE) + varintBytes(encoded.length));
  writeVarint(head, writeVarint(head, 0, BUNDLE), encoded.length);
  return [head, encoded];
}

export function encodePeerFrame(frame: vedette.v1.IPeerFrame): Buffer {
  if (frame.bundle?.length) return Buffer.concat(frame.bundle.flatMap(encodeBundled));
  const messages = frame.raft?.messages;
  if (!messages?.some(({ appendEntries }) => (appendEntries?.entries?.length ?? 0) > 0)) {
    const plain = PeerFrame.encode(frame).finish(true);
    return Buffer.from(plain.buffer, plain.byteOffset, plain.byteLength);
  }
  const plans = messages.map(planOf);
  let raftBytes = 0;
  for (const { bytes } of plans) raftBytes += delimitedBytes(bytes);
  const buffer = Buffer.allocUnsafe(delimitedBytes(raftBytes));
  let at = writeHead(buffer, 0, RAFT, raftBytes);
  for (const plan of plans) {
    at = writeHead(buffer, at, MESSAGE, plan.bytes);
    if (plan.encoded === null) at = writeAppend(buffer, at, plan);
    else at = writeBytes(buffer, at, plan.encoded);
  }
  return buffer;
}

function writeAppend(buffer: Buffer, from: number, plan: Extract<Plan, { encoded: null }>): number {
  const { message, append, appendBytes } = plan;
  let at = writeNumber(buffer, from, NUMBER.first, message.group);
  at = writeNumber(buffer, at, NUMBER.second, message.term);
  at = writeHead(buffer, at, APPEND, appendBytes);
  at = writeNumber(buffer, at, NUMBER.first, append.prevIndex);
  at = writeNumber(buffer, at, NUMBER.second, append.prevTerm);
  at = writeNumber(buffer, at, NUMBER.third, append.commit);
  for (const entry of append.entries ?? []) {
    at = writeHead(buffer, at, ENTRY, entryBytes(entry));
    at = writeNumber(buffer, at, NUMBER.first, entry.term);
    at = writeNumber(buffer, at, NUMBER.second, entry.kind);
    const payload = entry.payload;
    if (payload && payload.length > 0) at = writeBytes(buffer, writeHead(buffer, at, PAYLOAD, payload.length), payload);
  }
  return at;
}

function writeNumber(buffer: Buffer, at: number, field: number, value: number | null | undefined): number {
  if (!value) return at;
  buffer[at] = field;
  return writeVarint(buffer, at + 1, value);
}

function writeHead(buffer: Buffer, at: number, field: number, bytes: number): number {
  buffer[at] = field;
  return writeVarint(buffer, at + 1, bytes);
}

function writeBytes(buffer: Buffer, at: number, bytes: Uint8Array): number {
  buffer.set(bytes, at);
  return at + bytes.length;
}
