// The real probes, against servers on loopback, and their twin in memory give the same results.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createMemoryProbe, type MemoryService } from '../../scenarios/engine/world/memory-probes.ts';
import { createNodeProbe } from '../../src/actors/transports/probes/node-probe.ts';
import { parseCheck, type ServiceCheck } from '../../src/core/features/checks/check.ts';
import type { Probe } from '../../src/core/features/checks/probe.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { closedPort, inDays, issue, startSecureSite, startSite } from '../support/probe-servers.ts';

type Scheme = 'http' | 'https' | 'tcp' | 'tls';
/** Starts a service, and returns a probe and the fields with which a check reaches it. */
type Start = (scheme: Scheme, service: MemoryService) => Promise<{ probe: Probe; fields: object }>;

const HEALTHY: MemoryService = { answers: 'yes', status: 200, body: 'filler', certificateEndMs: inDays(30) };

function probeContract(name: string, start: Start): void {
  const test = suite(`probes: ${name}`);

  async function run(scheme: Scheme, service: Partial<MemoryService> = {}, more = {}, ending = new AbortController()) {
    const { probe, fields } = await start(scheme, { ...HEALTHY, ...service });
    const result = await probe(parseCheck({ ...fields, ...more }) as ServiceCheck, ending.signal);
    assert.equal(result.up, result.reason === '');
    assert.ok(Object.values(result.phases).every((ms) => ms >= 0 && ms <= result.durationMs));
    return { ...result, phases: Object.keys(result.phases).join(' ') };
  }

  test('a healthy service is up, with the phases of its protocol and the end of its certificate', async () => {
    const results = await Promise.all((['http', 'https', 'tcp', 'tls'] as const).map((scheme) => run(scheme)));
    assert.deepEqual(
      results.map(({ up, phases, certificateEndMs }) => [up, phases, certificateEndMs]),
      [
        [true, 'connect wait transfer', null],
        [true, 'connect tls wait transfer', inDays(30)],
        [true, 'connect', null],
        [true, 'connect tls', inDays(30)],
      ],
    );
  });

  test('a failure has its reason, which repeats no secret', async () => {
    const headers = { Authorization: 'Bearer secret' };
    assert.equal((await run('tcp', { answers: 'refusal' })).reason, 'connection refused');
    assert.equal((await run('https', { answers: 'refusal' }, { headers })).reason, 'connection refused');
    assert.equal((await run('http', { status: 502 }, { headers })).reason, 'status 502');
    assert.equal((await run('http', { status: 401 }, { expect: { status: 401 } })).reason, '');
    assert.equal((await run('http', { status: 499 }, { expect: { status: [200, '4xx'] } })).reason, '');
    assert.equal((await run('http', { status: 404 }, { expect: { status: '200-403' } })).reason, 'status 404');
    assert.equal((await run('http', {}, { expect: { absent: 'error' } })).reason, '');
    assert.equal((await run('http', {}, { expect: { absent: 'filler' } })).reason, 'forbidden text found');
    assert.equal((await run('http', {}, { expect: { text: 'filler' } })).reason, '');
    assert.equal((await run('http', {}, { expect: { text: 'secret' } })).reason, 'expected text not found');
    assert.equal((await run('http', { answers: 'never' }, { timeout: '500ms' })).reason, 'no answer within 500ms');
  });

  test('an expired certificate fails unless the check is insecure, and its end is known', async () => {
    const expired = { certificateEndMs: inDays(-1) };
    const { reason, certificateEndMs } = await run('https', expired);
    assert.deepEqual([reason, certificateEndMs], ['certificate expired', inDays(-1)]);
    assert.ok((await run('https', expired, { insecure: true })).up);
  });

  test('a cancelled run ends without waiting for its timeout', async () => {
    const ending = new AbortController();
    ending.abort();
    assert.equal((await run('http', { answers: 'never' }, { timeout: '1m' }, ending)).reason, 'cancelled');
  });

  test.run();
}

const real = createNodeProbe();
const authority = await issue('authority', { days: 400 });
probeContract('real', async (scheme, { answers, status, certificateEndMs }) => {
  const isSecure = scheme === 'https' || scheme === 'tls';
  const days = (certificateEndMs - inDays(0)) / (inDays(1) - inDays(0));
  const secure = async () => startSecureSite(await issue('site', { days, hosts: ['127.0.0.1'], by: authority }));
  const port = await (answers === 'refusal' ? closedPort() : isSecure ? secure() : startSite());
  const path = answers === 'never' ? '/silent' : status === 200 ? '' : `/status?${status}`;
  return { probe: real, fields: { url: `${scheme}://127.0.0.1:${port}${path}`, ca: isSecure ? authority.cert : '' } };
});

probeContract('in memory', async (scheme, service) => ({
  probe: createMemoryProbe(createRealClock(), () => service),
  fields: { url: `${scheme}://127.0.0.1:1` },
}));
