// systems: linux
// Which lines `vedette count-logs` gives to its counters. The files are real, and /proc is made up. machines/logs.test.ts has a real host.
import {
  appendFileSync,
  chmodSync,
  chownSync,
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Engine, LogPart } from '../../../src/actors/agent/watch/containers/engine.ts';
import { countLogs, type Report } from '../../../src/actors/agent/watch/log-counts/count-logs.ts';
import { crashesInReports, watchCounts } from '../../../src/actors/agent/watch/log-counts/watch-counts.ts';
import { FAILED_MESSAGE } from '../../../src/actors/agent/watch/units/crashes.ts';
import type { LogLine } from '../../../src/core/host/log-counts.ts';
import { OTHER_SITES } from '../../../src/core/host/sites/slot.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('log counts');
const ID = 'a'.repeat(64);
const ROOT = 0;
const APPENDS = '02001';

function createHost(container: object = {}) {
  const root = tempDirectory('log-counts');
  const clock = createVirtualClock({ startMs: Date.now() - 1_000 });
  const lines: LogLine[] = [];
  const warnings: string[] = [];
  const output: string[] = [];
  let report: Report | undefined;
  let journal = { take: (_: string) => {}, fail: (_: Error) => {} };
  const agent = watchCounts({ clock, warn: (text) => warnings.push(text), readReport: () => JSON.stringify(report) });
  const docker = {
    status: async () => 'running',
    list: async () => [{ id: ID, state: 'running' }],
    inspect: async () => ({ name: 'web', ...container }),
    openLog: async (_: string, { tail }: LogPart) => Readable.from([Buffer.from(output.slice(-tail).join(''))]),
  };

  function append(path: string, text: string): void {
    mkdirSync(dirname(root + path), { recursive: true });
    appendFileSync(root + path, text);
  }

  return {
    root,
    clock,
    agent,
    lines,
    warnings,
    append,
    runs(pid: number, program: string, unit: string, paths: readonly string[], flags = APPENDS): void {
      rmSync(`${root}/proc/${pid}`, { recursive: true, force: true });
      append(`/proc/${pid}/stat`, `${pid} (${program}) S 1`);
      append(`/proc/${pid}/status`, `Uid:\t${ROOT}\n`);
      append(`/proc/${pid}/cgroup`, `0::/system.slice/${unit}\n`);
      mkdirSync(`${root}/proc/${pid}/fd`);
      for (const [at, path] of paths.entries()) {
        append(path, '');
        append(`/proc/${pid}/fdinfo/${at + 3}`, `flags:\t${flags}\n`);
        symlinkSync(root + path, `${root}/proc/${pid}/fd/${at + 3}`);
      }
    },
    logs: (fields: object) =>
      journal.take(
        `${Object.entries(fields)
          .map(([name, value]) => `${name}=${value}\n`)
          .join('')}\n`,
      ),
    exports: (bytes: string) => journal.take(bytes),
    readReport: () => JSON.stringify(report),
    breakJournal: () => journal.fail(new Error('no journal')),
    prints: (text: string) => output.push(`${new Date(clock.now()).toISOString()} ${text}\n`),
    start: () =>
      countLogs({
        clock,
        root,
        run: 'run',
        hostname: 'shop.example.com',
        hasContainers: true,
        requests: { take: (line) => line.text.startsWith('GET') && lines.push(line) > 0, counts: () => ({}) },
        failures: { take: (line) => lines.push(line) > 0, counts: () => ({}) },
        follow: (_, take) => new Promise((_done, fail) => (journal = { take, fail })),
        findDocker: async () => docker as unknown as Engine,
        timeout: () => new AbortController().signal,
        publish: (next) => (report = next),
      }),
    async pass(seconds: number): Promise<void> {
      for (let count = 0; count < seconds; count++) {
        await setImmediate();
        clock.advance(1_000);
        agent.addTo({ add: () => {} }, clock.monotonic());
      }
    },
    seen: () =>
      lines.map(({ source, text }) => `${source.unit}${source.container}${source.file.replace(root, ' ')}: ${text}`),
  };
}

test('logs are found at any path, with their unit or container, and are read once from their end', async () => {
  const host = createHost();
  const paths = ['/srv/visits', '/var/log/nginx/access.log', '/app/error.log', '/db/000003.log', '/db/dump', '/in.log'];
  for (const path of paths) host.append(path, 'old\n');
  host.runs(10, 'nginx', 'nginx.service', paths.slice(0, 2));
  host.runs(11, 'nginx', 'nginx.service', paths.slice(0, 2));
  host.runs(12, 'app', `docker-${ID}.scope`, paths.slice(2, 5));
  host.runs(13, 'tail', 'reader.service', ['/in.log'], '0');
  host.clock.jump(3_600_000);
  host.start();
  await host.pass(2);
  for (const path of paths) host.append(path, 'half');
  await host.pass(2);
  for (const path of paths) host.append(path, ' and whole\n');
  await host.pass(2);
  assert.equal(host.seen(), [
    'nginx.service /srv/visits: half and whole',
    'nginx.service /var/log/nginx/access.log: half and whole',
    'web /app/error.log: half and whole',
  ]);
});

test("a user's process has only its own logs read, whatever it calls itself", async () => {
  const host = createHost();
  const modes = { '/own.log': 0o644, '/given.log': 0o600, '/drop.log': 0o622, '/swapped.log': 0o600, '/notes': 0o644 };
  const paths = Object.keys(modes);
  host.runs(10, 'nginx', 'user@4242.service', paths);
  writeFileSync(`${host.root}/proc/10/status`, 'Uid:\t4242\t0\t0\t0\nGid:\t4242\n');
  for (const [at, [path, mode]] of Object.entries(modes).entries()) {
    chmodSync(host.root + path, mode);
    // At the moment of the check, the descriptor was that of another file.
    const descriptor = openSync(host.root + (path === '/swapped.log' ? '/own.log' : path), 'a');
    writeFileSync(`${host.root}/proc/10/fdinfo/${at + 3}`, readFileSync(`/proc/self/fdinfo/${descriptor}`));
    closeSync(descriptor);
  }
  host.start();
  await host.pass(2);
  for (const path of paths) host.append(path, `GET ${path}\n`);
  await host.pass(2);
  assert.equal(host.lines.map(({ text }) => text).sort(), ['GET /given.log', 'GET /own.log']);
});

/** Runs a monitor of Podman, and returns its log. Unless the tests run as root, that file belongs to their user. */
function monitors(host: ReturnType<typeof createHost>, pid: number, uid: number, id: string, name: string): string {
  const path = `/containers/${pid}/ctr.log`;
  host.runs(pid, 'conmon', `libpod-conmon-${id}.scope`, [path]);
  writeFileSync(`${host.root}/proc/${pid}/status`, `Uid:\t${uid}\n`);
  writeFileSync(`${host.root}/proc/${pid}/cmdline`, ['conmon', '-c', id, '-n', name].join('\0'));
  if (statSync(host.root + path).uid === ROOT) chownSync(host.root + path, uid, ROOT);
  return path;
}

const PERSON = process.getuid?.() || 4242;

test("the logs of Podman are read, and a user's container never counts as one of the system", async () => {
  const host = createHost();
  const ofRoot = 'b'.repeat(64);
  const logs = {
    rootful: monitors(host, 10, ROOT, ofRoot, 'shop'),
    rootless: monitors(host, 11, PERSON, 'c'.repeat(64), 'blog'),
    sameId: monitors(host, 12, PERSON, ofRoot, 'wiki'),
    sameName: monitors(host, 13, PERSON, 'd'.repeat(64), 'shop'),
    likeDocker: monitors(host, 14, PERSON, ID, 'web'),
  };
  host.start();
  await host.pass(2);
  for (const [name, path] of Object.entries(logs)) host.append(path, `2027-01-01T10:00:00Z stdout F GET /${name}\n`);
  await host.pass(12);
  assert.equal(host.seen().sort(), [
    `blog@${PERSON}: GET /rootless`,
    'shop: GET /rootful',
    `shop@${PERSON}: GET /sameName`,
    `web@${PERSON}: GET /likeDocker`,
    `wiki@${PERSON}: GET /sameId`,
  ]);
});

test("a user's process cannot pass a file off as the log of a container, by its own name or by that of the file", async () => {
  const host = createHost();
  const ofOther = monitors(host, 10, PERSON, 'c'.repeat(64), 'blog');
  writeFileSync(`${host.root}/proc/10/status`, `Uid:\t${PERSON + 1}\n`);
  chmodSync(host.root + ofOther, 0o666);
  const likeDocker = `/home/${ID}-json.log`;
  host.runs(11, 'dockerd', `user@${PERSON}.service`, [likeDocker]);
  writeFileSync(`${host.root}/proc/11/status`, `Uid:\t${PERSON}\n`);
  host.start();
  await host.pass(2);
  host.append(ofOther, 'GET /other\n');
  host.append(likeDocker, '{"log":"GET /false\\n"}\n');
  host.prints('GET /true');
  await host.pass(30);
  assert.equal(host.seen(), ['web: GET /true']);
});

test('a log that appears later keeps its name through a rename, a truncation and a new date', async () => {
  const host = createHost();
  host.start();
  await host.pass(2);
  host.runs(10, 'nginx', 'nginx.service', ['/a.log']);
  host.append('/a.log', 'GET 1\n');
  await host.pass(12);
  renameSync(`${host.root}/a.log`, `${host.root}/a.log.1`);
  host.append('/a.log.1', 'GET 2\n');
  host.runs(10, 'nginx', 'nginx.service', ['/a.log']);
  host.append('/a.log', 'GET 3\nGET 4\n');
  await host.pass(10);
  truncateSync(`${host.root}/a.log`);
  host.append('/a.log', 'GET 5\n');
  host.runs(10, 'nginx', 'nginx.service', ['/a.2027-01-31.log']);
  host.append('/a.2027-01-31.log', 'GET 6\n');
  await host.pass(10);
  assert.equal(
    host.seen(),
    [1, 2, 3, 4, 5, 6].map((number) => `nginx.service /a.log: GET ${number}`),
  );
});

for (const isInJournal of [true, false])
  test(`a request in two files of syslog counts once, ${isInJournal ? 'with' : 'without'} the journal`, async () => {
    const host = createHost();
    const paths = ['/var/log/haproxy.log', '/var/log/syslog'];
    host.runs(10, 'rsyslogd', 'rsyslog.service', paths);
    host.start();
    const written = ['shop haproxy[7]: GET /', 'other haproxy[7]: GET /other', 'shop cron[8]: failed'];
    for (const path of paths) for (const line of written) host.append(path, `Jan  1 10:00:00 ${line}\n`);
    await host.pass(2);
    if (isInJournal) host.logs({ _SYSTEMD_UNIT: 'haproxy.service', SYSLOG_IDENTIFIER: 'haproxy', MESSAGE: 'GET /' });
    await host.pass(4);
    assert.equal(host.seen(), ['haproxy.service: GET /']);
  });

for (const driver of ['json-file', 'journald', 'local'])
  test(`the output of a container with the driver ${driver} counts once`, async () => {
    const host = createHost();
    const path = `/docker/${ID}-json.log`;
    if (driver === 'json-file') host.runs(10, 'dockerd', 'docker.service', [path]);
    host.prints('old');
    host.start();
    await host.pass(1);
    for (let count = 0; count < 80; count++) {
      host.prints('GET /');
      host.logs({ _SYSTEMD_UNIT: 'web.service', _COMM: 'docker', MESSAGE: 'GET /' });
      host.append(path, '{"log":"GET /\\n"}\nno JSON\n');
      if (driver === 'journald')
        host.logs({ _SYSTEMD_UNIT: 'docker.service', _UID: ROOT, CONTAINER_NAME: 'web', MESSAGE: 'GET /' });
    }
    await host.pass(30);
    assert.equal(host.seen(), Array(80).fill('web: GET /'));
  });

test("a user's entry in the journal neither counts for a container, nor ends the reading of its output", async () => {
  const host = createHost();
  host.start();
  await host.pass(1);
  host.logs({ _UID: PERSON, CONTAINER_NAME: 'web', MESSAGE: 'GET /person' });
  host.logs({ _UID: 33, _SYSTEMD_UNIT: 'php.service', CONTAINER_NAME: 'web', MESSAGE: 'GET /service' });
  host.logs({ CONTAINER_NAME: 'web', MESSAGE: 'GET /unknown' });
  host.exports('_UID=7\nCONTAINER_NAME\n\x05\0\0\0\0\0\0\0web\nx\nMESSAGE=GET /break\n\n');
  await host.pass(4);
  host.prints('GET /true');
  await host.pass(30);
  assert.equal(host.seen(), [
    `web@${PERSON}: GET /person`,
    'web@33: GET /service',
    'web@65534: GET /unknown',
    'web_x@7: GET /break',
    'web: GET /true',
  ]);
});

test('Docker is not asked for a log in the journal, because its answer has what any user has written', async () => {
  const host = createHost({ logsToJournal: true });
  host.start();
  await host.pass(1);
  host.prints('GET /false');
  await host.pass(30);
  assert.equal(host.seen(), []);
});

test("neither a user's control group nor a service's process passes for a container", async () => {
  const host = createHost();
  host.runs(10, 'app', `user@${PERSON}.service/docker-${ID}.scope`, ['/home/error.log']);
  host.runs(11, 'dockerd', 'php.service', [`/srv/${ID}-json.log`]);
  writeFileSync(`${host.root}/proc/11/status`, 'Uid:\t33\n');
  host.start();
  await host.pass(2);
  host.append('/home/error.log', 'GET /group\n');
  host.append(`/srv/${ID}-json.log`, '{"log":"GET /service\\n"}\n');
  host.prints('GET /true');
  await host.pass(30);
  assert.equal(host.seen(), ['web: GET /true']);
});

test('an agent without the journal learns of a crash that has only just happened, and only from systemd', async () => {
  const host = createHost();
  const fails = (UNIT: string, _SYSTEMD_UNIT = 'init.scope') =>
    host.logs({ _SYSTEMD_UNIT, UNIT, MESSAGE_ID: FAILED_MESSAGE });
  host.start();
  fails('earlier.service');
  await host.pass(60);
  fails('app.service');
  fails('worker.service', `user@${PERSON}.service`);
  host.logs({ _SYSTEMD_UNIT: 'init.scope', UNIT: 'worker.service', MESSAGE: 'Deactivated successfully.' });
  const crashed = crashesInReports(host)(30_000);
  await host.pass(5);
  assert.equal(await crashed, ['app.service']);
});

test('an entry of the journal may arrive in pieces, and its message cannot pose as fields', async () => {
  const host = createHost();
  host.start();
  const text = 'Größe\n\n_SYSTEMD_UNIT=b.service';
  const bytes = Buffer.from(text).toString('latin1');
  const length = String.fromCharCode(bytes.length).padEnd(8, '\0');
  for (const byte of `__CURSOR=s=1\n_SYSTEMD_UNIT=a.service\nMESSAGE\n${length}${bytes}\nPRIORITY=3\n\n`) {
    host.exports(byte);
    await host.pass(2);
  }
  assert.equal(host.seen(), [`a.service: ${text}`]);
  assert.is(host.lines[0]?.priority, 3);
});

test('a flood is sampled, which is said, and costs a quiet log no line', async () => {
  const host = createHost();
  host.runs(10, 'nginx', 'nginx.service', ['/flood.log', '/quiet.log', '/binary.log']);
  host.start();
  host.append('/flood.log', `GET /${'x'.repeat(100)}\n`.repeat(20_000));
  host.append('/quiet.log', 'GET /quiet\n');
  writeFileSync(`${host.root}/binary.log`, Buffer.alloc(1e6, '\n\0'));
  await host.pass(2);
  assert.equal([host.lines.length, host.lines[0]?.text, host.lines[0]?.weight], [2_001, 'GET /quiet', 1]);
  assert.ok(Math.abs(host.lines.reduce((sum, { weight }) => sum + weight, 0) - 20_001) <= 1);
  assert.match(host.warnings.join(), 'flood.log has too many lines, so a sample is counted');
});

test('a log that cannot be read is listed as not watched, and so is a service that has died', async () => {
  const host = createHost();
  host.runs(10, 'caddy', 'caddy.service', []);
  const service = host.start();
  const reasons = () =>
    host.agent
      .unwatched()
      .map(({ reason }) => reason)
      .join();
  host.breakJournal();
  await host.pass(2);
  assert.match(reasons(), 'may not see which logs caddy has open; no journal');
  host.runs(10, 'caddy', 'caddy.service', ['/caddy.log']);
  await host.pass(30);
  assert.is(reasons(), '');
  service.stop();
  await host.pass(30);
  assert.match(reasons(), 'has stopped');
  assert.is(host.agent.totals('requests'), null);
});

test('a request that names its error goes to both counters', async () => {
  const host = createHost();
  const failed = 'GET path=/pay status=500 err="connection refused"';
  const others = ['GET path=/pay status=500', 'GET path=/a status=404 err="no such page"'];
  host.start();
  await host.pass(2);
  for (const MESSAGE of [failed, ...others]) host.logs({ _SYSTEMD_UNIT: 'shop.service', MESSAGE });
  await host.pass(4);
  assert.equal(
    host.lines.map(({ text }) => text),
    [failed, failed, ...others],
  );
});

test('an access log that grows without a request is listed as not watched, until it has one', async () => {
  const host = createHost();
  const logs = ['/var/log/nginx/error.log', '/srv/logs/shop.log', '/srv/logs/access.log.gz', '/srv/logs/blog.log'];
  host.runs(7, 'nginx', 'nginx.service', logs);
  host.start();
  await host.pass(12);
  for (let round = 0; round < 4; round++) {
    for (const [at, text] of ['no luck\n', 'ann saw the cart\n', '\x1f\0\0', 'GET /\n'].entries())
      host.append(logs[at] ?? '', text);
    await host.pass(2);
  }
  const listed = () => host.agent.unwatched().map(({ name }) => basename(name));
  assert.equal(listed().sort(), ['access.log.gz', 'shop.log']);
  assert.match(host.agent.unwatched()[0]?.reason ?? '', /grows, .*Let its server write/);
  host.append('/srv/logs/shop.log', 'GET /cart\n');
  await host.pass(2);
  assert.equal(listed(), ['access.log.gz']);
});

test('sites beyond the limit are listed as not watched', () => {
  const report = { round: 1, sampled: '', problems: [], unknownLogs: [], requests: { [OTHER_SITES]: {} } };
  const agent = watchCounts({
    clock: { monotonic: () => 0 },
    warn: () => {},
    readReport: () => JSON.stringify(report),
  });
  agent.addTo({ add: () => {} }, 0);
  const [entry] = agent.unwatched();
  assert.is(entry?.name, 'further-sites');
  assert.match(entry?.reason ?? '', /more than \d+ sites/);
});

test('a service has stopped if it hangs or keeps crashing, but not if it restarts', () => {
  /** Returns the values that a new agent reports. @param roundAt gives null while there is no report. */
  function stopped(roundAt: (step: number) => number | null): number[] {
    const values = new Set<number>();
    let step = 0;
    const readReport = () =>
      roundAt(step) === null
        ? ''
        : JSON.stringify({ round: roundAt(step), sampled: '', problems: [], unknownLogs: [], requests: {} });
    const agent = watchCounts({ clock: { monotonic: () => 0 }, warn: () => {}, readReport });
    for (; step < 60; step++)
      agent.addTo({ add: (name, _, value) => void (name === 'log.counts.stopped' && values.add(value)) }, step * 2_000);
    return [...values];
  }
  const restarts = (step: number) => (step % 30 < 3 ? null : (step % 30) - 3);
  const dies = (step: number) => (step < 30 ? step : null);
  const hangsAlready = () => 500;
  const keepsCrashing = (step: number) => step % 3;
  assert.equal([restarts, dies, hangsAlready, keepsCrashing].map(stopped), [[0], [0, 1], [1], [1]]);
});

test.run();
