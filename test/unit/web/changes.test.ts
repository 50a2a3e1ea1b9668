// compile: never
// A change of a page cannot be sent twice at once, and its second attempt harms nothing of a colleague.
import { strict as assert } from 'node:assert';
import { mock } from 'node:test';
import { test } from 'uvu';
import { ApiError } from '../../../src/client/api-error.ts';

type Saver = (name: string, body: Doc, put: (body: Doc) => Promise<unknown>) => Promise<unknown>;
interface Doc {
  readonly version: number;
  readonly url: string;
}

const LOST = new ApiError('UNREACHABLE', 'no answer');

/** Loads a module of the pages. They read the address and start timers as they load, and their types need those of a browser. */
async function load(path: string) {
  Object.assign(globalThis, { location: new URL('http://vedette.test/'), document: { querySelector: () => null } });
  mock.timers.enable({ apis: ['setInterval'] });
  return import(`../../../web/src/${path}`).finally(() => mock.timers.reset());
}

async function createServer() {
  const { createSaver } = await load('answers/save-document.ts');
  const server = { stored: { version: 0, url: '' } };
  async function put({ version, url }: Doc) {
    if (version !== server.stored.version) throw new ApiError('ABORTED', 'it has changed', 'version');
    server.stored = { version: version + 1, url };
  }
  return { server, put, save: createSaver('a check', async () => server.stored) as Saver };
}

test("a second attempt does not replace a colleague's document", async () => {
  for (const version of [0, 3]) {
    const { server, put, save } = await createServer();
    const ours = { version, url: 'ours' };
    await assert.rejects(save('shop', ours, () => Promise.reject(LOST)));
    server.stored = { version: 7, url: 'theirs' };
    await assert.rejects(save('shop', ours, put), /has changed nothing.*somebody else has saved shop/);
    assert.deepEqual(server.stored, { version: 7, url: 'theirs' });
  }
});

test('a second attempt succeeds, whether the first one has arrived or not', async () => {
  for (const hasArrived of [true, false]) {
    const { server, put, save } = await createServer();
    const ours = { version: 0, url: 'ours' };
    await assert.rejects(
      save('shop', ours, async (body) => Promise.reject(hasArrived ? await put(body).then(() => LOST) : LOST)),
    );
    await save('shop', ours, put);
    assert.deepEqual(server.stored, { version: 1, url: 'ours' });
    await assert.rejects(save('shop', ours, put), /There is already a check shop/);
  }
});

test('a change is not sent while it is under way, and keeps its id until it has succeeded', async () => {
  const { createChange } = await load('answers/change.ts');
  const attempts: { id: string; isRepeat: boolean }[] = [];
  const change = createChange(async (_: undefined, attempt: (typeof attempts)[number]) => {
    if (attempts.push(attempt) === 1) throw LOST;
  });
  await Promise.all([change.run(), change.run()]);
  assert.equal(attempts.length, 1);
  assert.match(change.problem(), /safe to try again/);
  await change.run();
  await change.run();
  assert.deepEqual(attempts[1], { id: attempts[0]?.id, isRepeat: true });
  assert.notEqual(attempts[2]?.id, attempts[0]?.id);
  assert.equal(attempts[2]?.isRepeat, false);
});

test('a token is revoked only after an attempt without an answer, and only if the user agrees', async () => {
  const { createTokenMaker } = await load('pages/settings/lost-tokens.ts');
  const { client } = await load('parts/api.ts');
  const wanted = { name: 'ci', role: 'viewer' };
  async function requestsAfter(error: Error, agrees: boolean): Promise<string[]> {
    const tokens: object[] = [];
    const seen: string[] = [];
    client.request = async (route: string) => {
      if (route.startsWith('DELETE')) seen.push('revoked');
      return { tokens, complete: true };
    };
    Object.assign(globalThis, { confirm: () => seen.push('asked') > 0 && agrees });
    const make = createTokenMaker();
    await assert.rejects(make(wanted, () => Promise.reject(error)));
    tokens.push({ id: 'new', createdMs: 0, ...wanted });
    await make(wanted, async () => {});
    return seen;
  }
  assert.deepEqual(await requestsAfter(new ApiError('INVALID_ARGUMENT', 'no'), true), []);
  assert.deepEqual(await requestsAfter(LOST, false), ['asked']);
  assert.deepEqual(await requestsAfter(LOST, true), ['asked', 'revoked']);
});

test.run();
