// level: slow
// watchdog: 300s
// Commands wait for a broker that is slow, and say so. SIGSTOP stands for a busy host.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { noCredentials } from '../../../src/actors/transports/credentials.ts';
import { createAskAny } from '../../../src/cli/common/ask-brokers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const WAIT_MS = 60_000;
const base = await freePortBase(9);
const at = (offset: number) => `127.0.0.1:${base + offset}`;
const peers = [1, 2, 3].map((n) => `b${n}=${at(n)}`).join();
const brokers = [1, 2, 3].map((n) => {
  const own = ['--id', `b${n}`, '--grpc', at(n), '--http', at(n + 3), '--data', tempDirectory('slow')];
  return startVedette('broker', ...own, '--peers', peers, '--shards', '1');
});
const [b1] = brokers;
const ALL = [1, 2, 3].map(at).join();

const start = (line: string, seeds: string) => startVedette(...line.split(' '), '--json', '--brokers', seeds);

async function resultOf<Result>({ closed, output }: VedetteProcess): Promise<Result> {
  assert.is(await closed, 0, output());
  return JSON.parse(output()) as Result;
}

async function countNotes(text: string): Promise<number> {
  const { annotations } = await resultOf<Json<'AnnotationList'>>(start('annotations', ALL));
  return annotations.filter((each) => each.text === text).length;
}

test.before(() => until('all are ready', () => brokers.every(({ output }) => / b\d ready/.test(output())), WAIT_MS));
test.after.each(() => void b1?.child.kill('SIGCONT'));
test.after(() => {
  for (const { child } of brokers) child.kill('SIGKILL');
});

test('commands wait for a broker that stands still, say so, and go on when it does', async () => {
  b1?.child.kill('SIGSTOP');
  const lines = ['annotate once', 'cluster config set frames.futureMaxMs=200000', 'hosts', 'doctor'];
  const commands = lines.map((line) => start(line, at(1)));
  for (const command of commands) {
    await until('it says so twice', () => command.timesWaiting() >= 2 || command.child.exitCode !== null, WAIT_MS);
    assert.is(command.child.exitCode, null, command.output());
  }
  b1?.child.kill('SIGCONT');
  const [, config, , doctor] = commands;
  for (const command of commands) if (command !== doctor) await resultOf(command);
  assert.is(await countNotes('once'), 1);
  assert.is(JSON.parse(config?.output() ?? '').version, 1);
  await doctor?.closed;
  assert.match(doctor?.output() ?? '', `b1 answers at ${at(1)}`);
});

test('a command with several brokers gets past one that stands still, and its change is made once', async () => {
  await resultOf(start('cluster transfer control b2', ALL));
  b1?.child.kill('SIGSTOP');
  await resultOf(start('annotate past', ALL));
  await resultOf(startVedette('api', '/api/v1/cluster/status', '--brokers', ALL));
  b1?.child.kill('SIGCONT');
  assert.is(await countNotes('past'), 1);
});

test('a refused connection fails without waiting', async () => {
  for (const line of ['annotations', 'cluster status', 'hosts']) {
    const command = start(line, at(7));
    assert.is(await command.closed, 1);
    assert.match(command.output(), 'nothing listens');
  }
});

test('a command gives up on a silent broker after a minute, and names that time', async () => {
  // No later test needs the others, and they would take processor time for that minute.
  for (const { child } of brokers.slice(1)) child.kill('SIGKILL');
  b1?.child.kill('SIGSTOP');
  const commands = ['hosts', 'cluster status', 'doctor'].map((line) => start(line, at(1)));
  for (const { closed, output, timesWaiting } of commands) {
    assert.is(await closed, 1);
    assert.match(output(), /no answer within \d\d s/);
    assert.ok(timesWaiting() < 10, 'it waits only once');
  }
});

test('a change that may have reached a broker is not sent to another', async () => {
  const received: number[] = [];
  for (const offset of [8, 9]) {
    const server = createServer(({ method, socket }, response) => {
      if (method === 'GET') return void response.end('{}');
      received.push(offset);
      socket.destroy();
    });
    await once(server.listen(base + offset, '127.0.0.1').unref(), 'listening');
  }
  const askAny = createAskAny([at(8), at(9)], noCredentials);
  const answer = askAny('/api/v1/checks/shop/ping-url', { change: { method: 'POST', body: {} } });
  assert.match(await answer.then(() => 'it was answered', String), 'the outcome is unknown');
  assert.is(received.length, 1);
});

test('a dead broker does not hide the refusal of the others', async () => {
  const server = createServer(({ url }, response) => response.writeHead(url === '/healthz' ? 200 : 403).end('{}'));
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const askAny = createAskAny([at(7), `127.0.0.1:${(server.address() as AddressInfo).port}`], noCredentials);
  for (const change of [undefined, { method: 'PUT', body: {} } as const]) {
    const { status } = await askAny('/api/v1/checks/shop', { change, isRefusal: (answered) => answered === 403 });
    assert.is(status, 403);
  }
});

test.run();
