// How often the leader asks about the fleet to join exporters to agents.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createTwinJoiner } from '../../../src/actors/features/names/join-twins.ts';
import type { NameStore } from '../../../src/actors/features/names/name-store.ts';
import type { HostAnswer } from '../../../src/actors/query/queries/fetch-hosts.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { NO_NAMES } from '../../../src/core/features/names/host-names.ts';

const test = suite('join-twins');

function leader() {
  const hosts: HostAnswer[] = [];
  let nowMs = 0;
  let surveys = 0;
  const store = {
    names: NO_NAMES,
    clock: { now: () => nowMs, monotonic: () => nowMs },
    listedHosts: () => hosts,
    async ask() {
      surveys++;
      return [];
    },
  } as unknown as NameStore;
  const joinTwins = createTwinJoiner(store);
  const add = (hostId: string, labels = {}) =>
    hosts.push({ hostId, labels, kind: 'host', state: 'online' } as HostAnswer);
  return {
    addAgent: (name: string) => add(name, { 'host.name': name }),
    addExporter: add,
    async surveysIn(minutes: number): Promise<number> {
      surveys = 0;
      for (const endMs = nowMs + minutes * 60_000; nowMs < endMs; nowMs += limits.names.everyMs) await joinTwins();
      return surveys;
    },
  };
}

test('it asks every five minutes, and more often only for a minute after a machine has come that may have a twin', async () => {
  const { addAgent, addExporter, surveysIn } = leader();
  addAgent('web-1');
  assert.is(await surveysIn(60), 12);
  addAgent('web-2');
  assert.is(await surveysIn(5), 1, 'no exporter is a host');
  addExporter('db-1:9100');
  assert.equal([await surveysIn(1), await surveysIn(60)], [6, 12]);
  addAgent('db-1');
  assert.is(await surveysIn(1), 6);
});

test.run();
