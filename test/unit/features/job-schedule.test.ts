// The starts of a job, by the rules in Debian's cron(8) and crontab(5).
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { nextStart } from '../../../src/actors/features/checks/schedule.ts';
import { newCheckFormat } from '../../../src/cli/manage/checks/check-files.ts';

const test = suite('the schedule of a job');

/** The next three starts, as days and times of UTC. */
function starts(cron: string, after: string, zone = 'Europe/Berlin') {
  let at = Date.parse(`2026-${after}Z`);
  return [1, 2, 3].map(() => new Date((at = nextStart({ cron, zone }, at))).toISOString().slice(8, 16)).join(' ');
}

test('when summer time begins, a skipped job runs at the change, unless its time has a star', () => {
  assert.equal(starts('30 2 * * *', '03-28T00:00'), '28T01:30 29T01:00 30T00:30');
  assert.equal(starts('15,45 2,3 * * *', '03-29T00:59'), '29T01:00 29T01:15 29T01:45');
  assert.equal(starts('30 */2 * * *', '03-28T23:00'), '28T23:30 29T02:30 29T04:30');
  assert.equal(starts('@daily', '09-05T00:00', 'America/Santiago'), '05T04:00 06T04:00 07T03:00');
  assert.equal(starts('15 2 * * *', '10-02T00:00', 'Australia/Lord_Howe'), '02T15:45 03T15:30 04T15:15');
});

test('when summer time ends, a job runs once, unless its time has a star', () => {
  assert.equal(starts('30 2 * * *', '10-24T00:00'), '24T00:30 25T00:30 26T01:30');
  assert.equal(starts('30 2 * * *', '10-25T01:10'), '26T01:30 27T01:30 28T01:30');
  assert.equal(starts('*/30 2 * * *', '10-25T00:10'), '25T00:30 25T01:00 25T01:30');
  assert.equal(starts('@hourly', '11-01T04:30', 'America/New_York'), '01T05:00 01T06:00 01T07:00');
});

test('a day or a weekday is enough, unless one begins with a star', () => {
  assert.equal(starts('0 0 2 * mon', '01-01T00:00', 'UTC'), '02T00:00 05T00:00 12T00:00');
  assert.equal(starts('0 0 */2 * mon', '01-01T00:00', 'UTC'), '05T00:00 19T00:00 09T00:00');
});

test('a mistake in a schedule is named', () => {
  for (const [written, message] of [
    [{ cron: '0 0 3 * * *' }, /five fields/],
    [{ cron: '@reboot' }, /five fields/],
    [{ cron: '61 * * * *' }, /minute: 61/],
    [{ cron: '0 0 30 2 *' }, /never comes/],
    [{ cron: '* 2 25-31 3 */7', zone: 'Europe/Berlin' }, /never comes/],
    [{ cron: '@daily', zone: 'Berlin' }, /did you mean Europe\/Berlin/],
    [{ cron: '@daily', zone: 'BST' }, /write Europe\/London/],
    [{ cron: '@daily', heartbeat: '1h' }, /leave out cron/],
    [{ url: 'https://shop.test', grace: '1h' }, /grace is for a scheduled job with cron/],
  ] as const)
    assert.throws(() => newCheckFormat.parse('backup', written), message);
});

test.run();
