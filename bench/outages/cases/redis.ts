// Each case has its own server, with its own configuration and its own unit.
import { type Case, type Host, type Thing, together, withCheck } from '../case.ts';
import {
  background,
  connects,
  failsWith,
  file,
  holdConnections,
  impatient,
  NO_ANSWER,
  signalUnit,
  startUnit,
} from '../scripts.ts';

const unitOf = (port: number) => `redis-${port}`;
const cli = (port: number) => `redis-cli -e -p ${port}`;
const info = (port: number, field: string) => `$(${cli(port)} INFO | tr -d '\\r' | sed -n 's/^${field}://p')`;
/** Writes 6 MB to new keys. */
const flood = (port: number, prefix = '') =>
  `perl -e 'print "SET ${prefix}key$_ ", "x" x 2000, "\\r\\n" for 1 .. 3000' | redis-cli -p ${port} --pipe >/dev/null 2>&1 || :`;

export function redisServer(port: number, config: readonly string[] = [], settings: readonly string[] = []): Thing {
  const path = `/etc/redis/${port}.conf`;
  const own = [`port ${port}`, `dir /srv/r${port}`, 'protected-mode no', 'supervised systemd', 'hz 2'];
  const unit = [`ExecStart=/usr/bin/redis-server ${path}`, 'Type=notify', 'User=redis', 'LimitNOFILE=65535'];
  const works = impatient(`${cli(port)} SET "order$(date +%s)" ${'x'.repeat(2000)}`);
  return {
    names: { port: [`${port}`], unit: [`${unitOf(port)}.service`] },
    setUp: `install -d -o redis /srv/r${port}
${file(path, [...own, 'repl-diskless-sync-delay 0', ...config].join('\n'))}
${startUnit(unitOf(port), [...unit, ...settings])}`,
    works,
    client: works,
  };
}

/** A primary, and a replica on the next port. They work if a key arrives at the replica. */
const replicated = (port: number): Thing => ({
  ...together(
    redisServer(port, ['user copier on >secret +@all']),
    redisServer(port + 1, [`replicaof 127.0.0.1 ${port}`, 'masteruser copier', 'masterauth secret']),
  ),
  works: `now=$(date +%s); ${cli(port)} SET probe $now; sleep 2
[ "$(${cli(port + 1)} GET probe)" = $now ] || { echo 'the replica lacks the key'; exit 1; }`,
});

function clustered(port: number): Thing {
  const node = redisServer(port, ['cluster-enabled yes']);
  return { ...node, setUp: `${node.setUp}\n${cli(port)} CLUSTER ADDSLOTSRANGE 0 16383` };
}

const OUTAGES: readonly Case[] = [
  {
    name: 'redis-killed',
    kind: 'dead',
    ...withCheck(redisServer(6379), 'sessions', { url: 'tcp://redis:6379' }),
    cause: signalUnit(unitOf(6379), 'KILL'),
    symptom: /Connection refused/,
  },
  {
    name: 'redis-damaged-file',
    kind: 'restarts',
    ...redisServer(6401, [], ['Restart=always', 'RestartSec=5']),
    cause: `echo damaged >/srv/r6401/dump.rdb\n${signalUnit(unitOf(6401), 'KILL')}`,
    symptom: /Connection refused/,
  },
  {
    name: 'redis-frozen',
    kind: 'stuck',
    ...redisServer(6402),
    cause: signalUnit(unitOf(6402), 'STOP'),
    symptom: NO_ANSWER,
  },
  {
    name: 'redis-memory-fills',
    kind: 'full',
    ...redisServer(6403, ['maxmemory 4mb']),
    cause: `${flood(6403)}\n${background(`while sleep 1; do ${cli(6403)} APPEND queue ${'x'.repeat(20_000)}; done`)}`,
    symptom: /OOM command not allowed/,
  },
  {
    // The policy evicts only keys that expire, and the application sets no expiry.
    name: 'redis-nothing-to-evict',
    kind: 'full',
    ...redisServer(6404, ['maxmemory 4mb', 'maxmemory-policy volatile-lru']),
    cause: `${flood(6404)}\n${background(`while sleep 1; do ${cli(6404)} APPEND queue ${'x'.repeat(20_000)}; done`)}`,
    symptom: /OOM command not allowed/,
  },
  {
    name: 'redis-connections-leak',
    kind: 'full',
    ...redisServer(6405, ['maxclients 40']),
    cause: holdConnections(6405, 42, 'PING\r\n'),
    symptom: /max number of clients|reset by peer|closed the connection|Broken pipe/,
  },
  {
    name: 'redis-cannot-save',
    kind: 'refuses',
    ...redisServer(6406),
    cause: `chmod 555 /srv/r6406\n${cli(6406)} BGSAVE`,
    symptom: /MISCONF/,
  },
  {
    name: 'redis-slots-unserved',
    kind: 'refuses',
    ...clustered(6407),
    cause: `${cli(6407)} CLUSTER DELSLOTSRANGE 0 5000`,
    symptom: /CLUSTERDOWN/,
  },
  {
    name: 'redis-too-few-replicas',
    kind: 'refuses',
    ...redisServer(6408),
    cause: `${cli(6408)} CONFIG SET min-replicas-to-write 1`,
    symptom: /NOREPLICAS/,
  },
  {
    // A script for a failover has paused the writes, and has then died.
    name: 'redis-writes-left-paused',
    kind: 'stuck',
    ...redisServer(6409),
    cause: `${cli(6409)} CLIENT PAUSE 86400000 WRITE`,
    symptom: NO_ANSWER,
  },
  {
    name: 'redis-replica-locked-out',
    kind: 'falls behind',
    ...replicated(6410),
    cause: `${cli(6410)} ACL SETUSER copier resetpass '>new'\n${cli(6410)} CLIENT KILL TYPE replica`,
    symptom: /the replica lacks/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'redis-cache-evicts',
    kind: 'harmless',
    ...redisServer(6420, ['maxmemory 4mb', 'maxmemory-policy allkeys-lru']),
    cause: `for round in $(seq $((LASTS / 20))); do ${flood(6420, `'"$round"'`)}; sleep 20; done
[ ${info(6420, 'evicted_keys')} -gt 1000 ]`,
  },
  {
    name: 'redis-snapshot-and-restart',
    kind: 'harmless',
    ...redisServer(6421, ['appendonly yes']),
    cause: `${flood(6421)}; ${cli(6421)} BGSAVE; sleep 10; ${cli(6421)} BGREWRITEAOF; sleep 10
[ -s /srv/r6421/dump.rdb ]
before=${info(6421, 'run_id')}
systemctl restart ${unitOf(6421)}
[ ${info(6421, 'run_id')} != $before ]`,
  },
  {
    name: 'redis-workers-wait-for-jobs',
    kind: 'harmless',
    ...redisServer(6422),
    cause: `${holdConnections(6422, 20, 'BLPOP jobs 0\r\n')}; sleep 10\n[ ${info(6422, 'blocked_clients')} = 20 ]`,
  },
  {
    name: 'redis-read-only-replica',
    kind: 'harmless',
    ...replicated(6423),
    cause: failsWith(`${cli(6424)} SET key 1`, 'READONLY'),
  },
  {
    name: 'redis-gets-connected',
    kind: 'harmless',
    ...redisServer(6460, ['requirepass "open sesame"']),
    works: impatient(`${cli(6460)} -a 'open sesame' PING`),
    client: ':',
    cause: connects('redis:6460'),
  },
];

export const redis: Host = { name: 'redis', cases: [...OUTAGES, ...HARMLESS] };
