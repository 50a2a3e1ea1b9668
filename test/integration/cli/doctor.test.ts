// level: slow
// watchdog: 120s
// `vedette doctor` asks a running broker.
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

test('doctor names addresses at which no broker answers, and directories that do not exist', async () => {
  const directory = tempDirectory('doctor');
  const base = await freePortBase(3);
  const [grpc, http, closed] = [1, 2, 3].map((number) => `127.0.0.1:${base + number}`) as [string, string, string];
  const addresses = ['--grpc', grpc, '--http', http, '--peers', `b1=${grpc}`];
  const broker = startVedette('broker', '--id', 'b1', ...addresses, '--data', join(directory, 'b1'));
  await until('the broker is ready', () => broker.output().includes('ready'), 60_000);

  const doctor = async (brokers: string, data: string) => {
    const { child, output } = startVedette('doctor', '--brokers', brokers, '--data', join(directory, data));
    await once(child, 'close');
    return { code: child.exitCode, output: output() };
  };
  const healthy = await doctor(grpc, 'b1');
  assert.is(healthy.code, 0, healthy.output);
  assert.match(healthy.output, `b1 answers at ${grpc} and ${http}`);
  assert.match(healthy.output, 'no backups are scheduled');
  const wrong = await doctor(`${grpc},${closed}`, 'b2');
  assert.is(wrong.code, 1, wrong.output);
  assert.match(wrong.output, `a broker does not answer at ${closed}`);
  assert.match(wrong.output, `${join(directory, 'b2')} does not exist`);
  assert.match((await doctor(closed, 'b1')).output, 'backups and certificates were not checked: ');
  broker.child.kill('SIGKILL');
});

test('doctor says why a broker is not ready', async () => {
  const base = await freePortBase(4);
  const address = (number: number) => `127.0.0.1:${base + number}`;
  const shape = ['--peers', `b1=${address(1)},b2=${address(2)}`, '--replicas', '2', '--shards', '2'];
  const [first, second] = [1, 2].map((number) => {
    const addresses = ['--grpc', address(number), '--http', address(number + 2)];
    return startVedette('broker', '--id', `b${number}`, ...addresses, '--data', tempDirectory('doctor'), ...shape);
  });
  const status = () =>
    fetch(`http://${address(3)}/readyz`).then(
      ({ status }) => status,
      () => 0,
    );
  await until('b1 is ready', async () => (await status()) === 200, 60_000);
  second?.child.kill('SIGKILL');
  await until('b1 is no longer ready', async () => (await status()) === 503, 30_000);

  const doctor = startVedette('doctor', '--brokers', address(1));
  assert.is(await doctor.closed, 1);
  assert.match(doctor.output(), /✘ broker +b1 is not ready: .*no leader/);
  first?.child.kill('SIGKILL');
});

test.run();
