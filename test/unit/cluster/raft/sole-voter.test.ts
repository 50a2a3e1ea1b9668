// The writes that make a broker the only voter of a group, for each state in which the group's log and snapshot may be found.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { decodeConfiguration, encodeConfiguration } from '../../../../src/actors/cluster/raft/configuration-codec.ts';
import { type Risk, type StoredGroup, soleVoter } from '../../../../src/actors/cluster/raft/sole-voter.ts';
import type { RecoveredGroup } from '../../../../src/actors/base/stores/log/log-store.ts';
import { type BrokerId, shardGroup } from '../../../../src/core/base/ids.ts';
import type { Configuration } from '../../../../src/machines/raft/membership.ts';

const test = suite('sole voter');

const ids = (names: string) => (names === '' ? [] : names.split(' ')) as BrokerId[];
const config = (voters: string, outgoing = '', learners = '', joining = ''): Configuration => ({
  voters: ids(voters),
  outgoing: ids(outgoing),
  learners: ids(learners),
  joining: ids(joining),
});
const [A] = ids('a');
const NOTHING: RecoveredGroup = {
  isNew: false,
  intact: true,
  hard: { term: 0, votedFor: null },
  firstIndex: 1,
  previousTerm: 0,
  lastIndex: 0,
  runs: [],
  configurations: [],
};
const TEN: Partial<RecoveredGroup> = {
  hard: { term: 4, votedFor: null },
  lastIndex: 10,
  runs: [{ first: 1, term: 2 }],
};
const placed = (index: number, configuration: Configuration) => ({
  index,
  payload: encodeConfiguration(configuration),
});
const snapshot = (index: number, term: number, configuration = config('a b c')) => ({
  index,
  term,
  configuration: { index: 1, configuration },
});

interface Case {
  readonly what: string;
  readonly log: Partial<RecoveredGroup>;
  readonly snapshot?: StoredGroup['snapshot'];
  readonly founders?: string;
  /** The index and term of the entry after which the log continues, and the new term. */
  readonly end: readonly [index: number, term: number, next: number];
  readonly before?: string;
  readonly risk?: Risk;
  readonly isAlone?: true;
  readonly compacts?: true;
  readonly trusts?: true;
}

const CASES: readonly Case[] = [
  { what: 'a voter of three', log: TEN, end: [10, 2, 5] },
  {
    what: 'a log of a later term than the hard state',
    log: { ...TEN, runs: [{ first: 1, term: 7 }] },
    end: [10, 7, 8],
  },
  {
    what: 'during a joint change',
    log: { ...TEN, configurations: [placed(9, config('a d e', 'a b c'))] },
    end: [10, 2, 5],
    before: 'a d e/a b c',
  },
  {
    what: 'only in the outgoing half',
    log: { ...TEN, configurations: [placed(9, config('d e f', 'a b c'))] },
    end: [10, 2, 5],
    before: 'd e f/a b c',
  },
  {
    what: 'a compacted log that continues from its snapshot',
    log: { ...TEN, firstIndex: 6, previousTerm: 2, runs: [{ first: 6, term: 2 }] },
    snapshot: snapshot(8, 2, config('a b')),
    end: [10, 2, 5],
    before: 'a b',
  },
  {
    what: 'an installed snapshot, and a log that was not replaced yet',
    log: { ...TEN, configurations: [placed(9, config('a'))] },
    snapshot: snapshot(20, 3),
    end: [20, 3, 5],
    compacts: true,
  },
  {
    what: 'a log that conflicts with the snapshot',
    log: { ...TEN, runs: [{ first: 1, term: 6 }] },
    snapshot: snapshot(9, 3),
    end: [9, 3, 7],
    compacts: true,
  },
  {
    what: 'the only member already',
    log: { ...TEN, configurations: [placed(3, config('a'))] },
    end: [10, 2, 5],
    before: 'a',
    isAlone: true,
  },
  {
    what: 'the only voter, with a learner',
    log: { ...TEN, configurations: [placed(3, config('a', '', 'b'))] },
    end: [10, 2, 5],
    before: 'a',
  },
  {
    what: 'a joint change that removes the others',
    log: { ...TEN, configurations: [placed(3, config('a', 'a b c'))] },
    end: [10, 2, 5],
    before: 'a/a b c',
  },
  { what: 'a log with lost entries', log: { ...TEN, intact: false }, end: [10, 2, 5], risk: 'uncertain', trusts: true },
  {
    what: 'a log with lost entries, of the only member',
    log: { ...TEN, intact: false, configurations: [placed(3, config('a'))] },
    end: [10, 2, 5],
    before: 'a',
    risk: 'uncertain',
    trusts: true,
  },
  {
    what: 'a learner',
    log: { ...TEN, configurations: [placed(3, config('b c', '', 'a'))] },
    end: [10, 2, 5],
    before: 'b c',
    risk: 'learner',
  },
  {
    what: 'left out',
    log: { ...TEN, configurations: [placed(3, config('b c'))] },
    end: [10, 2, 5],
    before: 'b c',
    risk: 'outsider',
  },
  { what: 'no data', log: { isNew: true }, end: [0, 0, 1], risk: 'nothing' },
  {
    what: 'no data, and not a founder',
    log: { isNew: true },
    founders: '',
    end: [0, 0, 1],
    before: '',
    risk: 'nothing',
  },
  {
    what: 'a dropped replica: its vote is kept',
    log: { intact: false, hard: { term: 9, votedFor: A ?? null } },
    end: [0, 0, 10],
    risk: 'nothing',
    trusts: true,
  },
];

for (const { what, log, founders = 'a b c', end, before = 'a b c', ...expected } of CASES) {
  test(what, () => {
    assert.ok(A);
    const recovered = { ...NOTHING, ...log };
    const found = soleVoter({
      self: A,
      group: 'shard-0',
      founders: ids(founders),
      recovered,
      snapshot: expected.snapshot ?? null,
    });
    assert.ok(typeof found !== 'string');
    const [index, term, next] = end;
    assert.equal([found.index, found.term], [index, term]);
    assert.is(
      [found.before.voters, found.before.outgoing]
        .map((half) => half.join(' '))
        .filter((half, at) => at === 0 || half !== '')
        .join('/'),
      before,
    );
    assert.is(found.risk, expected.risk ?? null);
    assert.is(found.isAlone, expected.isAlone === true);
    assert.is(found.certainIndex, expected.snapshot?.index ?? 0);
    const data = Uint8Array.of(7);
    const { entries, ...write } = found.write([data]);
    assert.equal(write, {
      group: 'shard-0',
      hard: { term: next, votedFor: A },
      ...(expected.trusts === true ? { intact: true } : {}),
      ...(expected.compacts === true ? { compactTo: { index, term } } : {}),
    });
    const [configuration, more] = entries;
    assert.equal(
      entries.map((entry) => [entry.index, entry.term, entry.kind]),
      [
        [index + 1, next, 'configuration'],
        [index + 2, next, 'data'],
      ],
    );
    assert.equal(decodeConfiguration(configuration?.payload ?? data), config('a'));
    assert.is(more?.payload, data);
  });
}

test('a log without its start is useless: a shard continues from an older snapshot, or empty', () => {
  assert.ok(A);
  const recovered = { ...NOTHING, ...TEN, firstIndex: 6, previousTerm: 2 };
  const older = { index: 3, term: 1, configuration: { index: 1, configuration: config('a b c') } };
  for (const snapshot of [null, older]) {
    assert.is(
      soleVoter({ self: A, group: 'control', founders: [], recovered, snapshot }),
      'its log starts at entry 6, and no intact snapshot covers the entries before it',
    );
    const found = soleVoter({ self: A, group: shardGroup(0), founders: [], recovered, snapshot });
    if (typeof found === 'string') return assert.unreachable(found);
    const { risk, isAlone, mustDiscardLog, index } = found;
    assert.equal(
      { risk, isAlone, mustDiscardLog, index },
      { risk: 'broken', isAlone: false, mustDiscardLog: true, index: snapshot?.index ?? 0 },
    );
    const { intact, compactTo, entries } = found.write([]);
    assert.is(intact, true);
    assert.equal(compactTo, snapshot === null ? undefined : { index: 3, term: 1 });
    assert.equal(
      entries.map((entry) => entry.index),
      [(snapshot?.index ?? 0) + 1],
    );
  }
});

test.run();
