// Parsers of the contents of logs and snapshots. They are called directly, because a mutated file fails its checksum before it reaches them.
import { decodeConfiguration, encodeConfiguration } from '../../src/actors/cluster/raft/configuration-codec.ts';
import { createSchemaTable } from '../../src/actors/cluster/shard/schema-table.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import { SeriesMemory } from '../../src/actors/cluster/shard/series/series-memory.ts';
import { createSeriesDecoder, encodeSeries } from '../../src/actors/cluster/shard/series/series-snapshot.ts';
import { SeriesStore } from '../../src/actors/cluster/shard/series/series-store.ts';
import { decodeEntry, EntryDraft } from '../../src/actors/cluster/shard/shard-entry.ts';
import { createShardDecoder, encodeShard } from '../../src/actors/cluster/shard/shard-snapshot.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import { decodeHeader } from '../../src/actors/base/stores/snapshots/header.ts';
import { createControlState, encodeControlEntry } from '../../src/core/features/control/control-state.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { BATCH_HEADER_BYTES, decodeMeta, encodeBatch } from '../../src/core/data/raft-log/log-format.ts';
import type { LogRecord } from '../../src/core/data/raft-log/log-records.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { hostRecord, series } from '../support/fake-shard.ts';
import { hostRows, sampleRecord } from '../support/rows.ts';
import { ofGuarded, type Parser } from './fuzz.ts';

const NOW = 1_800_000_000_000;

const hard = { term: 2, votedFor: 'b1' };
const runs = [{ first: 1, term: 2 }];
const records: LogRecord[] = [
  { type: 'hard', group: 1, ...hard },
  { type: 'entries', group: 1, first: 1, entries: [{ term: 2, kind: 0, bytes: 3, crc: 4 }] },
  { type: 'compact', group: 2, through: 5, term: 1 },
  { type: 'state', group: 3, intact: true, hard, firstIndex: 1, previousTerm: 0, lastIndex: 4, runs },
];
const batch = encodeBatch(records, { number: 1, previousCrc: 0, payloadBytes: 3 }, () => 0, crc32c);

const controlEntries = [
  { founded: { clusterId: 'c', shards: 4, replicas: 1, brokerIds: ['b1'], grpcAddresses: ['b1:1'] } },
  { brokerAdded: { brokerId: 'b2', grpcAddress: 'b2:1', zone: 'a' } },
  { sessionOpened: {} },
  { configChanged: { version: 0, values: { 'agents.heartbeatMs': 2_000 } }, call: { session: 3, sequence: 1 } },
  { documentChanged: { kind: 'rule', name: 'a', version: 0, body: '{}' } },
  { alertsChanged: { alerts: [{ rule: 'a', subject: 'web-1', state: 'firing', firedMs: NOW }] } },
  { audited: { who: 'admin', what: 'saved the rule a' } },
  { audited: { who: 'admin', what: 'requested DELETE /a', opens: 'a' } },
  { audited: { who: 'admin', what: 'requested DELETE /b', opens: 'b' } },
  { audited: { who: 'admin', what: 'deleted a', closes: 'a' } },
  { announced: { brokerId: 'b1', grpcAddress: 'b1:1' }, features: ['samples'] },
].map((change) => encodeControlEntry({ stampMs: NOW, ...change }));
const control = createControlState();
controlEntries.forEach((entry, at) => control.apply(at + 1, entry));
const controlSnapshot = control.encode();

const rows = hostRows('web-1', [series('load', { cpu: '0' })], [NOW, NOW + 1], [1, 2]);
const host = hostRecord('web-1', 'online', NOW, { labels: { zone: 'a' } });
const entry = new EntryDraft();
entry.addRows(rows, false);
entry.setHost(host);
const change = { baseHash: rows.schema.hash, added: [series('job')], runs: [1, 2, 0, 1] };
const changed = { ...schemaOf([series('job'), ...rows.schema.series]), change };
entry.addRows(hostRows('web-1', changed, [NOW + 2], [3, 4]), false);

const pods = [series('load', { pod: 'a' }), series('load', { pod: 'b' })];
const sampleRecords = [
  sampleRecord('web-1', pods, [
    [0, NOW, 1.5],
    [1, NOW, Number.NaN],
  ]),
  sampleRecord('web-1', pods, [
    [0, NOW + 1, 2.25],
    [1, NOW + 2, 1 / 3],
    [0, NOW + 9, 700],
  ]),
];
const entryWithSamples = new EntryDraft();
const createStore = () => new SeriesStore(new SeriesMemory(() => 1e6));
const store = createStore();
for (const record of sampleRecords) {
  entryWithSamples.addSamples(record, false);
  store.add(record);
}

const createWindow = () => createHotWindow(createWindowBudget(() => 1e6, 4_096));
const window = createWindow();
window.add(rows);
const shard = {
  totals: { lastStamp: NOW, rowsApplied: 2, samplesApplied: 2 },
  stamps: [{ index: 1, stampMs: NOW }],
  schemas: [rows.schema, changed].map((schema) => ({ schema, lastUsedIndex: 1 })),
  hosts: [host],
};

const members = { voters: ['b1' as BrokerId], outgoing: [], learners: ['b2' as BrokerId], joining: [] };

export const logParsers: readonly Parser[] = [
  ofGuarded('records of the log', [batch.head.subarray(BATCH_HEADER_BYTES)], decodeMeta),
  ofGuarded('members of Raft groups', [encodeConfiguration(members)], decodeConfiguration),
  ofGuarded('entries of the control group', controlEntries, (bytes) =>
    createControlState(controlSnapshot).apply(9, bytes),
  ),
  ofGuarded('entries of shards', [entry.finish(NOW)], (bytes) => decodeEntry(1, bytes, createSchemaTable(), schemaOf)),
  ofGuarded('entries with samples', [entryWithSamples.finish(NOW)], (bytes) => {
    const filled = createStore();
    for (const record of decodeEntry(1, bytes, createSchemaTable(), schemaOf).samples) filled.add(record);
  }),
  ofGuarded('snapshots of series', [...encodeSeries(store, 0, 8_000)], (bytes) => {
    const restored = createStore();
    createSeriesDecoder(restored)(bytes);
    return [...encodeSeries(restored, 0, 8_000)];
  }),
  ofGuarded(
    'headers of snapshots',
    [vedette.v1.SnapshotHeader.encode({ group: 1, index: 5, term: 1, ...members }).finish()],
    decodeHeader,
  ),
  ofGuarded('snapshots of the control group', [controlSnapshot], (bytes) => createControlState(bytes)),
  ofGuarded('snapshots of shards', [...encodeShard(shard, window.capture(0), 8_000)], (bytes) =>
    createShardDecoder(createWindow(), schemaOf).take(bytes),
  ),
];
