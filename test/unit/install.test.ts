import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { planInstall } from '../../src/cli/install/plan.ts';

const archive = { root: '/root/vedette', node: '/root/vedette/node/node' };
const textOf = (plan: ReturnType<typeof planInstall>, path: string) =>
  plan.files.find((file) => file.path === path)?.text ?? '';

test('an installed agent has its flags in a file that only the service can read', () => {
  const settings = new Map([
    ['brokers', '10.0.0.1:7411,10.0.0.2:7411'],
    ['token', 'a: "b"'],
    ['data', '/var/lib/vedette/agent'],
    ['host-id', '007'],
  ]);
  const plan = planInstall('agent', settings, archive);
  assert.is(
    textOf(plan, '/etc/vedette/agent.yaml'),
    'brokers: "10.0.0.1:7411,10.0.0.2:7411"\ntoken: "a: \\"b\\""\ndata: /var/lib/vedette/agent\nhost-id: "007"\n',
  );
  assert.ok(plan.files[0]?.secret);
  assert.match(
    textOf(plan, '/etc/systemd/system/vedette-agent.service'),
    'ExecStart=/opt/vedette/bin/vedette agent --config /etc/vedette/agent.yaml',
  );
});

test('certificates are copied to where the service can read them, and only those that it needs', () => {
  const plan = planInstall(
    'agent',
    new Map([
      ['brokers', 'a:7411'],
      ['certs', '/root/certs'],
    ]),
    archive,
  );
  assert.equal(plan.secrets, { '/etc/vedette/certs/ca.crt': '/root/certs/ca.crt' });
  assert.match(textOf(plan, '/etc/vedette/agent.yaml'), 'certs: /etc/vedette/certs');
});

test('services on one host have different users, so that a dashboard cannot read the key of a broker', () => {
  for (const role of ['agent', 'broker', 'dashboard'] as const) {
    const unit = textOf(planInstall(role, new Map(), archive), `/etc/systemd/system/vedette-${role}.service`);
    assert.match(unit, `\nUser=vedette-${role}\n`);
    assert.match(unit, `\nStateDirectory=vedette/${role}\n`);
  }
});

test('only the agent may ask the kernel about the clock, and it cannot set it', () => {
  const unitOf = (role: 'agent' | 'broker') =>
    textOf(planInstall(role, new Map(), archive), `/etc/systemd/system/vedette-${role}.service`);
  assert.match(unitOf('agent'), /\nCapabilityBoundingSet=\n.*\nSystemCallFilter=@system-service adjtimex/s);
  assert.not.match(unitOf('agent'), 'ProtectClock');
  assert.match(unitOf('broker'), '\nProtectClock=yes\n');
});

test('the sandbox of an agent does not hide the processes of other users', () => {
  const unit = textOf(planInstall('agent', new Map(), archive), '/etc/systemd/system/vedette-agent.service');
  assert.not.match(unit, /ProtectProc|ProcSubset|PrivatePIDs|PrivateUsers/);
});

test('the unit may write to a data directory elsewhere, and may use a port below 1024', () => {
  const data = planInstall('broker', new Map([['data', '/srv/my disk']]), archive);
  assert.match(textOf(data, '/etc/systemd/system/vedette-broker.service'), 'ReadWritePaths="/srv/my disk"\n');
  const listening = planInstall('dashboard', new Map([['listen', '0.0.0.0:443']]), archive);
  assert.match(
    textOf(listening, '/etc/systemd/system/vedette-dashboard.service'),
    'AmbientCapabilities=CAP_NET_BIND_SERVICE\n',
  );
});

test('a data directory is refused if it belongs to another service, or the service could not reach it', () => {
  const install = (data: string) => () => planInstall('agent', new Map([['data', data]]), archive);
  assert.throws(install('/var/lib/vedette/broker'), /belongs to the broker/);
  assert.throws(install('/home/me/data'), /home directories/);
});

test('a program that does not have its own Node.js stays where it is', () => {
  const plan = planInstall('agent', new Map(), { root: '/usr/lib/node_modules/vedette', node: null });
  assert.is(plan.copyFrom, null);
  assert.match(
    textOf(plan, '/etc/systemd/system/vedette-agent.service'),
    'ExecStart=/usr/lib/node_modules/vedette/bin/vedette agent',
  );
});

test.run();
