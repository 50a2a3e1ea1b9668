// level: slow
// needs: ping gnutls-serv
// Checks that involve other programs: the host's ping, and a server with another library for TLS.
import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { httpRequest } from '../../../src/actors/transports/outgoing/http-client.ts';
import { createNodeProbe } from '../../../src/actors/transports/probes/node-probe.ts';
import { parseCheck, type ServiceCheck } from '../../../src/core/features/checks/check.ts';
import { closedPort, issue } from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const run = (url: string, more = {}) =>
  createNodeProbe()(parseCheck({ url, ...more }) as ServiceCheck, new AbortController().signal);

/** Runs a check on a host whose ping is this script, or that has none. */
async function pingWith(script: string | null, timeout = '30s') {
  const [directory, { PATH }] = [tempDirectory('ping'), process.env];
  if (script !== null) writeFileSync(join(directory, 'ping'), `#!/bin/sh\n${script}`, { mode: 0o755 });
  process.env['PATH'] = directory;
  return run('ping://127.0.0.1', { timeout }).finally(() => (process.env['PATH'] = PATH));
}

test('a host that replies to ping is up', async () => {
  const { reason, phases } = await run('ping://localhost');
  assert.deepEqual([reason, Object.keys(phases)], ['', ['dns', 'wait']]);
});

test('one lost packet is no outage, and the time is that of the round trip', async () => {
  const { up, phases } = await pingWith(
    '[ -e "$0.sent" ] && echo "ttl=64 time=0.25 ms" && exit; : > "$0.sent"; echo "100% packet loss"; exit 1',
  );
  assert.deepEqual([up, phases], [true, { wait: 0.25 }]);
});

test('a host that is silent or unreachable is down', async () => {
  const silent = await pingWith('exec /bin/sleep 10', '200ms');
  assert.deepEqual([silent.reason, silent.cannotRun], ['no reply to ping within 200ms', undefined]);
  assert.equal((await pingWith('echo "Destination Host Unreachable"; exit 1')).reason, 'host unreachable');
});

test('an agent that cannot ping says so', async () => {
  for (const [script, expected] of [
    [null, /lacks the program ping/],
    ['echo "ping: socket: Operation not permitted" >&2; exit 2', /may not ping/],
    ['echo "ping: sendmsg: Operation not permitted" >&2; exec /bin/sleep 60', /may not ping/],
    ['echo "ping: permission denied (are you root?)" >&2; exit 1', /may not ping/],
    ['echo "ping: unknown option" >&2; exit 1', /cannot ping: ping: unknown option/],
  ] as const) {
    const { reason, cannotRun } = await pingWith(script);
    assert.match(reason, expected);
    assert.ok(cannotRun);
  }
});

test('checks, scrapes and receivers reach an appliance without secure renegotiation', async () => {
  const { cert, key } = await issue('appliance', { days: 90, hosts: ['127.0.0.1'] });
  const [file, port] = [join(tempDirectory('appliance'), 'both.pem'), await closedPort()];
  writeFileSync(file, cert + key);
  const flags = `--http -p ${port} --priority NORMAL:-VERS-TLS1.3:%DISABLE_SAFE_RENEGOTIATION`.split(' ');
  const program = process.env['VEDETTE_GNUTLS_SERV'] ?? 'gnutls-serv';
  const server = spawn(program, [...flags, '--x509certfile', file, '--x509keyfile', file], { stdio: 'ignore' });
  try {
    await until('it listens', async () => (await run(`tcp://127.0.0.1:${port}`)).up);
    const url = `https://127.0.0.1:${port}`;
    for (const trust of [{ insecure: true }, { ca: cert }]) assert.equal((await run(url, trust)).reason, '');
    const response = await httpRequest({ method: 'GET', url }, { ca: cert, timeoutMs: 20_000 });
    response.close();
    assert.equal(response.status, 200);
  } finally {
    server.kill('SIGKILL');
  }
});

test.run();
