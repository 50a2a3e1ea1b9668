// level: slow
// watchdog: 180s
// The local targets of a host that gets a new name: whole brokers and agents on virtual time.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import type { Json } from '../../../../src/actors/base/api/table/json.ts';
import { job, MINUTE, watchedWorld } from '../../../support/machines.ts';

const test = suite('the targets of a renamed host');
const EACH_MINUTE = { scrape_interval: '1m' };
const jobs = [job('shop', ['localhost:8080'], {}, EACH_MINUTE), job('node', ['localhost:9100'], {}, EACH_MINUTE)];

test('they end with its former name and raise no alert, unless another machine scrapes them', async () => {
  const { machine, advance, get, news } = await watchedWorld();
  const second = machine('web-2', { jobs });
  function start(name: string): void {
    second.state.hostname = name;
    second.start(name);
    // An exporter with another hostname is not joined with the agent, so its silence would raise host-offline.
    second.state.hostname = 'other';
  }
  machine('web-1', { jobs: [...jobs, job('mail', ['web-2:25'], {}, EACH_MINUTE)] }).start();
  await advance(MINUTE);
  start('web-2');
  await advance(3 * MINUTE);
  second.stop();
  start('shop-2');
  await advance(7 * MINUTE);
  assert.deepEqual(news(), []);
  const { hosts } = await get<Json<'HostList'>>('/api/v1/hosts');
  assert.deepEqual(
    hosts.map(({ hostId }) => hostId),
    ['localhost:8080', 'localhost:9100', 'shop-2', 'shop-2:8080', 'shop-2:9100', 'web-1', 'web-2:25'],
  );
});

test.run();
