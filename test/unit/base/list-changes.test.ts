import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createListChanges } from '../../../src/actors/base/api/list-changes.ts';

/** Items such as `7=up`. */
const ALL = Array.from({ length: 120 }, (_, id) => `${id}=up`);

function startServer() {
  const changesOf = createListChanges((item: string) => item.split('=')[0] ?? '', String);
  return (items: readonly string[], since: string | null = null) => {
    const { has, fields } = changesOf(items, since);
    return { items: items.filter(has), ...fields };
  };
}

test('each caller gets what has changed since its own last answer', () => {
  const ask = startServer();
  const slow = ask(ALL);
  const quick = ask(ALL.with(7, '7=down'), slow.cursor);
  assert.equal([quick.items, quick.removed], [['7=down'], []]);
  const later = ALL.with(7, '7=down').with(3, 'new=up');
  assert.equal(ask(later, quick.cursor).items, ['new=up']);
  const { items, removed, cursor } = ask(later, slow.cursor);
  assert.equal([items, removed], [['new=up', '7=down'], ['3']]);
  assert.equal(ask(later, cursor), { items: [], removed: [], cursor });
});

test('the cursor of another list, or a very old one, gets the whole list', () => {
  const ask = startServer();
  const { cursor } = ask(ALL);
  const other = startServer()(ALL.slice(1), cursor);
  assert.equal([other.items.length, other.removed], [119, undefined]);
  const answers = Array.from({ length: 510 }, (_, n) => ask([...ALL.slice(1), `x=${n}`], cursor));
  for (const { items, removed } of answers) assert.ok(removed ? removed.includes('0') : items.length === 120);
  assert.is(answers.at(-1)?.removed, undefined);
});

test.run();
