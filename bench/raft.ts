// Measures proposals of 4 KB to three members on loopback, with logs on disk. For comparison, it also measures one round trip and one sync.
//
//   vedette bench raft [--seconds=3] [--data=DIR] [--json] [--peers]      --peers: the same with etcd
import { benchFlags, median } from './flags.ts';
import { cpuSeconds, sleep } from './support/children.ts';
import { syncFloor } from './support/disk-floor.ts';
import { createReport, ms, now, perSecond, type Report, spreadOf } from './support/figures.ts';
import { inFlight } from './support/load.ts';
import { startRaftMembers } from './support/raft-members.ts';
import { startEtcd } from './peers/etcd.ts';
import { reportPeer } from './peers/programs.ts';

const BYTES = 4096;
const AT_ONCE = 100;
const WARM_UP = 2_000;
const PORT = 17_600;
const ROUNDS = 3;

const flags = benchFlags('raft', { seconds: 3 });
const { directory } = flags;
const forMs = flags.seconds * 1_000;
const report = createReport('raft', flags);
const payload = Buffer.alloc(BYTES, 'v');

interface Side {
  readonly put: () => Promise<boolean>;
  readonly cpu: () => number;
}

interface Measured {
  readonly one: number[];
  readonly rates: number[];
  readonly many: number[];
  readonly cpuMicros: number[];
}
const emptyMeasured = (): Measured => ({ one: [], rates: [], many: [], cpuMicros: [] });

async function measure(side: Side, into: Measured): Promise<void> {
  into.one.push(...(await inFlight(1, forMs, side.put)));
  const before = side.cpu();
  const began = now();
  const latencies = await inFlight(AT_ONCE, forMs, side.put);
  into.rates.push((latencies.length / (now() - began)) * 1000);
  into.cpuMicros.push(((side.cpu() - before) / latencies.length) * 1e6);
  into.many.push(...latencies);
}

async function warm(side: Side): Promise<void> {
  await inFlight(10, WARM_UP / 2, side.put);
  await inFlight(AT_ONCE, WARM_UP / 2, side.put);
}

function printRows(to: Report, name: string, { one, rates, many, cpuMicros }: Measured): void {
  const single = spreadOf(one);
  const all = spreadOf(many);
  to.row(`${name}: one client, median`, `${ms(single.median)}   p99 ${ms(single.p99)}`, single);
  to.row(`${name}: ${AT_ONCE} in flight`, `${perSecond(median(rates))}   p50 ${ms(all.median)}   p99 ${ms(all.p99)}`, {
    perSecond: median(rates),
    ...all,
  });
  to.row(`${name}: CPU of the three per put`, `${median(cpuMicros).toFixed(0)} µs`, median(cpuMicros));
}

const sync = spreadOf(syncFloor(directory, BYTES, 1_000));
report.row('floor: write 4 KB and fdatasync, median', ms(sync.median), sync);

const members = await startRaftMembers(directory, PORT);
const leader = await members.leader();
const client = members.client(leader);
const ours: Side = {
  put: () => client.propose(payload),
  cpu: () => members.processes.reduce((sum, child) => sum + cpuSeconds(child), 0),
};
await warm(ours);
const trips = spreadOf(await inFlight(1, 1_000, async () => (await client.serves(), true)));
report.row('floor: a round trip to the leader, median', ms(trips.median), trips);

const etcd = flags.peers && reportPeer(report, 'etcd') ? await startEtcd(directory, PORT + 20) : null;
const etcdLeader = etcd === null ? 0 : await etcd.leader();
const theirs: Side | null =
  etcd === null
    ? null
    : {
        put: () => etcd.put(etcdLeader, payload),
        cpu: () => etcd.processes.reduce((sum, child) => sum + cpuSeconds(child), 0),
      };
if (theirs !== null) await warm(theirs);

const mine = emptyMeasured();
const other = emptyMeasured();
for (let round = 1; round <= ROUNDS; round++) {
  report.progress(`round ${round} of ${ROUNDS}`);
  await measure(ours, mine);
  if (theirs !== null) await measure(theirs, other);
  await sleep(200);
}
printRows(report, 'vedette', mine);
if (theirs !== null) {
  printRows(report, 'etcd', other);
  const latency = median(mine.one) / median(other.one);
  const rate = median(mine.rates) / median(other.rates);
  const cpu = median(mine.cpuMicros) / median(other.cpuMicros);
  report.row('one client: median relative to etcd', `${latency.toFixed(2)}×   (at most 1.2)`, latency);
  report.row('in flight: rate relative to etcd', `${rate.toFixed(2)}×   (at least 2)`, rate);
  report.row('in flight: CPU per put relative to etcd', `${cpu.toFixed(2)}×   (at most 0.5)`, cpu);
}
report.end();
await members.stop();
await etcd?.stop();
process.exit(0);
