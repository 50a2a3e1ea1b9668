// level: full
// The switch to formats that older brokers cannot read: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { openDocuments, openStore } from '../../../src/actors/cluster/control/document-store.ts';
import type { RaftGroup } from '../../../src/actors/cluster/raft/raft-group.ts';
import { readIdentity } from '../../../src/actors/base/stores/identity.ts';
import { type Feature, FEATURES, REQUIRED_FEATURES } from '../../../src/core/features/control/features.ts';
import { dashboardKind } from '../../../src/core/features/saved-dashboards/dashboard.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('formats');
const [ONE, TWO, THREE] = [1, 2, 3].map((n) => `broker-${n}`) as [BrokerId, BrokerId, BrokerId];
const formatsAt = (cluster: World, id: BrokerId) => cluster.broker(id).view.status().formats;
const storedAt = (cluster: World, id: BrokerId) => readIdentity(cluster.disk(id), '/data')?.features;
const allUse = (cluster: World, features: readonly Feature[]) => () =>
  cluster.ids.every((id) => formatsAt(cluster, id)?.enabled.join() === features.join());
/** The formats of a release that lacks only the last one. */
const [OLD, NEW] = [FEATURES.slice(0, -1), FEATURES.slice(-1)];
const OF_0_2_0: Feature[] = ['samples', 'alerts'];
const OF_0_6_0 = FEATURES.slice(0, FEATURES.indexOf('release-0.7'));

async function restart(cluster: World, id: BrokerId, how: Parameters<World['start']>[1] = {}): Promise<void> {
  cluster.crash(id);
  cluster.start(id, how);
  await cluster.until('all brokers are ready', allReady(cluster));
  await cluster.advance(1_000);
}

test('new formats stay off until the last member allows them, even if it is down, and then stay on', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 4 });
  for (const id of cluster.ids) cluster.start(id, { holdsFormats: id === THREE });
  await cluster.until('all brokers are ready', allReady(cluster));
  cluster.crash(THREE);
  await cluster.advance(2_000);
  const obstacles = ['broker-3 runs with --hold-formats'];
  const pending = FEATURES.slice(REQUIRED_FEATURES.length);
  assert.equal(formatsAt(cluster, ONE), { enabled: REQUIRED_FEATURES, pending, obstacles });
  assert.equal(readIdentity(cluster.disk(ONE), '/data')?.features, REQUIRED_FEATURES);

  cluster.start(THREE);
  await cluster.until('all have switched', () =>
    cluster.ids.every((id) => formatsAt(cluster, id)?.pending.length === 0),
  );
  cluster.crash(THREE);
  cluster.start(THREE, { fresh: true, holdsFormats: true });
  await cluster.until('all brokers are ready', allReady(cluster));
  assert.equal(readIdentity(cluster.disk(THREE), '/data')?.features, FEATURES);
});

test('a broker that has missed the switch starts on a full disk, and saves the formats when there is space', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 4 });
  for (const id of cluster.ids) cluster.start(id, { holdsFormats: id === TWO });
  await cluster.until('all brokers are ready', allReady(cluster));
  await cluster.advance(1_000);
  cluster.crash(THREE);
  cluster.crash(TWO);
  cluster.start(TWO);
  await cluster.until('the others have switched', () => storedAt(cluster, TWO)?.length === FEATURES.length);
  const disk = cluster.disk(THREE);
  const { open } = disk;
  disk.open = (path, mode) => {
    if (mode === 'create') throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    return open(path, mode);
  };
  cluster.start(THREE);
  await cluster.advance(3_000);
  assert.equal([cluster.failures, storedAt(cluster, THREE)], [[], REQUIRED_FEATURES]);
  assert.match(cluster.warnings.join(), 'identity.json cannot be saved');
  assert.match(cluster.broker(THREE).health().reasons.join(), 'writes are refused');

  disk.open = open;
  await cluster.until('all brokers are ready', allReady(cluster));
  assert.equal(storedAt(cluster, THREE), FEATURES);
});

test('a held format leaves the others on, and a broker can go back until the switch, but not after it', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 5 });
  for (const id of cluster.ids) cluster.start(id, { readsFormats: OLD });
  await cluster.until('all brokers are ready', allReady(cluster));
  await restart(cluster, ONE, { holdsFormats: true });
  await restart(cluster, TWO);
  const obstacles = ['broker-1 runs with --hold-formats', 'broker-3 runs an older version'];
  assert.equal(formatsAt(cluster, TWO), { enabled: OLD, pending: NEW, obstacles });

  await restart(cluster, THREE);
  for (const id of cluster.ids) assert.equal(storedAt(cluster, id), OLD);
  await restart(cluster, THREE, { readsFormats: OLD });
  await restart(cluster, ONE);
  assert.equal(formatsAt(cluster, TWO), { enabled: OLD, pending: NEW, obstacles: obstacles.slice(1) });

  await restart(cluster, THREE);
  await cluster.until('all have switched', allUse(cluster, FEATURES));
  assert.equal(cluster.failures, []);
  cluster.crash(THREE);
  cluster.start(THREE, { fresh: true, readsFormats: OLD });
  const refusal = `broker-3 runs an older version of vedette, which cannot read the formats of this cluster (${NEW.join()})`;
  await cluster.until('it is refused', () => cluster.warnings.some((warning) => warning.includes(refusal)));
});

test('--hold-formats refuses a directory of release 0.6.0, and that release still opens it', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 10 });
  cluster.start(ONE, { readsFormats: OF_0_6_0 });
  await cluster.until('it is ready', allReady(cluster));
  cluster.crash(ONE);
  const refusal = /\/data lacks formats of release 0\.7\.0.*Make a backup and start without the flag.*0\.7\.0/;
  assert.throws(() => cluster.start(ONE, { holdsFormats: true }), refusal);
  assert.equal(storedAt(cluster, ONE), OF_0_6_0);
  cluster.start(ONE, { readsFormats: OF_0_6_0 });
  await cluster.until('it is ready again', allReady(cluster));
});

test('a cluster that holds all formats gets the required ones from its first upgraded broker, whoever leads', async () => {
  const asOld = { readsFormats: OLD, holdsFormats: true };
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 8 });
  for (const id of cluster.ids) cluster.start(id, asOld);
  await cluster.until('all brokers are ready', allReady(cluster));
  assert.equal(formatsAt(cluster, ONE)?.enabled, []);

  await restart(cluster, ONE);
  for (const id of cluster.ids) {
    assert.equal(storedAt(cluster, id), REQUIRED_FEATURES);
    assert.equal([...cluster.broker(id).documents.state.features], REQUIRED_FEATURES);
  }
  await restart(cluster, ONE, asOld);
  for (const id of cluster.ids) await restart(cluster, id);
  await cluster.until('all have switched', allUse(cluster, FEATURES));
  assert.equal(cluster.failures, []);
});

test('a change right after an upgrade from 0.2.0 is applied by the new rules, although the entry of the switch is late', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 11 });
  cluster.start(ONE, { readsFormats: OF_0_2_0 });
  await cluster.until('it is ready', allReady(cluster));
  cluster.crash(ONE);
  cluster.start(ONE);
  const { documents, groups } = cluster.broker(ONE);
  const control = groups.find(({ id }) => id === 'control') as RaftGroup;
  const propose = control.propose.bind(control);
  control.propose = (entry, ...rest) => {
    if (!vedette.v1.ControlEntry.decode(entry.subarray(1)).announced) propose(entry, ...rest);
  };
  await cluster.until('it is ready again', allReady(cluster));

  const tooLargeFor020 = { panels: Array(5).fill({ query: `up # ${'x'.repeat(30_000)}` }) };
  const dashboards = openDocuments(dashboardKind, documents);
  await answerOf(cluster, 'the dashboard is stored', dashboards.put('large', tooLargeFor020));
  assert.is(dashboards.all().get('large')?.panels.length, 5);
});

test('a document that needs a held format is refused with its field, and others of its kind are stored', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1 });
  cluster.start(ONE, { holdsFormats: true });
  await cluster.until('it is ready', allReady(cluster));
  const formats = (note: object) => ('colour' in note ? NEW.map((feature) => ({ feature, field: 'colour' })) : []);
  const notes = openStore({ name: 'note', read: (_, note) => note as object, formats }, cluster.broker(ONE).documents);
  const save = async (note: object) => notes.write('one', note);
  const refusal = await answerOf(cluster, 'the refusal', save({ colour: 'red' }).then(String, String));
  assert.match(refusal, 'colour needs the new formats');
  await answerOf(cluster, 'the plain note', save({}));
});

test('a broker of release 0.6.0 is told what to do, and the cluster works again when all are upgraded', async () => {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 9 });
  for (const id of cluster.ids) cluster.start(id, { readsFormats: OF_0_6_0 });
  await cluster.until('all brokers are ready', allReady(cluster));
  cluster.crash(ONE);
  cluster.start(ONE);
  const refusal =
    /broker-2 runs vedette 0\.6\.0 or older, which cannot be in one cluster with the version of broker-1\. Stop all/;
  await cluster.until('it is refused', () => cluster.warnings.some((warning) => refusal.test(warning)));
  assert.equal(storedAt(cluster, TWO), OF_0_6_0);

  for (const id of [TWO, THREE]) cluster.crash(id);
  for (const id of [TWO, THREE]) cluster.start(id);
  await cluster.until('all have switched', allUse(cluster, FEATURES));
  await cluster.until('all brokers are ready', allReady(cluster));
  assert.equal(cluster.failures, []);
});

test('a directory with a format of a newer version is refused, and the message names the format', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 7 });
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  cluster.crash(ONE);
  const file = cluster.disk(ONE).open('/data/identity.json', 'readWrite');
  const stored: object = JSON.parse(new TextDecoder().decode(file.readSync(0, file.size())));
  const text = JSON.stringify({ ...stored, features: [...FEATURES, 'future'] }).padEnd(file.size());
  file.writeSync(new TextEncoder().encode(text), 0);
  file.close();
  assert.throws(() => cluster.start(ONE), /written by a newer version of vedette.*cannot read the formats future$/);
});

test.run();
