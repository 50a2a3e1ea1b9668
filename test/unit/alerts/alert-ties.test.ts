// What the agent learns about its host, so that the alerts of one outage can be tied together.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { addingUpWaits } from '../../../src/actors/agent/watch/services/readers/postgresql-troubles.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { mountpointOf, parseMounts } from '../../../src/core/data/linux/mounts.ts';
import { keepClosedPorts, parsePortUnits } from '../../../src/core/host/systemd/port-units.ts';

const test = suite('what ties alerts');

const listening = (...sockets: (readonly [address: string, cgroup: string])[]) =>
  parsePortUnits(
    sockets.map(([address, cgroup]) => `LISTEN 0      511    ${address} [::]:* cgroup:${cgroup}  \n`).join(''),
  );

test('a port belongs to the only service that listens on it', () => {
  const open = listening(
    ['0.0.0.0:80', '/system.slice/nginx.service'],
    ['[::]:80', '/system.slice/nginx.service'],
    ['127.0.0.53%lo:53', '/system.slice/systemd-resolved.service'],
    ['10.0.0.1:53', '/system.slice/dnsmasq.service'],
    ['*:8080', '/system.slice/docker.service'],
    ['*:22', '/init.scope'],
    ['*:3000', '/user.slice/user-1000.slice/user@1000.service/app.slice/shop.service'],
  );
  assert.equal(keepClosedPorts()(open, 0), { 80: 'nginx.service' });
});

test('a port stays with its dead unit for a while, unless another program takes it', () => {
  const withClosed = keepClosedPorts();
  withClosed(listening(['*:3000', '/system.slice/shop.service'], ['*:4000', '/system.slice/blog.service']), 0);
  assert.equal(withClosed(listening(['*:4000', '/system.slice/docker.service']), 10_000), { 3000: 'shop.service' });
  assert.equal(withClosed(listening(), limits.services.closedPortMs + 1), {});
});

test('data is on the file system of the nearest mount, under the name that its alerts have', () => {
  const mounts = parseMounts(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:17 / /data rw - ext4 /dev/sdb1 rw
3 1 8:17 /mysql /var/lib/mysql rw - ext4 /dev/sdb1 rw`);
  const found = ['/data', '/database', '/var/lib/mysql/shop'].map((path) => mountpointOf(path, mounts));
  assert.equal(found, ['/data', '/', '/data']);
});

test('the age of a lock of PostgreSQL counts once a second reading finds somebody behind it', () => {
  const follow = addingUpWaits();
  const read = (blocker: string, held: number, now: number) =>
    follow([{ datname: 'shop', blocker, seconds: 1, held }], now).map(({ seconds }) => seconds);
  assert.equal(read('a batch', 600, 0), [1]);
  assert.equal(read('forgotten', 20, 15_000), [1]);
  assert.equal(follow([], 60_000), []);
  assert.equal(read('forgotten', 80, 75_000), [80]);
});

test.run();
