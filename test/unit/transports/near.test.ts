// Which addresses lead to this machine or its containers. They are IP addresses, so nothing asks a name server.
import { strict as assert } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import { createIsNear } from '../../../src/actors/transports/host/near.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { tempDirectory } from '../../support/temp.ts';

const ROUTES = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\t0\t0
eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
br-3f2a9c81d07e\t80C8A8C0\t00000000\t0001\t0\t0\t0\t80FFFFFF\t0\t0\t0
cni0\t0000F40A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
`;
const ADDRESSES = [
  '127.0.1.1',
  '172.17.0.2',
  '192.168.200.130',
  '192.168.200.2',
  '10.0.0.7',
  '10.244.0.5',
  '192.0.2.1',
];

async function nearAmong(resolvConf: string): Promise<string[]> {
  const root = tempDirectory('near');
  for (const folder of ['proc/net', 'etc']) mkdirSync(`${root}/${folder}`, { recursive: true });
  writeFileSync(`${root}/proc/net/route`, ROUTES);
  writeFileSync(`${root}/etc/resolv.conf`, resolvConf);
  const isNear = createIsNear(createVirtualClock(), root);
  const answers = await Promise.all(ADDRESSES.map((address) => isNear(`http://${address}:9100/metrics`)));
  return ADDRESSES.filter((_, at) => answers[at]);
}

test('on a host, loopback and the bridges of containers are near, but neither the LAN nor the pods of Kubernetes', async () => {
  assert.deepEqual(await nearAmong('nameserver 10.0.0.1\n'), ['127.0.1.1', '172.17.0.2', '192.168.200.130']);
});

test('in a container of Compose, its own networks are near, but not what lies behind their gateway', async () => {
  const near = await nearAmong('nameserver 127.0.0.11\n');
  assert.deepEqual([near.includes('10.0.0.7'), near.includes('192.0.2.1')], [true, false]);
});

test.run();
