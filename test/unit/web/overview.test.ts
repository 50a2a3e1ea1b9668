// What the first page and the page "Upkeep" conclude from the answers of the brokers.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { withUnwatched } from '../../../src/actors/agent/watch/containers/unwatched-services.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { checkCoverage } from '../../../src/cli/doctor/check-services.ts';
import { coverageText } from '../../../src/cli/manage/services/coverage-text.ts';
import { coverageOf, type Dismissal } from '../../../src/core/host/services/coverage.ts';
import { ownLabels } from '../../../web/src/pages/alerts/own-labels.ts';
import { type Facts, problemsOf, verdictOf } from '../../../web/src/pages/overview/verdict.ts';
import { kindsOfChecks, kindsOfHosts } from '../../../web/src/pages/overview/watched.ts';
import {
  agentFindings,
  backupFindings,
  type BrokerFacts,
  certificateFindings,
  diskFindings,
  lossFindings,
  type Finding,
  versionFindings,
  watchFindings,
} from '../../../web/src/pages/upkeep/findings.ts';

const test = suite('overview');
const NOW = Date.UTC(2027, 0, 4);
const DAY_MS = 86_400_000;

/** Each of these has only the fields that the pages read. */
const alert = (id: string, fields: Partial<Json<'Alert'>> = {}) =>
  ({
    id,
    text: id,
    rule: id,
    hostId: id,
    host: '',
    severity: 'warning',
    state: 'firing',
    firedMs: 1,
    heldBy: '',
    acknowledged: null,
    ...fields,
  }) as Json<'Alert'>;
const host = (hostId: string, fields: Partial<Json<'Host'>> = {}) =>
  ({ hostId, kind: 'host', state: 'online', current: true, jobs: [], services: [], ...fields }) as Json<'Host'>;
const check = (name: string, fields: Partial<Json<'Check'>> = {}) =>
  ({ name, url: 'https://shop.example', state: 'up', ...fields }) as Json<'Check'>;
const receiver = (fields: Partial<Json<'Receiver'>> = {}) => ({ kind: 'webhook', ...fields }) as Json<'Receiver'>;

type Case = Partial<Facts> & { hosts?: Json<'Host'>[]; checks?: Json<'Check'>[]; dismissals?: Dismissal[] };

function verdictIn({ hosts = [host('db-1')], checks = [], alerts = [], dismissals, ...facts }: Case) {
  const services = coverageOf(hosts, dismissals, alerts);
  return verdictOf({
    nowMs: NOW,
    isLoading: false,
    lost: null,
    doubts: [],
    alerts,
    problems: problemsOf(alerts, NOW),
    lastEndedMs: null,
    things: Object.values({ ...kindsOfHosts(hosts, services), ...kindsOfChecks(checks) }).flatMap(
      ({ things }) => things,
    ),
    brokersDown: 0,
    receivers: [receiver()],
    ...facts,
  });
}

function says(one: Case): string {
  const { tone, title } = verdictIn(one);
  return `${tone}: ${title}`;
}

test('all is right if nothing is wrong and somebody would be told, also beside a paused check or a notice', () => {
  const cases: Case[] = [
    {},
    { checks: [check('shop', { state: 'unknown', paused: true })] },
    { alerts: [alert('Watchdog', { severity: 'none' })] },
    { hosts: [host('db-1'), host('old', { state: 'removed' })] },
  ];
  for (const one of cases) assert.is(says(one), 'ok: Everything is all right');
});

test('it is not green when it cannot know, or when nobody would be told', () => {
  const untold = 'none: All is quiet, but nobody would be told';
  const cases: [Case, string][] = [
    [{ isLoading: true }, 'none: Asking the brokers …'],
    [{ lost: { sinceMs: null, reason: '' } }, 'warn: No data'],
    [{ doubts: ['The checks are not all known.'] }, 'warn: It is not known whether all is well'],
    [{ hosts: [] }, 'none: Nothing is watched yet'],
    [{ hosts: [host('db-1', { current: false })] }, 'none: The state of db-1 is not known'],
    [{ checks: [check('shop', { state: 'unknown' })] }, 'none: The state of shop is not known'],
    [{ receivers: [] }, untold],
    [{ receivers: [receiver({ kind: 'heartbeat' })] }, untold],
    [{ receivers: [receiver({ duty: { now: '', untilMs: null, next: '' } })] }, untold],
  ];
  for (const [one, expected] of cases) assert.is(says(one), expected);
});

test('what is down is named, also if its rule is off', () => {
  assert.is(says({ hosts: [host('db-1', { state: 'offline' })] }), 'warn: db-1 is offline');
  assert.is(says({ checks: [check('shop', { state: 'down', title: 'The shop' })] }), 'warn: The shop is down');
  const services = [{ name: 'redis', port: 6379, state: 'read' as const, down: true }];
  assert.is(says({ hosts: [host('db-1', { services })] }), 'warn: redis on db-1 is down');
  const two = [...services, { name: 'redis', port: 6380, state: 'read' as const, down: false }];
  assert.is(says({ hosts: [host('db-1', { services: two })] }), 'warn: redis 6379 on db-1 is down');
  assert.is(says({ brokersDown: 1 }), 'warn: 1 broker is down');
  const silenced = { hosts: [host('db-1', { state: 'offline' })], alerts: [alert('db-1', { state: 'silenced' })] };
  assert.is(says(silenced), 'none: Only silenced alerts are active');
});

const REDIS = { name: 'redis', port: 6379, state: 'found', reason: 'It may not.', remedy: '--watch all' } as const;
const withServices = (...services: Json<'Host'>['services']) => [host('db-1', { services })];

test('it is not green while a service is only found, but it is without the figures of one', () => {
  assert.is(says({ hosts: withServices(REDIS) }), 'warn: redis on db-1 is not watched');
  assert.is(
    says({ hosts: withServices(REDIS, { ...REDIS, port: 1, state: 'refused' }) }),
    'warn: 2 services are not watched',
  );
  assert.is(says({ hosts: withServices({ ...REDIS, downOnly: true }) }), 'ok: Everything is all right');
  assert.is(says({ hosts: withServices({ ...REDIS, downOnly: true, down: true }) }), 'warn: redis on db-1 is down');
});

test('it is not green while containers run without an engine that answers', () => {
  const unwatched = () => [{ runtime: 'podman', count: 2, isRootless: false, problem: '' } as const];
  const services = withUnwatched({ list: (): Json<'Host'>['services'] => [], stop() {} }, unwatched, null).list();
  assert.is(says({ hosts: withServices(...services) }), 'warn: podman on db-1 is not watched');
  assert.is(services[0]?.remedy, 'sudo systemctl enable --now podman.socket');
});

test('a dismissal hides only the service that the user saw', () => {
  const hosts = withServices(REDIS);
  const dismissals = coverageOf(hosts);
  assert.is(says({ hosts, dismissals }), 'ok: Everything is all right');
  assert.ok(verdictIn({ hosts, dismissals }).lines.includes('Dismissed, and not watched: redis on db-1.'));
  const others = [
    [host('db-2', { services: [REDIS] })],
    [host('db-1', { services: [REDIS], firstSeen: NOW })],
    withServices({ ...REDIS, port: 6380 }),
    withServices({ ...REDIS, container: 'cache' }),
  ];
  for (const other of others) assert.match(says({ hosts: other, dismissals }), 'is not watched');
  const ofFigures = coverageOf(withServices({ ...REDIS, downOnly: true }));
  assert.match(says({ hosts, dismissals: ofFigures }), 'is not watched');
});

test('the dismissal of one blind spot does not hide the next', () => {
  const logs = (reason: string) => withServices({ name: 'logs', port: 0, state: 'found', reason });
  const dismissals = coverageOf(logs('a.log cannot be read'));
  assert.is(says({ hosts: logs('a.log cannot be read'), dismissals }), 'ok: Everything is all right');
  assert.match(says({ hosts: logs('a.log and b.log cannot be read'), dismissals }), 'is not watched');
});

test('a service with a critical alert is not up, and its twin is', () => {
  const hosts = withServices({ ...REDIS, state: 'read', unit: 'a.service' }, { ...REDIS, state: 'read', port: 6380 });
  const refuses = alert('a', { host: 'db-1', severity: 'critical', labels: { job: 'redis', port: '6379' } });
  const cases: [Partial<Json<'Alert'>>, string][] = [
    [{}, 'failing,up'],
    [{ state: 'silenced' }, 'failing,up'],
    [{ labels: { 'systemd.unit.name': 'a.service' } }, 'failing,up'],
    [{ service: 'redis', serviceDown: true, labels: { job: 'redis_exporter', port: '9121' } }, 'down,down'],
    [{ severity: 'warning' }, 'up,up'],
    [{ state: 'pending' }, 'up,up'],
    [{ host: 'db-2' }, 'up,up'],
  ];
  for (const [fields, expected] of cases)
    assert.is(String(coverageOf(hosts, [], [{ ...refuses, ...fields }]).map(({ health }) => health)), expected);
});

test('doctor and the installer name each step once, also for a thousand hosts', () => {
  const fleet = Array.from({ length: 1_000 }, (_, at) => host(`db-${at}`, { services: [REDIS] }));
  const findings = checkCoverage({ services: coverageOf(fleet), lacking: 'b2 is away' });
  assert.equal(
    findings.map(({ text }) => text),
    ['Not watched: redis on db-0, db-1, db-2 and 997 more', 'The list is incomplete: b2 is away'],
  );
  const own = coverageOf(withServices(REDIS, { name: 'nginx', port: 80, state: 'read' }));
  assert.is(coverageText(own), 'Watched: nginx\nNot watched: redis on db-1\n  It may not.\n  --watch all\n');
});

test('the worst alert is the headline, unless one as bad holds it back, or somebody has taken it before', () => {
  const critical = { severity: 'critical' };
  const shop = alert('shop', { ...critical, firedMs: 9 });
  assert.is(says({ alerts: [alert('disk'), shop], doubts: ['The hosts are not all known.'] }), 'bad: shop');
  assert.is(says({ alerts: [{ ...shop, heldBy: 'db' }, alert('db', critical)] }), 'bad: db');
  assert.is(says({ alerts: [{ ...shop, heldBy: 'db' }, alert('db', { severity: 'info' })] }), 'bad: shop');
  assert.is(says({ alerts: [{ ...shop, heldBy: 'db' }, alert('db', { state: 'silenced' })] }), 'bad: shop');
  const taken = (atMs: number) => ({ ...shop, acknowledged: { by: 'Anna', atMs } });
  assert.is(says({ alerts: [taken(NOW - 1), alert('db', critical)] }), 'bad: db');
  assert.is(says({ alerts: [taken(NOW + 1), alert('db', critical)] }), 'bad: shop');
});

test('the headline says how many alerts are like the one that it names', () => {
  const offline = (id: string) => alert(`${id} is offline`, { rule: 'host-offline' });
  const alerts = [offline('web-1'), alert('disk'), offline('web-2')];
  assert.is(says({ alerts }), 'warn: web-1 is offline');
  assert.is(says({ alerts: [...alerts, offline('web-3')] }), 'warn: web-1 is offline · 2 more like it');
});

test('it says why the state of a check is not known', () => {
  const backup = check('backup', {
    url: '',
    state: 'unknown',
    reason: 'waiting for the first call of the scheduled job',
  });
  assert.equal(verdictIn({ checks: [backup] }).lines, [
    'Reason: waiting for the first call of the scheduled job.',
    'No alert has fired for it.',
  ]);
});

const broker = (id: string, fields: Partial<BrokerFacts> = {}): BrokerFacts => ({
  id,
  version: '0.10.0',
  freeBytes: 2 ** 34,
  daysUntilFull: 30,
  isRemovingEarly: false,
  certificateEndMs: NOW + 300 * DAY_MS,
  ...fields,
});
const upkeep = (fields: Partial<Json<'Upkeep'>> = {}): Json<'Upkeep'> => ({
  dashboards: [],
  backups: [],
  lastOutage: null,
  complete: true,
  ...fields,
});
const lines = (findings: readonly Finding[]) => findings.map(({ tone, text }) => `${tone}: ${text}`);

test('the upkeep names old versions, by their numbers', () => {
  const brokers = [broker('b1'), broker('b2', { version: '0.9.0' }), broker('b3', { version: undefined })];
  assert.equal(lines(versionFindings(brokers, upkeep())), [
    'ok: vedette 0.10.0',
    'warn: vedette 0.9.0',
    'note: No version is reported',
  ]);
  const hosts = [host('new', { agentVersion: '0.10.0' }), host('old', { agentVersion: '0.9.0' }), host('exporter')];
  const agents = agentFindings('0.10.0', hosts);
  assert.equal(lines(agents), ['warn: 1 agent runs 0.9.0', 'ok: 1 agent runs 0.10.0']);
  assert.equal(agents[0]?.hostIds, ['old']);
});

test('the upkeep warns of disks, backups and certificates that need somebody', () => {
  const disks = [broker('b1'), broker('b2', { daysUntilFull: 3 }), broker('b3', { freeBytes: 2 ** 20 })];
  const tones = (findings: readonly Finding[]) => findings.map(({ tone }) => tone);
  assert.equal(tones(diskFindings(disks, {} as Json<'ClusterStatus'>)), ['ok', 'warn', 'bad']);
  const missingHistory = [
    { broker: 'b1', missingFiles: 1 },
    { broker: 'b2', missingFiles: 0, acceptedFiles: 1 },
  ];
  assert.equal(lines(lossFindings({ missingHistory } as unknown as Json<'ClusterStatus'>)), [
    'bad: 1 history file is damaged or lost on broker b1',
  ]);
  const backup = { broker: 'b1', directory: '/srv', dueMs: NOW, savedMs: NOW - 3_600_000, problem: '' };
  assert.equal(
    lines(backupFindings(upkeep({ backups: [backup, { ...backup, problem: 'has failed: no room' }] }), NOW)),
    ['ok: The backup of b1 was made 1 h 0 min ago', 'bad: The backup of b1 has failed: no room'],
  );
  const certificate = { name: 'mon.example', expiresMs: NOW + 5 * DAY_MS, problem: '' };
  const dashboards = [{ name: 'mon', version: '0.10.0', seenMs: NOW, answers: true, certificate }];
  const brokers = [broker('b1', { certificateEndMs: NOW + DAY_MS }), broker('b2', { certificateEndMs: NOW })];
  assert.equal(tones(certificateFindings(brokers, upkeep({ dashboards }), NOW)), ['ok', 'warn', 'bad']);
});

test('a group names its members by their reasons only if nothing else differs', () => {
  const web = { 'container.name': 'web', reason: 'exit code 3' };
  assert.equal(ownLabels(web, [web, { 'container.name': 'db', reason: 'it cannot start' }]), ['web']);
  assert.equal(ownLabels(web, [web, { ...web, reason: 'it cannot start' }]), ['exit code 3']);
});

test('a heartbeat receiver is green only while its heartbeats are known to arrive', () => {
  const upkeep = { dashboards: [], backups: [], lastOutage: null, complete: true };
  const receivers = ['good', 'bad'].map((name) => ({ name, kind: 'heartbeat' }) as Json<'Receiver'>);
  const failureOf = (name: string) => (name === 'bad' ? 'status 500' : undefined);
  const tones = (areWatched: boolean, holdsMessages = false) =>
    watchFindings({ ...upkeep, holdsMessages }, receivers, { areWatched, failureOf })
      .map(({ tone }) => tone)
      .join();
  assert.equal([tones(true), tones(false), tones(true, true)].join(' '), 'ok,bad note,bad bad,bad');
});

test.run();
