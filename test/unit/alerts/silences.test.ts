// When a silence is in effect, and which alerts it selects.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { ofCluster } from '../../../src/core/alerts/send/selection.ts';
import { isInEffect, parseSilence, type Silence, silencer, windowOf } from '../../../src/core/alerts/send/silence.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';

const test = suite('silences');

const NOW = Date.parse('2026-01-01T00:00Z');
const weekly = (day: string, from: string, to: string, zone = 'Europe/Berlin') =>
  parseSilence({ hosts: ['*'], weekly: { days: [day], from, to, zone } }, NOW);

/** The next times in which a silence is in effect, in UTC: `03-22 01:00 to 03-22 03:00`. */
function windows(silence: Silence, after: string, count: number): string[] {
  const text = (ms: number) => new Date(ms).toISOString().slice(5, 16).replace('T', ' ');
  let at = Date.parse(`2026-${after}T00:00Z`);
  return Array.from({ length: count }, () => {
    const { from, until } = windowOf(silence, at) ?? { from: 0, until: 0 };
    const edges = [from - 1, from, until - 1, until].map((time) => isInEffect(silence, time));
    assert.equal(edges, [false, true, true, false]);
    at = until;
    return `${text(from)} to ${text(until)}`;
  });
}

test('a weekly silence follows the clocks of its zone into summer time, and out of it', () => {
  const sundays = weekly('sun', '02:00', '04:00');
  assert.equal(windows(sundays, '03-20', 3), [
    '03-22 01:00 to 03-22 03:00',
    '03-29 01:00 to 03-29 02:00',
    '04-05 00:00 to 04-05 02:00',
  ]);
  assert.equal(windows(sundays, '10-16', 3), [
    '10-18 00:00 to 10-18 02:00',
    '10-25 00:00 to 10-25 03:00',
    '11-01 01:00 to 11-01 03:00',
  ]);
});

test('a time that the clocks skip follows at once, and one that they show twice counts twice', () => {
  const short = weekly('sun', '02:15', '02:45');
  assert.equal(windows(short, '03-23', 2), ['03-29 01:00 to 03-29 01:30', '04-05 00:15 to 04-05 00:45']);
  assert.equal(windows(weekly('sun', '02:00', '03:00'), '03-23', 1), ['03-29 01:00 to 03-29 02:00']);
  assert.equal(windows(weekly('sat', '23:00', '02:30'), '03-23', 1), ['03-28 22:00 to 03-29 01:30']);
  assert.equal(windows(short, '10-24', 2), ['10-25 00:15 to 10-25 00:45', '10-25 01:15 to 10-25 01:45']);
});

test('a window across midnight belongs to the day on which it begins', () => {
  assert.equal(windows(weekly('Saturday', '23:00', '5:00', 'America/New_York'), '03-06', 2), [
    '03-08 04:00 to 03-08 09:00',
    '03-15 03:00 to 03-15 09:00',
  ]);
  assert.equal(windows(weekly('sun', '22:00', '02:00', 'Asia/Kathmandu'), '01-02', 1), ['01-04 16:15 to 01-04 20:15']);
  assert.equal(windows(weekly('mon', '00:00', '24:00', 'UTC'), '01-02', 1), ['01-05 00:00 to 01-06 00:00']);
});

test('whole days that follow each other are one window', () => {
  const weekend = parseSilence({ hosts: '*', weekly: { days: ['sun', 'sat'], zone: 'Pacific/Auckland' } }, NOW);
  assert.equal(windows(weekend, '04-01', 1), ['04-03 11:00 to 04-05 12:00']);
});

test('a silence can begin later, and its duration counts from then', () => {
  const later = parseSilence({ hosts: ['*'], from: '2026-06-01T22:00:00+02:00', for: '2h' }, NOW);
  assert.equal(windows(later, '01-01', 1), ['06-01 20:00 to 06-01 22:00']);
  assert.equal(parseSilence(JSON.parse(JSON.stringify(later)), null), later);
});

test('a silence selects by the labels of the alert and of its host', () => {
  const alert = {
    ...{ ...ofCluster('disk-full', 'critical'), subject: 'db-1', host: 'db-1' },
    ...{ labels: { device: 'sda1', zone: 'own' }, hostLabels: { role: 'db', zone: 'eu' } },
  };
  const selects = (labels: object) => silencer([parseSilence({ labels, for: '1h' }, NOW)], NOW)(alert);
  for (const labels of [{ device: 'sd*', role: 'db' }, { severity: 'critical' }, { zone: 'own' }, { team: '' }])
    assert.ok(selects(labels), JSON.stringify(labels));
  for (const labels of [{ device: 'sda1', role: 'web' }, { zone: 'eu' }, { team: '*' }, { constructor: '*' }])
    assert.not(selects(labels), JSON.stringify(labels));
});

test('a wrong silence is refused with the field and what would be right', () => {
  const times = { days: ['sat'], from: '02:00', to: '04:00', zone: 'UTC' };
  const cases: readonly [fields: object, field: string, message: string][] = [
    [{ weekly: { ...times, zone: 'Berlin' } }, 'weekly.zone', 'did you mean Europe/Berlin?'],
    [{ weekly: { ...times, zone: undefined } }, 'weekly.zone', 'is missing'],
    [{ weekly: { ...times, days: ['samstag'] } }, 'weekly.days', 'the days are mon'],
    [{ weekly: { ...times, from: '25:00' } }, 'weekly.from', 'such as "02:00"'],
    [{ weekly: { ...times, to: '02:00' } }, 'weekly.to', '00:00 to 24:00'],
    [{ from: '02:00', for: '1h' }, 'from', 'RFC 3339'],
    [{ from: NOW + 2_000, until: NOW + 1_000 }, 'until', 'after from'],
  ];
  for (const [fields, field, message] of cases)
    assert.throws(
      () => parseSilence({ hosts: ['*'], ...fields }, NOW),
      (error: unknown) => error instanceof VedetteError && error.field === field && error.message.includes(message),
      JSON.stringify(fields),
    );
});

test('days can be ranges, also across the weekend, and durations can have several units', () => {
  const daysOf = (days: string) => weekly(days, '02:00', '03:00').weekly?.days.join();
  assert.equal(['mon-fri', 'Friday:Monday', 'sun, tue–wed', 'sat-sat'].map(daysOf), [
    'mon,tue,wed,thu,fri',
    'mon,fri,sat,sun',
    'tue,wed,sun',
    'sat',
  ]);
  for (const wrong of ['mon-', 'mon-wed-fri', 'mon-fry']) assert.throws(() => daysOf(wrong), /such as mon-fri/);
  assert.is(parseSilence({ hosts: '*', for: '1h30m' }, NOW).until, NOW + 90 * 60_000);
  assert.is(parseSilence({ hosts: '*', for: '1w2d' }, NOW).until, NOW + 9 * 86_400_000);
});

test.run();
