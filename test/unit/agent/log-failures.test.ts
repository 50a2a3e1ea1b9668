// New kinds of failure: which lines count, when the agent tells them, and which alerts get their lines.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ANY_CLIENT, findBackends } from '../../../src/actors/agent/watch/connections/backends.ts';
import type { Network } from '../../../src/actors/agent/watch/connections/networks.ts';
import { followPrograms } from '../../../src/actors/agent/watch/log-failures/programs.ts';
import { watchLogFailures } from '../../../src/actors/agent/watch/log-failures/watch-log-failures.ts';
import { alertFromProto } from '../../../src/core/alerts/alert-log.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { Container } from '../../../src/core/host/containers/container.ts';
import type { LogSource } from '../../../src/core/host/log-counts.ts';
import { createFailureCounter } from '../../../src/core/host/log-failures/failure-counter.ts';
import { type Seen, withBatch } from '../../../src/core/host/log-failures/rise.ts';
import { withBestLast } from '../../../src/core/host/log-lines/choose-lines.ts';
import { templateOf } from '../../../src/core/host/log-failures/template.ts';
import { createExcerpts } from '../../../src/core/alerts/causes/excerpts.ts';

const REFUSED = 'secret job failed: connection refused';
const lineOf = (text: string, unit = 'user-api.service') => ({
  source: { unit, container: '', file: '' },
  text,
  priority: 6,
  weight: 1,
  readMs: 0,
});

interface Setting {
  readonly saved?: string;
  /** The file `unit-errors` of an earlier release. */
  readonly unitErrors?: string;
  readonly source?: LogSource;
  readonly sites?: Record<string, string>[];
}

function startHost({
  saved = '',
  unitErrors = '',
  source = { unit: 'user-api.service', container: '', file: '' },
  sites = [],
}: Setting = {}) {
  const counter = createFailureCounter({ withText: true });
  const containers: Container[] = [];
  const host = { saved, isBlind: false, hangs: false, logsJobs: false };
  const good = { ...lineOf('job done'), source };
  let second = 0;
  let breachedS = 0;
  const clock = { now: () => second * 1000 };
  // It answers at once, so that the stories need not wait.
  // oxlint-disable-next-line unicorn/no-thenable
  const listContainers = () => ({ then: (take: (all: Container[]) => void) => take([...containers]) }) as never;
  const programs = followPrograms({ clock, sites: () => sites, listContainers });
  const start = () =>
    watchLogFailures({
      totals: () =>
        host.isBlind ? null : { run: '', round: host.hangs ? 0 : second, readMs: 0, counts: counter.counts(0) },
      file: { load: () => host.saved, save: (_, text) => void (host.saved = text) },
      unitErrorsFile: { load: () => unitErrors, save() {} },
      clock,
      programs,
    });
  let watcher = start();
  function values(wanted = 'log.failing'): number[] {
    const found: number[] = [];
    watcher.addTo({ add: (metric, _, value) => void (metric === wanted && found.push(value)) }, second * 1000);
    return found;
  }
  return Object.assign(host, {
    values,
    noteBackend: programs.noteBackend,
    quoted: async () => (await watcher.failingThings()[0]?.readLines(new AbortController().signal))?.[0]?.text,
    createContainer: (ports = '') =>
      containers.splice(0, 1, { name: source.container, createdMs: clock.now(), ports } as Container),
    restart() {
      watcher.stop();
      watcher = start();
    },
    /** Logs a line at this interval, if any. Returns when the rule would fire and end. */
    run(seconds: number, everyS = 0, text = REFUSED): string[] {
      const events: string[] = [];
      for (let at = 0; at < seconds; at++) {
        if (everyS < 1 ? everyS > 0 : at % everyS === 0)
          counter.take({ ...good, text, weight: Math.max(1, 1 / everyS) });
        if (host.logsJobs) counter.take(good);
        second++;
        const [value = 0] = values();
        if (breachedS > 30 && value === 0) events.push('ends');
        breachedS = value * (breachedS + 1);
        if (breachedS === 31) events.push(`fires at ${at}`);
      }
      return events;
    },
  });
}

test('lines of one failure have one template, whatever their numbers and names', () => {
  for (const line of [
    'job # failed for NAME: no such table',
    '{"level":"info","job":"NAME","msg":"webhook sent","status":503,"id":#}',
    '{"level":50,"time":#,"msg":"payment declined for NAME"}',
    'ts=# level=warn user=NAME msg="upload" err="dial tcp 10.0.0.#:443: i/o timeout"',
    'ERROR: query failed (connection refused)',
    'login attempt failed: connect ECONNREFUSED 10.0.0.#:5432',
    "KeyError: 'NAME'",
    'java.lang.IllegalStateException: order # of NAME',
    '4F#A: to=<NAME@example.org>, relay=none, delay=#, status=deferred (SASL authentication failed; 535 authentication failure)',
    'query # failed: permission denied for table NAME',
    'POST https://example.org/NAME returned 401',
  ]) {
    const template = templateOf(line.replaceAll('#', '7').replace('NAME', 'ann'));
    assert.ok(template, line);
    assert.is(templateOf(line.replaceAll('#', '190').replace('NAME', 'bob')), template);
  }
});

test('successes have none', () => {
  for (const line of [
    'batch done: 12 sent, 0 failed',
    '{"msg":"done","error":null,"failed":0,"status":200}',
    '{"level":"info","failed":{}}',
    '{"level":"info","failed": { },"denied":"0","lastError":"","rejected":{"count":0}}',
    "done {'failed': [], 'error': None, 'unavailable': 0.0} failed=map[]",
    'web-1 : ok=7 changed=1 unreachable=0 failed=0',
    '{"level":"info","msg":"done","errors":[]}',
    'level=info msg=done err=<nil> timeout=30s',
    'serving /static/error.html',
    'DeprecationWarning: use another function',
  ])
    assert.is(templateOf(line), null, line);
});

test('counts are bounded, have no text unless asked, and one unit does not displace the others', () => {
  const counter = createFailureCounter({ withText: false });
  const size = () => Object.keys(counter.counts(0)).length;
  counter.take(lineOf(REFUSED, 'quiet.service'));
  counter.take(lineOf(REFUSED, 'ssh.service'));
  for (let n = 0; n < 500; n++) counter.take(lineOf(`${'a'.repeat(n)} failed`));
  assert.is(size(), limits.logFailures.perSourceMax + 1);
  for (let n = 0; n < 500; n++) counter.take(lineOf(REFUSED, `app${n}.service`));
  assert.is(size(), limits.logFailures.kindsMax);
  assert.not.match(JSON.stringify(counter.counts(0)), /secret|refused/);
});

for (const [everyS, toldS] of [
  [1, 60],
  [20, 90],
  [30, 120],
  [60, 210],
])
  test(`a failure every ${everyS} s is told, lasts over a restart, and is told again the next time`, () => {
    const host = startHost();
    host.run(120);
    assert.equal(host.run(3600, everyS), [`fires at ${toldS}`]);
    host.restart();
    assert.not.match(host.saved, 'secret');
    assert.equal(host.run(600, everyS), []);
    assert.equal(host.run(600), ['ends']);
    assert.equal(host.run(600, everyS), [`fires at ${toldS}`]);
  });

test('the failures of deploys are not told, and do not hide an outage', () => {
  const host = startHost({ saved: '{"kinds":[["k",null]]}' });
  for (const seconds of [5, 45, 20]) assert.equal([...host.run(300), ...host.run(seconds, 1)], []);
  host.run(300);
  assert.equal(host.run(300, 1), ['fires at 170']);
  host.isBlind = true;
  assert.equal(host.run(600), []);
});

test('a rare failure among successes is told only if it is a sure sign, or when the successes stop', () => {
  const host = startHost();
  host.run(120);
  assert.equal(host.run(600, 30, 'ERROR a customer does not answer'), []);
  assert.equal([...host.run(200, 30, 'backup failed'), ...host.run(300)], ['fires at 120', 'ends']);
  host.logsJobs = true;
  assert.equal([...host.run(200, 30), ...host.run(300)], ['fires at 120', 'ends']);
  assert.equal(host.run(600, 30, 'ERROR job 7 is odd'), []);
  host.logsJobs = false;
  assert.equal(host.run(200, 30, 'ERROR job 7 is odd'), ['fires at 120']);
});

test('what a unit has always logged is usual, also after a restart, but another kind is not', () => {
  const host = startHost();
  assert.equal(host.run(600, 5), []);
  host.restart();
  assert.equal([...host.run(600), ...host.run(3600, 5)], []);
  assert.equal(host.run(100, 1, 'secret job failed: no space left on device'), ['fires at 60']);
});

test('new failures go to the checks of their host, but not to later alerts, other hosts or failed units', () => {
  const linesOf = (fields: Parameters<typeof alertFromProto>[0]) => {
    const alert = { ...alertFromProto({ rule: 'check-down', beganMs: 10_000, ...fields }), state: 'firing' as const };
    const excerpts = createExcerpts({ active: new Map(), past: [alert] } as never);
    excerpts.receive(
      {
        hostId: 'web-1',
        excerpts: [{ unit: 'failures/a.service', lines: [{ atMs: 1, text: 'x', rise: { beganMs: 1 } }] }],
      },
      1,
    );
    excerpts.follow([alert], alert.beganMs);
    return excerpts.linesOf(alert);
  };
  assert.equal(linesOf({ ties: { host: 'web-1' } }), [{ atMs: 1, unit: 'a.service', text: 'x' }]);
  assert.not.ok(linesOf({ ties: { host: 'web-1' }, beganMs: 600_000 }));
  assert.not.ok(linesOf({ ties: { host: 'web-2' } }));
  assert.not.ok(linesOf({ rule: 'unit-failed', host: 'web-1' }));
});

test('a failure that went on at the install is told when it comes back much later', () => {
  const host = startHost();
  assert.equal([...host.run(180, 1), ...host.run(7200)], []);
  assert.is(host.run(900, 1).length, 1);
});

test('a new agent reports the end of a failure that has just stopped', () => {
  const host = startHost();
  host.run(120);
  host.run(120, 1);
  host.run(80);
  host.restart();
  assert.equal(host.values(), [0]);
});

test('a counter that hangs ends no alert', () => {
  const host = startHost();
  host.run(60);
  assert.is(host.run(120, 1).length, 1);
  host.hangs = true;
  assert.equal(host.run(600), []);
  host.hangs = false;
  assert.equal(host.run(600), ['ends']);
});

const IN_CONTAINER = { unit: '', container: 'app', file: '' };

for (const line of [
  '[INFO] 10.0.0.4:5679 - 512 "A IN shop.example.org. udp 52 false 512" NOERROR qr,rd,ra 52 0.001s',
  '[INFO] 192.0.2.4:5679 - 512 "ANY IN error-pages.example.org. udp 52 false 512" REFUSED qr,rd 52 0.001s',
  'sshd[124]: error: kex_exchange_identification: Connection closed by remote host',
  '{"level":"warn","msg":"aborting with incomplete response","upstream":"app:80","error":"reading: context canceled"}',
  'ERROR write tcp 10.0.0.2:80->192.0.2.7:51000: write: broken pipe',
  'LOG:  could not receive data from client: Connection reset by peer',
  '[ERROR] Username or password is incorrect. Try again. IP: 192.0.2.7. Username: ann.',
  'imap-login: Disconnected: Connection closed: SSL_read failed (no auth attempts): rip=192.0.2.7, lip=10.0.0.2',
  'login attempt failed for ann',
  'client 192.0.2.1#53 (a.example): query failed (REFUSED) for a.example/IN/A at query.c:7',
  'warning: unknown[192.0.2.1]: SASL LOGIN authentication failed: x',
  'NOQUEUE: reject: RCPT from unknown[192.0.2.1]: 554 Relay access denied',
  '[error] 7#7: *1 open() "/srv/.env" failed (2: No such file or directory), client: 192.0.2.1',
  'INFO Successfully retried 3 failed jobs',
  'DEBUG cannot find an optional plugin',
])
  test(`the program's own work has not failed: ${line}`, () => {
    const host = startHost({ source: IN_CONTAINER });
    assert.equal([...host.run(120), ...host.run(300, 2, line)], []);
  });

for (const line of [
  'ERROR sync failed: read tcp 10.0.0.2:51000->10.0.0.9:5432: connection reset by peer',
  'ERROR no response from 10.0.0.9: timed out',
  'Error: save failed for client 192.0.2.7: No space left on device',
  'backup failed, the last successful one was yesterday',
])
  test(`its own work has failed: ${line}`, () => {
    const host = startHost({ source: IN_CONTAINER });
    assert.equal([...host.run(120), ...host.run(300, 2, line)], ['fires at 60']);
  });

for (const line of [
  'Error: read ECONNRESET',
  'level=error msg="poll" err="context canceled"',
  'Error: request aborted',
])
  test(`a worker without a listener has no clients to blame: ${line}`, () => {
    const toldWhileListening = (source: string) => {
      const host = startHost();
      host.noteBackend(ANY_CLIENT, source);
      return [...host.run(120), ...host.run(300, 2, line)];
    };
    assert.equal(toldWhileListening('nginx.service'), ['fires at 60']);
    assert.equal(toldWhileListening('user-api.service'), []);
  });

test('a server of UDP has no listener, but its lines name their clients', () => {
  const host = startHost();
  host.noteBackend(ANY_CLIENT, 'nginx.service');
  assert.equal([...host.run(120), ...host.run(300, 2, 'ERROR bad packet from 192.0.2.7')], []);
});

test('what a new container logs from its start is usual, unless it lacks something, or has run without it before', () => {
  const afterCreation = (text: string, host = startHost({ source: IN_CONTAINER })) => {
    host.run(120);
    host.createContainer();
    return host.run(300, 5, text);
  };
  const role = 'FATAL:  role "root" does not exist';
  assert.equal(afterCreation(role), []);
  assert.is(afterCreation(REFUSED).length, 1);
  const known = startHost({ source: IN_CONTAINER });
  known.createContainer();
  assert.is(afterCreation(role, known).length, 1);
});

test('the log of a program that serves a judged site is only evidence', async () => {
  const sites = [{ site: 'shop', 'systemd.unit.name': 'nginx.service' }];
  const server = startHost({ sites, source: { unit: 'nginx.service', container: '', file: '' } });
  const backend = startHost({ sites, source: IN_CONTAINER });
  const worker = startHost({ sites });
  backend.createContainer('8080');
  for (const host of [server, backend, worker]) {
    host.noteBackend('nginx.service', ':8080');
    host.noteBackend('caddy.service', 'user-api.service');
    host.run(120);
    assert.is(host.run(300, 1).length, host === worker ? 1 : 0);
    assert.is(await host.quoted(), REFUSED);
  }
});

test('the log of a database is only evidence if its host has a judged site', async () => {
  for (const sites of [[{ site: 'shop', 'systemd.unit.name': 'nginx.service' }], []]) {
    const database = startHost({ sites });
    const own = { container: '', listening: new Map([['5432', {}]]) } as unknown as Network;
    const owner = { 'process.executable.name': 'postgres', 'systemd.unit.name': 'user-api.service' };
    findBackends(
      [own],
      () => [],
      () => owner,
      database.noteBackend,
    );
    database.run(120);
    assert.is(database.run(300, 1).length, 1 - sites.length);
    assert.is(await database.quoted(), REFUSED);
  }
});

test('an error that was usual before explains nothing, unless it becomes a flood', () => {
  const risenAt = (pauseSeconds: number, text: string) => {
    let seen: Seen | undefined;
    for (let at = 40; at < 480; at += 40) seen = withBatch(seen, `cache ${at} failed`, 1, 0, 1_000 * at);
    for (let at = 480; at < 600; at += pauseSeconds) seen = withBatch(seen, text, 1, 0, 1_000 * at);
    return seen?.risen.length !== 0;
  };
  assert.equal(
    [risenAt(6, 'cache 1 failed'), risenAt(6, 'cache 1 failed: no space'), risenAt(1, 'cache 1 failed')],
    [false, true, true],
  );

  const lines = (...texts: string[]) => texts.map((text, at) => ({ unit: 'shop.service', text, atMs: 50_000 * at }));
  const usual = [
    'cannot send report 1',
    'cannot send report 2',
    'done',
    'cannot open the database',
    'cannot send report 3',
  ];
  assert.is(withBestLast(lines(...usual)).at(-1)?.text, 'cannot open the database');
});

test('a usual kind that comes far more often is told with its newest line, also over a restart', async () => {
  const query = (state: string) => `An exception occurred while executing a query: SQLSTATE[${state}]`;
  const host = startHost();
  assert.equal(
    [...host.run(600, 20, query('23000')), ...host.run(600, 5, query('23000')), ...host.run(7200, 20, query('23000'))],
    [],
  );
  assert.equal([...host.run(20, 0.1, query('23000')), ...host.run(100, 20, query('23000'))], []);
  assert.equal(host.run(100, 1, query('42S02')), ['fires at 60']);
  assert.is(await host.quoted(), query('42S02'));
  host.restart();
  assert.equal(host.run(600, 1, query('42S02')), []);
  assert.equal(host.run(100, 20, query('23000')), ['ends']);
});

test('the errors of a unit are counted, and a flood of them has its own series', () => {
  const host = startHost();
  host.run(120);
  host.run(200, 5, 'ERROR no printer');
  assert.equal([host.values('systemd.unit.log.errors'), host.values('systemd.unit.problem')], [[40], []]);
  host.run(400);
  host.run(100, 0.5, 'ERROR no database');
  assert.equal([host.values('systemd.unit.log.errors'), host.values('systemd.unit.problem')], [[240], [1]]);
  assert.equal(host.values('log.failing.part').map(Math.round), [0, 97]);
  host.run(100);
  assert.equal(host.values('systemd.unit.problem'), [0]);
});

test('the usual errors that an earlier release has learnt for a unit go on being usual, and its flood does not become so', () => {
  const upgraded = () => startHost({ unitErrors: '{"user-api.service":[10,false]}' });
  assert.equal(upgraded().run(300, 1, 'ERROR no printer'), []);
  assert.is(upgraded().run(300, 0.05, 'ERROR no printer').length, 1);
});

test.run();
