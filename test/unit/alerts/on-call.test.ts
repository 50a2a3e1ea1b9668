// level: full
// Who is on duty, and who is told of an alert over days and weeks. sim/on-call runs complete brokers.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createRouter } from '../../../src/actors/alerts/judge/routing-fields.ts';
import { type Alert, alertFromProto, alertId, createAlertLog } from '../../../src/core/alerts/alert-log.ts';
import { createDispatch } from '../../../src/core/alerts/send/dispatch.ts';
import { receiverKind } from '../../../src/core/alerts/kinds.ts';
import { parseRotation, turnAt } from '../../../src/core/alerts/on-call/rotation.ts';
import { standingOf } from '../../../src/core/alerts/on-call/standing.ts';
import { nextMomentOf, wallText } from '../../../src/core/alerts/on-call/wall-clock.ts';
import { onCallWarnings } from '../../../src/core/alerts/on-call/warnings.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import { parseDocument } from '../../../src/core/features/control/document-kind.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('hours and rotations');

/** A Monday. */
const START = Date.parse('2027-01-04T00:00Z');
const OFFICE = [{ days: ['mon-fri'], from: '09:00', to: '17:00', zone: 'UTC' }];
const daily = (...receivers: string[]) => ({ receivers, start: '2027-01-03T09:00', shift: '1d', zone: 'UTC' });

type Written = Readonly<Record<string, object>>;

const receiverOf = (name: string, fields: object) =>
  finish(
    parseDocument(receiverKind, name, 'rotation' in fields ? fields : { url: 'https://a/', ...fields }, { now: START }),
  );
const receiversOf = (written: Written) =>
  new Map(Object.entries(written).map(([name, fields]) => [name, receiverOf(name, fields)]));
const ruleOf = (to: readonly string[]) => parseRule('hot', { metric: 'heat', threshold: 1, to });

/** One alert, in steps of half an hour. As after an election, each step knows only the alert log. */
function story(written: Written, to: readonly string[] = []) {
  const alerts = createAlertLog();
  const rules = new Map([['hot', ruleOf(to)]]);
  const messages: string[] = [];
  let now = START;
  let alert: Alert | undefined;
  const dispatch = () =>
    createDispatch({ alerts, rules, receivers: receiversOf(written), silences: new Map(), versionOf: () => 1, now });

  function step(): void {
    const [before] = alerts.active.values();
    const current = dispatch();
    const fields = alert && createRouter(current, { labelsOf: () => ({}) }).fieldsOf(alert, alert.state, before);
    if (alert !== undefined) alerts.change(1, [{ ...alert, ...fields }]);
    for (const receiver of Object.keys(written))
      for (const due of current.dueFor(receiver, now - DAY_MS)) {
        messages.push(`${wallText('UTC', now).replace(/ [\d-]{10}/, '')} ${receiver} ${due.occasion}`);
        const ids = [alertId(due.alert)];
        const isEnd = due.occasion === 'ended';
        alerts.recordNotified(receiver, isEnd ? [] : ids, isEnd ? ids : [], { receiver, atMs: now, refusedVersion: 0 });
      }
  }

  function until(time: string): string[] {
    for (const end = nextMomentOf('UTC', time, now); now < end; now += 30 * MINUTE_MS) step();
    return messages.splice(0);
  }

  return {
    until,
    escalations: () => [...alerts.active.values()].flatMap(dispatch().escalationsOf).map(({ receiver }) => receiver),
    fire(time: string, series = ['a']) {
      until(time);
      const facts = { rule: 'hot', subject: 'db', host: 'db', severity: 'critical', beganMs: now, firedMs: now };
      alert = { ...(alert ?? alertFromProto({ ...facts, state: 'firing' })), series };
    },
    acknowledge: () => alert && alerts.acknowledge({ id: alertId(alert), by: 'ana' }, now, 1),
    end() {
      if (alert !== undefined) alerts.change(2, [{ ...alert, state: 'ended', sinceMs: now }]);
      alert = undefined;
    },
  };
}

const TEAM = { ana: {}, ben: {}, cleo: {} };

test('each shift gets what is unacknowledged, reminders go to the one on duty, and all who knew hear of the end', () => {
  const { fire, until, end } = story({ ...TEAM, pager: { rotation: daily('ana', 'ben'), repeat: '20h' } });
  fire('mon 03:00');
  assert.equal(until('tue 12:00'), [
    'mon 03:00 ana fired',
    'mon 03:00 cleo fired',
    'mon 09:00 ben fired',
    'tue 05:00 ben reminder',
    'tue 09:00 ana reminder',
  ]);
  end();
  assert.equal(until('fri'), ['tue 12:00 ana ended', 'tue 12:00 ben ended', 'tue 12:00 cleo ended']);
});

test('the office is told again each morning, even without repeat, until somebody acknowledges', () => {
  const { fire, until, acknowledge } = story({ office: { during: OFFICE }, night: { fallback: true } });
  fire('mon 16:00');
  assert.equal(until('tue 10:00'), ['mon 16:00 office fired', 'mon 17:00 night fired', 'tue 09:00 office reminder']);
  acknowledge();
  assert.equal(until('fri'), []);
});

test('an acknowledged alert is not handed over, but a further failing series goes to the one on duty', () => {
  const rest = { fallback: true };
  const pager = { rotation: daily('ana', 'ben', 'cleo'), during: [{ days: ['mon-thu'], zone: 'UTC' }] };
  const { fire, until, acknowledge } = story({ ...TEAM, pager, rest });
  fire('mon 03:00');
  assert.equal(until('mon 04:00'), ['mon 03:00 ana fired']);
  acknowledge();
  assert.equal(until('mon 12:00'), []);
  fire('mon 12:00', ['a', 'b']);
  assert.equal(until('sun'), ['mon 12:00 ben fired']);
});

test('a second rotation escalates, although its members are those of the first', () => {
  const { fire, until } = story({
    ana: {},
    ben: {},
    first: { rotation: daily('ana', 'ben') },
    second: { rotation: daily('ben', 'ana'), after: '1h' },
  });
  fire('mon 03:00');
  assert.equal(until('mon 08:00'), ['mon 03:00 ana fired', 'mon 04:00 ben escalation']);
});

test('an escalation that is due after a handover is announced for the next one, and goes there', () => {
  const { fire, until, escalations } = story({
    ana: {},
    ben: {},
    pager: { rotation: daily('ana', 'ben'), after: '2h' },
  });
  fire('mon 08:00');
  assert.equal([until('mon 08:30'), escalations()], [[], ['ben']]);
  assert.equal(until('mon 12:00'), ['mon 10:00 ben escalation']);
});

test('off duty, a member gets only what its own match or a rule gives it', () => {
  const pager = { rotation: daily('ana', 'ben', 'cleo') };
  const told = (written: Written, to?: string[]) => {
    const { fire, until } = story({ ...TEAM, pager, ...written }, to);
    fire('mon 03:00');
    return until('mon 04:00').map((message) => message.split(' ')[2]);
  };
  assert.equal(told({}), ['ana']);
  assert.equal(told({ ben: { match: { hosts: ['db'] } } }), ['ana', 'ben']);
  assert.equal(told({ ana: { match: { hosts: ['web'] }, after: '5h' } }), ['ana']);
  assert.equal(told({}, ['cleo']), ['cleo']);
  assert.equal(told({ pager: { ...pager, match: { hosts: ['web'] } }, rest: { fallback: true } }), ['rest']);
  assert.equal(told({ ana: { during: OFFICE }, rest: { fallback: true } }), ['rest']);
});

test('without a fallback, the office hears on Monday of an alert that began and ended on Friday night', () => {
  const { fire, until, end } = story({ office: { during: OFFICE } });
  fire('fri 22:00');
  assert.equal(until('fri 23:00'), []);
  end();
  assert.equal(until('wed'), ['mon 09:00 office ended']);
});

test('overrides, nested rotations and missing members decide who is on duty, and a cycle leads to nobody', () => {
  const dutyOf = (written: Written, at: string) => {
    const { duty } = standingOf('pager', receiversOf({ ...TEAM, ...written }), nextMomentOf('UTC', at, START));
    return `${duty?.now || 'nobody'}${duty?.untilMs ? `, at ${wallText('UTC', duty.untilMs)} ${duty.next}` : ''}`;
  };
  const overrides = [{ receiver: 'cleo', from: '2027-01-04T12:00', until: '2027-01-06' }];
  const holiday = { pager: { rotation: { ...daily('ana', 'ben'), overrides } } };
  assert.is(dutyOf(holiday, 'mon 10:00'), 'ben, at mon 2027-01-04 12:00 cleo');
  assert.is(dutyOf(holiday, 'tue 10:00'), 'cleo, at wed 2027-01-06 00:00 ana');
  assert.is(
    dutyOf({ pager: { rotation: daily('ana', 'gone', 'ben') } }, 'mon 10:00'),
    'ben, at wed 2027-01-06 09:00 ana',
  );
  const nested = {
    pager: { rotation: daily('ana', 'asia') },
    asia: { rotation: { ...daily('ben', 'cleo'), shift: '12h' } },
  };
  assert.is(dutyOf(nested, 'mon 10:00'), 'ben, at mon 2027-01-04 21:00 cleo');
  assert.is(dutyOf({ pager: { rotation: daily('other') }, other: { rotation: daily('pager') } }, 'mon'), 'nobody');
});

test('warnings name the hours that nobody covers, and what becomes of their alerts', () => {
  const warnings = (written: Written, to: string[] = []) =>
    onCallWarnings('it', receiversOf(written), [ruleOf(to)], START + 3 * HOUR_MS).join('\n');
  const it = { during: [{ days: ['mon-fri'], zone: 'Europe/Berlin' }] };
  const weekend = { during: [{ days: ['sat', 'sun'], zone: 'Europe/Berlin' }] };
  const gap = 'nobody is on duty for its alerts: sat 00:00 to mon 00:00 (Europe/Berlin).';
  assert.match(warnings({ it }), `${gap} They wait for the next one on duty`);
  assert.is(warnings({ it, rest: { fallback: true } }), `${gap} The fallback rest gets them then`);
  assert.is(warnings({ it, weekend }), '');
  assert.match(warnings({ it, boss: { after: '15m' } }), `${gap} boss gets them only after 15m`);
  assert.is(warnings({ it: { ...it, match: { severity: ['critical'] } }, chat: {} }), '');
  assert.match(warnings({ it, weekend: { ...weekend, match: { hosts: ['db'] } } }), gap);
  assert.match(warnings({ it, weekend }, ['it']), 'nobody is on duty for the alerts of the rule hot: sat 00:00');
  const late = { rotation: { ...daily('ana', 'benn'), start: '2027-02-01' } };
  assert.match(
    warnings({ ana: {}, ben: { match: { hosts: ['db'] } }, it: late }),
    /names benn.*did you mean ben\?\n.*now to mon 2027-02-01 00:00/,
  );
});

test('a mistake is named with its field', () => {
  const refuses = (fields: object, message: RegExp) => assert.throws(() => receiverOf('it', fields), message);
  const rotation = daily('ana');
  refuses({ during: [{ days: ['mon'] }] }, /during, window 1: zone is missing/);
  refuses({ during: [{ days: ['mon'], zone: 'BST' }] }, /can mean several time zones/);
  refuses({ during: OFFICE, kind: 'heartbeat' }, /leave out during/);
  refuses({ rotation, url: 'https://a/' }, /a rotation sends nothing itself: leave out url/);
  refuses({ rotation: daily() }, /rotation: receivers is missing/);
  refuses({ rotation: { ...rotation, start: '2027-02-30' } }, /start is "2027-02-30"; it must be a time/);
  refuses({ rotation: { ...rotation, shift: '0s' } }, /shift is "0s"; it must be 1s to 366d/);
  const overrides = [{ receiver: 'ben', from: '2027-02-01', until: '2027-02-01' }];
  refuses({ rotation: { ...rotation, overrides } }, /override 1: until must be after from/);
});

const ZONES = ['UTC', 'Europe/Berlin', 'America/Santiago', 'Australia/Lord_Howe', 'Asia/Kathmandu', 'America/Havana'];
const NAMES = ['a', 'b', 'c'];
const anyStart = fc.record({
  zone: fc.constantFrom(...ZONES),
  day: fc.integer({ min: 0, max: 365 }),
  time: fc.constantFrom('00:00', '01:30', '02:00', '02:30', '03:00', '09:00', '23:30'),
});

test('for a year, the receivers take turns, and each handover is at its time of day unless the clocks skip it', () => {
  fc.assert(
    fc.property(anyStart, fc.constantFrom(1, 7), ({ zone, day, time }, days) => {
      const dateAfter = (count: number) => new Date(START + (day + count) * DAY_MS).toISOString().slice(0, 10);
      const clock = new Intl.DateTimeFormat('sv', { timeZone: zone, dateStyle: 'short', timeStyle: 'short' });
      const rotation = parseRotation({ receivers: NAMES, start: `${dateAfter(0)}T${time}`, shift: `${days}d`, zone });
      let at = turnAt(rotation, 0, () => true).until;
      for (let number = 0; number * days < 370; number++) {
        const written = `${dateAfter(number * days)} ${time}`;
        assert.ok(clock.format(at - 1) < written && written <= clock.format(at), `${written} in ${zone}`);
        const { receiver, until } = turnAt(rotation, at, () => true);
        assert.is(receiver, NAMES[number % NAMES.length]);
        at = until;
      }
    }),
    { numRuns: 30 },
  );
});

test('short shifts leave no gap and never go back while the clocks are set', () => {
  const changes = ['2027-03-28T01:00Z', '2027-10-31T01:00Z'].map(Date.parse);
  const near = fc.integer({ min: -3 * HOUR_MS, max: 3 * HOUR_MS });
  const shifts = fc.constantFrom('20m', '1h', '90m', '8h');
  const share = fc.double({ min: 0, max: 1, noNaN: true });
  fc.assert(
    fc.property(fc.constantFrom(...changes), near, shifts, share, (change, offset, shift, part) => {
      const rotation = parseRotation({ receivers: NAMES, start: '2027-01-01T00:10', shift, zone: 'Europe/Berlin' });
      const at = change + offset;
      const turn = turnAt(rotation, at, () => true);
      assert.ok(turn.receiver !== undefined && turn.until > at);
      assert.equal(
        turnAt({ ...rotation }, Math.floor(at + part * (turn.until - 1 - at)), () => true),
        turn,
      );
    }),
    { numRuns: 500 },
  );
});

test('pending alerts that hold nothing are not compared with every firing one', () => {
  const some = (severity: string, state: string) =>
    Array.from({ length: 15_000 }, (_, at) => alertFromProto({ rule: severity, subject: `s${at}`, severity, state }));
  const warnings = some('warning', 'firing');
  const { inhibitor } = createDispatch({
    alerts: createAlertLog([...some('critical', 'pending'), ...warnings]),
    inhibitions: new Map([['row', { source: ['severity="critical"'], target: ['severity="warning"'], equal: ['x'] }]]),
    rules: new Map(),
    receivers: new Map(),
    silences: new Map(),
    versionOf: () => 1,
    now: START,
  });
  assert.not.ok(warnings.some(inhibitor.holdOf));
});

test.run();
