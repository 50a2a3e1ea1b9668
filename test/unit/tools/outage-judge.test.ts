// How `vedette bench outages` reads the messages that it has recorded.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Case, Names } from '../../../bench/outages/case.ts';
import { HOSTS } from '../../../bench/outages/cases/all.ts';
import { judge } from '../../../bench/outages/judge.ts';
import { EVERYTHING, type Message, type SentAlert } from '../../../bench/outages/messages.ts';
import type { Trial } from '../../../bench/outages/proof.ts';

const test = suite('the judge of outages');
const BEGAN_MS = 100_000;

function trial(name: string, kind: Case['kind'], names: Names): Trial {
  const one = { name, kind, names, setUp: '', works: '', cause: '', symptom: /./ };
  return { case: one, beganMs: BEGAN_MS, proof: 'refused' };
}

const CACHE = trial('cache', 'dead', { port: ['6379'], unit: ['cache.service'], program: ['redis'] });
const DEPLOY = trial('deploy', 'harmless', { unit: ['api.service'] });

function alert(id: string, labels: SentAlert['labels'], more: Partial<SentAlert> = {}): SentAlert {
  return { id, rule: id, host: 'web', state: 'firing', text: id, labels, firedMs: 1, occasion: null, ...more };
}

const DOWN = alert('down', { port: '6379' });
const FAILED = alert('failed', { 'systemd.unit.name': 'cache.service' });

const sent = (receiver: string, seconds: number, ...alerts: SentAlert[]): Message => ({
  receiver,
  atMs: BEGAN_MS + 1000 * seconds,
  alerts,
});
const verdictOf = (messages: Message[], trials = [CACHE, DEPLOY]) =>
  judge(trials, messages, 300_000, (rule) => rule === 'cpu-high');
const secondsOf = (...messages: Message[]) => verdictOf(messages).outages[0]?.messages.map(({ seconds }) => seconds);

test('two alerts in one message count once, and in two messages twice', () => {
  assert.equal(secondsOf(sent('cache', 20, DOWN, FAILED), sent(EVERYTHING, 25, DOWN)), [20]);
  assert.equal(
    secondsOf(sent('cache', 20, DOWN), sent('cache', 40, FAILED), sent(EVERYTHING, 41, DOWN, FAILED)),
    [20, 40],
  );
});

test('an alert that only the common receiver has got counts, too', () => {
  assert.equal(secondsOf(sent('cache', 20, DOWN), sent(EVERYTHING, 50, FAILED)), [20, 50]);
});

test('a reminder and an end do not count, but an alert that fires again does', () => {
  const ended = [
    sent('cache', 20, DOWN),
    sent('cache', 30, { ...DOWN, occasion: 'reminder' }),
    sent('cache', 40, { ...DOWN, state: 'ended' }),
  ];
  assert.equal(secondsOf(...ended), [20]);
  assert.is(verdictOf(ended).outages[0]?.isCalledResolved, true);
  assert.equal(secondsOf(...ended, sent('cache', 60, { ...DOWN, firedMs: 2 })), [20, 60]);
});

test('an alert that comes too late tells nothing, and is no false alarm', () => {
  const { toldShare, falseAlarms } = verdictOf([sent('cache', 301, DOWN)]);
  assert.is(toldShare, 0);
  assert.equal(falseAlarms, []);
});

test('an alert before the cause, about a harmless event, or without the name of the thing is a false alarm', () => {
  const { toldShare, falseAlarms, aboutMachine } = verdictOf([
    sent('cache', -5, DOWN),
    sent('cache', 10, alert('vague', { job: 'redis' }), alert('cpu-high', {})),
    sent(EVERYTHING, 20, alert('restarts', { 'systemd.unit.name': 'api.service' })),
  ]);
  assert.is(toldShare, 0);
  assert.equal(
    falseAlarms.map(({ rule, about }) => `${rule} ${about}`),
    ['down cache', 'vague null', 'restarts deploy'],
  );
  assert.is(aboutMachine.length, 1);
});

test('a case without a proof is an error, and is not told', () => {
  const { outages, errors } = verdictOf([sent('cache', 20, DOWN)], [{ ...CACHE, error: 'it works' }]);
  assert.equal(outages, []);
  assert.equal(errors, [{ name: 'cache', error: 'it works' }]);
});

test('an update is a further message, but that of an older alert tells nothing', () => {
  const update = sent('cache', 50, { ...DOWN, occasion: 'update' });
  assert.equal(secondsOf(sent('cache', 20, DOWN), update), [20, 50]);
  assert.is(verdictOf([sent('cache', 20, DOWN), update]).toldOnceShare, 0);
  assert.equal(secondsOf(sent('cache', -5, DOWN), update), []);
});

test('an outage gets no credit for the message about its neighbour', () => {
  const neighbour = trial('queue', 'dead', { port: ['6380'] });
  const { outages } = verdictOf([sent('cache', 20, DOWN), sent('queue', 20, DOWN)], [CACHE, neighbour]);
  assert.equal(
    outages.map(({ messages }) => messages.length),
    [1, 0],
  );
});

test('a cause is wrong if it names something outside the case', () => {
  const isWrong = (cause: NonNullable<SentAlert['cause']>, address = '') => {
    const told = sent('cache', 20, { ...DOWN, cause, waitsFor: [{ host: 'web', address }] }, FAILED);
    const other = sent(EVERYTHING, 20, alert('other', { port: '6380' }));
    return verdictOf([told, other]).outages[0]?.wrongCauses.includes(cause.text);
  };
  assert.not(isWrong({ kind: 'change', text: '`cache.service` was stopped on web' }));
  assert.ok(isWrong({ kind: 'change', text: '`tree` was installed on web' }));
  assert.ok(isWrong({ kind: 'change', text: 'web booted' }));
  assert.not(isWrong({ kind: 'failure', text: 'It has failed', alert: 'failed' }));
  assert.ok(isWrong({ kind: 'failure', text: 'It has failed', alert: 'other' }));
  assert.not(isWrong({ kind: 'failure', text: 'cache.service on web has failed', alert: 'held' }));
  assert.ok(isWrong({ kind: 'failure', text: 'api.service on web has failed', alert: 'held' }));
  assert.ok(isWrong({ kind: 'failure', text: 'It has failed. `tree` was installed.', alert: 'failed' }));
  assert.not(isWrong({ kind: 'wait', text: 'It waits' }, '127.0.0.1:6379'));
  assert.ok(isWrong({ kind: 'wait', text: 'It waits' }, '127.0.0.1:6380'));
});

test('on a host of its own, every alert tells the outage, but an unrelated package is still no cause', () => {
  const failing = alert('failing', {}, { cause: { kind: 'change', text: '`tree` was installed on web' } });
  const { toldShare, outages } = verdictOf([sent('shop', 20, failing)], [trial('shop', 'refuses', { host: ['web'] })]);
  assert.is(toldShare, 1);
  assert.equal(outages[0]?.wrongCauses, ['`tree` was installed on web']);
});

test('no two cases share a name by which an alert could call them', () => {
  const names = HOSTS.flatMap(({ cases }) => cases).flatMap((one) => [
    one.name,
    ...Object.entries(one.names).flatMap(([sort, values]) => (values as string[]).map((value) => `${sort} ${value}`)),
  ]);
  assert.equal(
    names.filter((name, index) => names.indexOf(name) !== index),
    [],
  );
});

test.run();
