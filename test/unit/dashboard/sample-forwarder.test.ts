// How a dashboard passes remote writes on. Its brokers are fake: they only record what they receive.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { createSampleForwarder } from '../../../src/actors/dashboard/sample-forwarder.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type Behaviour = 'stores' | 'hangs' | 'is old';

function forward(behaviour: Behaviour) {
  const clock = createVirtualClock();
  const brokers: Record<string, Behaviour> = { b1: behaviour, b2: behaviour };
  const stored: { readonly address: string; readonly request: vedette.v1.IWriteRequest }[] = [];
  const forwarder = createSampleForwarder({
    brokers: ['b1', 'b2'],
    members: () => [],
    clients: (address) => ({
      async write(request) {
        if (brokers[address] === 'is old') throw new VedetteError('UNIMPLEMENTED', 'no such method');
        if (brokers[address] === 'hangs') return new Promise(() => {});
        stored.push({ address, request });
        return vedette.v1.WriteResponse.create({ stored: 1 });
      },
    }),
    clock,
    random: createRandom('forwarder'),
  });
  return {
    clock,
    brokers,
    stored,
    write(instances: readonly string[], times: readonly number[], hosts: readonly string[] = []) {
      const timeseries = instances.map((value) => ({
        labels: [
          { name: '__name__', value: 'load' },
          { name: 'instance', value },
        ],
        samples: times.map((timestamp) => ({ timestamp, value: 1 })),
      }));
      return forwarder.write(
        { body: compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()) },
        { hosts },
      );
    },
  };
}

test('requests go to one broker, with the hosts of the token, until that broker hangs', async () => {
  const { write, stored, brokers, clock } = forward('stores');
  await write(['web-1'], [1], ['web-*']);
  await write(['web-1'], [2]);
  const first = stored[0]?.address ?? '';
  assert.deepEqual(stored[0]?.request.hosts, ['web-*']);
  brokers[first] = 'hangs';
  const slow = write(['web-1'], [3]);
  clock.advance(4_000);
  await slow;
  brokers[first] = 'stores';
  await write(['web-1'], [4]);
  assert.deepEqual(
    stored.map(({ address }) => address === first),
    [true, true, false, false],
  );
});

test('a sender keeps its samples while no broker has the method Write', async () => {
  const { write, brokers } = forward('is old');
  await assert.rejects(write(['web-1'], [1]), { code: 'UNAVAILABLE' });
  brokers['b2'] = 'stores';
  assert.equal((await write(['web-1'], [1])).stored, 1);
});

test.run();
