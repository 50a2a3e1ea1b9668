// Tests the Raft chart event by event: all events in each situation of a member, with their effects. The tables are in test/raft-chart.
// UPDATE=1 writes them, so that changes can be reviewed as a diff.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../../src/actors/base/stores/package-root.ts';
import { raftMachine } from '../../../../src/machines/raft/raft-machine.ts';
import { situations } from '../../../support/raft-chart-situations.ts';
import { tableOf } from '../../../support/raft-chart-table.ts';

const directory = new URL('test/raft-chart/', packageRoot);

for (const situation of situations) {
  test(situation.what, () => {
    const path = fileURLToPath(new URL(`${situation.name}.txt`, directory));
    const table = tableOf(situation, situations);
    if (process.env['UPDATE'] === '1') writeFileSync(path, table);
    else
      assert.fixture(
        table,
        readFileSync(path, 'utf8'),
        `${situation.name}: the table has changed; UPDATE=1 writes the new one`,
      );
  });
}

test('every state of the chart has a table, and every table a situation', () => {
  const files = readdirSync(directory).sort();
  assert.equal(files, situations.map(({ name }) => `${name}.txt`).sort());
  const text = files.map((file) => readFileSync(new URL(file, directory), 'utf8').split('\n')[1]).join('\n');
  for (const name of Object.keys(raftMachine.states)) assert.ok(name === 'opening' || text.includes(`# ${name}`), name);
});

test.run();
