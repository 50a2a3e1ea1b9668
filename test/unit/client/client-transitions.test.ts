// `watchTransitions` makes one stream of overlapping answers.
import { strict as assert } from 'node:assert';
import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import { ApiError } from '../../../src/client/api-error.ts';
import type { Request } from '../../../src/client/request.ts';
import { watchTransitions } from '../../../src/client/transitions.ts';

const step = (at: number, to: string) => ({ id: 'lamp', at, event: 'switch', from: '', to });
const list = (...transitions: object[]) => ({ transitions, complete: true });

/** Gives one answer every half second. Returns all that the subscriber has seen, and how far each request has looked back. */
async function watch(...answers: object[]) {
  let now = 0;
  mock.timers.enable({ apis: ['setTimeout'] });
  mock.method(performance, 'now', () => now);
  const seen: string[] = [];
  const asked: number[] = [];
  const request = async (_: string, { query }: { query: { within: string } }) => {
    const answer = answers[asked.push(Number.parseInt(query.within, 10)) - 1] ?? list();
    return answer instanceof Error ? Promise.reject(answer) : answer;
  };
  const subscription = watchTransitions(request as Request, { onProblem: ({ code }) => seen.push(code) }).subscribe({
    next: ({ machine, to }) => seen.push(`${machine} ${to}`),
    error: ({ code }: ApiError) => seen.push(`ended: ${code}`),
  });
  for (const _ of answers) {
    await setImmediate();
    now += 500;
    mock.timers.tick(500);
  }
  subscription.unsubscribe();
  mock.reset();
  return { seen, asked };
}

test('each transition comes once, also two equal ones of one millisecond', async () => {
  const on = step(1, 'on');
  const off = step(1, 'off');
  const { seen } = await watch(list(on), list(on, off, on), list(on, off, on, step(2, 'off')));
  assert.deepEqual(seen, ['lamp on', 'lamp off', 'lamp on', 'lamp off']);
});

test('after an interruption, it asks for all that it has missed', async () => {
  const down = Array<Error>(20).fill(new ApiError('UNREACHABLE', 'it does not answer'));
  const { seen, asked } = await watch(list(step(1, 'on')), ...down, list(step(1, 'on'), step(2, 'off')));
  assert.deepEqual(seen, ['lamp on', 'UNREACHABLE', 'lamp off']);
  assert.deepEqual(asked.slice(-2), [12_501, 2_501]);
});

test('it reports a silent process and transitions that are lost, but not those that it has emitted', async () => {
  const { seen } = await watch(
    { ...list(step(5, 'on')), complete: false },
    { ...list(step(6, 'off')), forgottenUntil: 5 },
    { ...list(step(9, 'off')), forgottenUntil: 8 },
  );
  assert.deepEqual(seen, ['lamp on', 'UNAVAILABLE', 'lamp off', 'lamp off', 'DATA_LOSS']);
});

test('it ends if the token is refused, or the first answer is that of no dashboard', async () => {
  assert.deepEqual((await watch(list(), new ApiError('UNAUTHENTICATED', ''))).seen, ['ended: UNAUTHENTICATED']);
  assert.deepEqual((await watch(new ApiError('NOT_FOUND', ''))).seen, ['ended: NOT_FOUND']);
  assert.deepEqual((await watch(list(), new ApiError('NOT_FOUND', ''))).seen, ['NOT_FOUND']);
});

test('it refuses wrong options, and warns of a glob that matches no statechart', async () => {
  const request = async () => ({ ...list(), machines: [{ id: 'broker-1/raft/control' }] });
  async function messagesOf(options: object): Promise<string> {
    const seen: string[] = [];
    const note = ({ message }: Error) => seen.push(message);
    const subscription = watchTransitions(request as Request, { ...options, onProblem: note }).subscribe({
      error: note,
    });
    await setImmediate();
    subscription.unsubscribe();
    return seen.join('\n');
  }
  assert.match(await messagesOf({ machine: 'a' }), /no option machine; use machines/);
  assert.match(await messagesOf({ machines: 5 }), /machines is 5; it must be an id or a glob/);
  assert.match(await messagesOf({ backfillMs: '5m' }), /backfillMs is "5m"; .* milliseconds/);
  assert.match(
    await messagesOf({ machines: ['*/raft/*', 'raft/control'] }),
    /^no statechart matches "raft\/control".*$/,
  );
});

test.run();
