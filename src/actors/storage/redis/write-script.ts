// The script that writes hosts' rows, and the command that runs it.
import { createHash } from 'node:crypto';
import { limits } from '../../../core/base/limits.ts';
import type { RedisLayout } from './layout.ts';
import type { RedisCommand } from './link.ts';
import type { HostWrite, Writer } from './row-store.ts';

/**
 * KEYS  per host: its hash, its index of rows, the keys of its rows (layout.ts)
 * ARGV  term, TTL, now, cluster; then per host: log index before ('' for none) and after, last seen, number of rows, number of further
 *       arguments, 1 to remove its old data first; per row: second, data; further fields and their values
 *
 * Returns {number of the host in the command, term, log index, newest second, other cluster, key deleted for its wrong type} for each host
 * that was not written. Redis does not roll back scripts, so the hash with the host's position (row-store.ts) is written last. After an
 * error, the same write can be repeated.
 */
const SCRIPT = `
local term, ttl, now, cluster = ARGV[1], tonumber(ARGV[2]), tonumber(ARGV[3]), ARGV[4]
local call, refused, k, a, position = redis.call, {}, 1, 5, 0
local kinds = {'hash', 'zset'}
local function write(k, a, rows, more)
  local hash, index, members = KEYS[k], KEYS[k + 1], {}
  if ARGV[a + 5] == '1' then
    local old = call('ZRANGEBYSCORE', index, '-inf', '+inf')
    for from = 1, #old, 2000 do call('DEL', unpack(old, from, math.min(#old, from + 1999))) end
    call('DEL', index, hash)
  end
  for row = 0, rows - 1 do
    local key, second, data = KEYS[k + 2 + row], ARGV[a + 6 + row * 2], ARGV[a + 7 + row * 2]
    if data == '' then
      call('DEL', key)
      call('ZREM', index, key)
    else
      call('HSET', key, 'data', data)
      call('EXPIRE', key, math.max(1, math.min(ttl, ttl - now + second)))
      members[#members + 1], members[#members + 2] = second, key
    end
    -- unpack() accepts only a few thousand values.
    if #members >= 2000 or #members > 0 and row == rows - 1 then
      call('ZADD', index, unpack(members))
      members = {}
    end
  end
  call('ZREMRANGEBYSCORE', index, '-inf', now - ttl)
  call('EXPIRE', index, ttl)
  if more > 0 then call('HSET', hash, unpack(ARGV, a + 6 + rows * 2, a + 5 + rows * 2 + more)) end
  call('HSET', hash, 'cluster', cluster, 'term', term, 'index', ARGV[a + 1], 'last_seen', ARGV[a + 2])
  call('EXPIRE', hash, ttl)
end
-- Deletes keys of another type, which somebody else has written. Also deletes the hash, so that all rows are written again.
local function clear(k, rows)
  local replaced
  for key = k, k + 1 + rows do
    local kind = call('TYPE', KEYS[key]).ok
    if kind ~= 'none' and kind ~= (kinds[key - k + 1] or 'hash') then
      replaced = KEYS[key]
      call('DEL', replaced)
    end
  end
  call('DEL', KEYS[k])
  return replaced
end
while k <= #KEYS do
  local rows, more = tonumber(ARGV[a + 3]), tonumber(ARGV[a + 4])
  local there = redis.pcall('HMGET', KEYS[k], 'term', 'index', 'newest', 'cluster', 'last_seen')
  local other = there[4] and there[4] ~= cluster and there[4]
  if other and now - tonumber(there[5] or 0) > ${limits.redis.otherSilentMs / 1000} then
    call('DEL', KEYS[k])
    there, other = {}, false
  end
  if there.err then
    refused[#refused + 1] = {position, '', '', '', '', clear(k, rows)}
  elseif other then
    refused[#refused + 1] = {position, '', '', '', other}
  elseif (there[2] or '') ~= ARGV[a] or tonumber(there[1] or 0) > tonumber(term) then
    refused[#refused + 1] = {position, there[1] or '', there[2] or '', there[3] or '', ''}
  else
    local done, problem = pcall(write, k, a, rows, more)
    if not done then
      local text = type(problem) == 'table' and problem.err or problem
      -- Other errors concern the whole server: it is out of memory, or no longer the primary.
      if not string.find(text, 'WRONGTYPE', 1, true) then return redis.error_reply(text) end
      refused[#refused + 1] = {position, '', '', '', '', clear(k, rows)}
    end
  end
  k, a, position = k + 2 + rows, a + 6 + rows * 2 + more, position + 1
end
return refused
`;

const script = Buffer.from(SCRIPT);
const sha = createHash('sha1').update(script).digest('hex');

/** Reused: a batch of rows may be megabytes. */
let shared = Buffer.allocUnsafeSlow(1 << 16);
/** A larger command has its own buffer, so that the memory is given back. */
const SHARED_BYTES_MAX = 1 << 22;

/** Encodes the command as bytes. Redis clients convert each argument to a string, which takes longer than the whole write. */
export function writeCommand(
  layout: RedisLayout,
  { cluster, term }: Writer,
  { ttl, now }: { readonly ttl: number; readonly now: number },
  writes: readonly HostWrite[],
): RedisCommand {
  const [first] = writes;
  const key = first === undefined ? '' : layout.host(first.host);
  const size = sizeOf(writes, key.length);
  if (shared.length < size && size <= SHARED_BYTES_MAX) shared = Buffer.allocUnsafeSlow(size * 2);
  const buffer = shared.length < size ? Buffer.allocUnsafeSlow(size) : shared;

  // Short arguments are collected in a string, which is written before the next long one.
  const keys = writes.reduce((sum, { rows }) => sum + 2 + rows.length, 0);
  const args = writes.reduce((sum, { rows, fields }) => sum + 6 + rows.length * 2 + fields.length, 4);
  let text = `*${3 + keys + args}\r\n`;
  let at = 0;
  const put = (value: string | number): void => {
    const argument = `${value}`;
    text += `$${Buffer.byteLength(argument)}\r\n${argument}\r\n`;
  };
  const putBytes = (data: Uint8Array): void => {
    at += buffer.write(`${text}$${data.length}\r\n`, at);
    buffer.set(data, at);
    at += data.length;
    text = '\r\n';
  };

  put('evalsha');
  put(sha);
  put(keys);
  for (const { host, rows } of writes) {
    put(layout.host(host));
    put(layout.index(host));
    for (const { second } of rows) put(layout.row(host, second));
  }
  for (const value of [term, ttl, now, cluster]) put(value);
  for (const { before, after, lastSeen, rows, fields, isAnew = false } of writes) {
    for (const value of [before ?? '', after, lastSeen, rows.length, fields.length, Number(isAnew)]) put(value);
    for (const { second, data } of rows) {
      put(second);
      putBytes(data);
    }
    for (const field of fields) put(field);
  }
  at += buffer.write(text, at);
  return {
    name: 'evalsha',
    key,
    bytes: buffer === shared ? Buffer.from(buffer.subarray(0, at)) : buffer.subarray(0, at),
  };
}

/** The same command with the text of the script, for a server that does not know it yet. */
export function withScript({ key, bytes }: RedisCommand): RedisCommand {
  const command = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const count = command.subarray(0, command.indexOf('$'));
  const rest = command.subarray(command.indexOf(sha) + sha.length);
  const head = Buffer.from(`$4\r\neval\r\n$${script.length}\r\n`);
  return { name: 'eval', key, bytes: Buffer.concat([count, head, script, rest]) };
}

/** An upper limit for the size of the command. */
function sizeOf(writes: readonly HostWrite[], keyLength: number): number {
  let size = 1_000;
  for (const { host, rows, fields } of writes) {
    const perKey = keyLength + host.length + 100;
    size += perKey * (rows.length + 2) + 400;
    for (const { data } of rows) size += data.length + 60;
    for (const field of fields) size += Buffer.byteLength(field) + 30;
  }
  return size;
}
