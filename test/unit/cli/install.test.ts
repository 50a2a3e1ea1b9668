// systems: linux
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Identity } from '../../../src/actors/base/stores/identity.ts';
import type { AskBrokers } from '../../../src/cli/common/ask-brokers.ts';
import { agentCommand } from '../../../src/cli/run/agent/agent.ts';
import { parseFlags, type Values } from '../../../src/cli/common/flags.ts';
import { withWatched } from '../../../src/cli/run/agent/watch.ts';
import { withNginxLines } from '../../../src/cli/install/beside-web-server.ts';
import { planInstall } from '../../../src/cli/install/plan.ts';
import { planServer, type ServerFacts } from '../../../src/cli/install/server-plan.ts';
import { openService } from '../../../src/cli/install/service.ts';
import { createToken } from '../../../src/cli/install/create-token.ts';
import { KEEP_TAILS } from '../../../src/cli/install/unit.ts';
import { choicesComment } from '../../../src/cli/install/watched.ts';
import { tempDirectory } from '../../support/temp.ts';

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

test("the agent's runtime directory outlasts its process, and a killed agent's rows reach the data directory", () => {
  const plan = planInstall('agent', new Map([['data', '/srv/my data']]), archive);
  const unit = textOf(plan, '/etc/systemd/system/vedette-agent.service');
  assert.match(unit, /\nRuntimeDirectory=vedette-agent\n.*\nRuntimeDirectoryPreserve=yes\n/);
  assert.match(unit, '\nEnvironment=VEDETTE_RUNTIME_DIRECTORY=/run/vedette-agent\n');
  assert.match(unit, /\nExecStopPost=-.* cp \/run\/vedette-agent\/.* "\/srv\/my data"\n/);
});

test('after the agent, its unit copies a tail only into a file that is empty', () => {
  const data = tempDirectory('data');
  const runtime = tempDirectory('runtime');
  for (const directory of [data, runtime]) mkdirSync(`${directory}/queue`);
  writeFileSync(`${data}/queue/1.q`, 'synced');
  writeFileSync(`${runtime}/queue/1.q`, 'leftover');
  writeFileSync(`${data}/queue/2.q`, '');
  writeFileSync(`${runtime}/queue/2.q`, 'rows');
  spawnSync('/bin/sh', ['-c', KEEP_TAILS.replaceAll('/run/vedette-agent', runtime), data]);
  const kept = ['1.q', '2.q'].map((name) => readFileSync(`${data}/queue/${name}`, 'utf8'));
  assert.equal(kept, ['synced', 'rows']);
});

test('after the agent, its unit completes the schemas only from a tail that begins with them', () => {
  for (const [tail, kept] of [
    ['saved, and more', 'saved, and more'],
    ['a leftover', 'saved'],
    ['sav', 'saved'],
  ] as const) {
    const data = tempDirectory('data');
    const runtime = tempDirectory('runtime');
    writeFileSync(`${data}/schemas`, 'saved');
    writeFileSync(`${runtime}/schemas`, tail);
    spawnSync('/bin/sh', ['-c', KEEP_TAILS.replaceAll('/run/vedette-agent', runtime), data]);
    assert.is(readFileSync(`${data}/schemas`, 'utf8'), kept);
  }
});

test('only the agent may ask the kernel about the clock, and it cannot set it', () => {
  const unitOf = (role: 'agent' | 'broker') =>
    textOf(planInstall(role, new Map(), archive), `/etc/systemd/system/vedette-${role}.service`);
  assert.match(unitOf('agent'), /\nCapabilityBoundingSet=\n.*\nSystemCallFilter=@system-service adjtimex/s);
  assert.not.match(unitOf('agent'), 'ProtectClock');
  assert.match(unitOf('broker'), '\nProtectClock=yes\n');
});

test('only an agent with --journal gets the group that may read it', () => {
  for (const [value, hasGroup] of [
    ['true', true],
    ['off', false],
    [null, false],
  ] as const) {
    const plan = planInstall('agent', new Map(value === null ? [] : [['journal', value]]), archive);
    const unit = textOf(plan, '/etc/systemd/system/vedette-agent.service');
    assert.is(unit.includes('\nSupplementaryGroups=systemd-journal\n'), hasGroup);
    assert.is(plan.command.includes('--groups=systemd-journal'), hasGroup);
  }
});

test('the sandbox of an agent does not hide the processes of other users', () => {
  const unit = textOf(planInstall('agent', new Map(), archive), '/etc/systemd/system/vedette-agent.service');
  assert.not.match(unit, /ProtectProc|ProcSubset|PrivatePIDs|PrivateUsers/);
});

test('an agent comes with a timer that may open the disks, and gets no such right itself', () => {
  const unitOf = (name: string, ...flags: [string, string][]) =>
    textOf(planInstall('agent', new Map(flags), archive), `/etc/systemd/system/vedette-${name}.service`);
  assert.match(unitOf('disks'), /\nExecStart=\/opt\/vedette\/bin\/vedette read-disks\n.*\nPrivateNetwork=yes\n/s);
  assert.not.match(unitOf('disks'), /PrivateDevices|ProtectClock|DevicePolicy/);
  assert.match(unitOf('agent'), '\nCapabilityBoundingSet=\n');
  assert.is(unitOf('disks', ['disks', 'off']), '');
  assert.is(unitOf('disks', ['disks', '/srv/disks.prom']), '');
});

test('an agent comes with relays that have no network, and pass on lines only with --journal', () => {
  const relayOf = (...flags: [string, string][]) =>
    textOf(planInstall('agent', new Map(flags), archive), '/etc/systemd/system/vedette-podman.service');
  assert.match(relayOf(), '\nExecStart=/opt/vedette/bin/vedette engine-relay podman --count-logs\n');
  assert.match(relayOf(['watch', 'basic']), 'engine-relay podman\n');
  assert.match(relayOf(), /\nPrivateNetwork=yes\n.*\nCapabilityBoundingSet=\n/s);
  assert.match(relayOf(['journal', 'true']), 'engine-relay podman --journal --count-logs\n');
  assert.is(relayOf(['containers', 'off']), '');
  assert.is(planInstall('broker', new Map(), archive).files.length, 2);
});

test('--watch all adds a service without a network that reads the logs, and gives the agent no right', () => {
  const unitOf = (name: string, ...flags: [string, string][]) =>
    textOf(
      planInstall('agent', new Map([['watch', 'all'], ...flags]), archive),
      `/etc/systemd/system/vedette-${name}.service`,
    );
  assert.match(unitOf('logs'), /count-logs --to=\S+\nDynamicUser=yes\n.*\nPrivateNetwork=yes\n/s);
  assert.match(unitOf('logs', ['journal', 'true'], ['containers', 'off']), ' --journal --containers=off\n');
  assert.match(unitOf('logs'), /^SystemCallFilter=~@debug @ipc @privileged .*userfaultfd$/m);
  assert.not.match(unitOf('logs', ['logs', '*']), '--journal');
  assert.is(unitOf('logs', ['count-logs', 'off']), '');
  assert.is(unitOf('logs', ['watch', 'basic']), '');
  assert.is(unitOf('agent'), unitOf('agent', ['watch', 'basic']));
});

test("the service that reads the logs cannot read the host's SSH keys, its passwords or vedette's keys", () => {
  const plan = planInstall('agent', new Map([['watch', 'all']]), archive);
  const unit = textOf(plan, '/etc/systemd/system/vedette-logs.service');
  const hidden = unit.match(/(?<=^InaccessiblePaths=).*/gm)?.flatMap((line) => line.split(' ')) ?? [];
  for (const path of ['/etc/ssh', '/etc/shadow', '/etc/vedette']) assert.ok(hidden.includes(`-${path}`), path);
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

test('paths with quotes, $ and % reach systemd as they are', () => {
  const home = tempDirectory('units');
  const names = ["o'brien", 'a$HOME', 'a${HOME} b', '100%h', 'say "hi"', 'back\\slash\\', 'büro;#'];
  const units = names.map((name, at) => {
    const root = `${home}/${name}`;
    mkdirSync(`${root}/bin`, { recursive: true });
    writeFileSync(`${root}/bin/vedette`, '', { mode: 0o755 });
    const plan = planInstall('broker', new Map([['data', `/srv/${name}`]]), { root, node: null });
    writeFileSync(`${home}/unit-${at}.service`, textOf(plan, '/etc/systemd/system/vedette-broker.service'));
    return `${home}/unit-${at}.service`;
  });
  assert.match(readFileSync(units[0] ?? '', 'utf8'), `\nReadWritePaths="/srv/o'brien"\n`);
  assert.match(readFileSync(units[1] ?? '', 'utf8'), '\nReadWritePaths=/srv/a$HOME\n');
  assert.throws(() => planInstall('broker', new Map([['data', '/srv/a\nUser=root']]), archive), /control characters/);

  // At this level, systemd prints the settings as it has understood them.
  const env = { ...process.env, SYSTEMD_LOG_LEVEL: 'debug' };
  const { status, stdout, error } = spawnSync('systemd-analyze', ['verify', '--man=no', ...units], {
    encoding: 'utf8',
    env,
  });
  if (error !== undefined) return;
  assert.is(status, 0);
  for (const name of names) assert.ok(stdout.includes(`ReadWritePaths: /srv/${name}\n`), name);
});

const flagsOf = (flags: Readonly<Record<string, string>>) =>
  ({ optional: (name: string) => flags[name], text: (name: string) => flags[name] }) as Values;

const server = (given: Readonly<Record<string, string>>, facts: Partial<ServerFacts> = {}) =>
  planServer(flagsOf(given), {
    hostname: 'mon',
    address: '10.0.0.1',
    certificateDirectory: '/etc/vedette/certs',
    installed: {},
    data: '/var/lib/vedette/broker',
    identity: null,
    ...facts,
  });

const identityWith = (members: Readonly<Record<string, string>>) =>
  ({
    broker: 'mon',
    founding: { members: { mon: members['mon'] }, shards: 4, replicas: 3 },
    memberList: { members },
  }) as unknown as Identity;

test('only a new server gets a limit on its history', () => {
  const limitOf = (...given: Parameters<typeof server>) => server(...given).flags.broker['retention-bytes'];
  assert.equal([limitOf({}), limitOf({ 'retention-bytes': '20G' })], ['50%', '20G']);
  assert.is(limitOf({ join: '10.0.0.2:7411' }), undefined, "it takes the cluster's");
  assert.is(limitOf({}, { installed: { broker: flagsOf({ certs: '/etc/vedette/certs' }) } }), undefined);
  assert.is(limitOf({}, { identity: identityWith({ mon: '10.0.0.1:7411' }) }), undefined);
});

test('a new cluster gets 16 shards, and every other server keeps those of its cluster', () => {
  const shardsOf = (...given: Parameters<typeof server>) => server(...given).flags.broker['shards'];
  assert.equal([shardsOf({}), shardsOf({ shards: '4' })], ['16', '4']);
  assert.is(shardsOf({ join: '10.0.0.7:7411' }), undefined);
  assert.is(shardsOf({}, { installed: { broker: flagsOf({ certs: '/etc/vedette/certs' }) } }), undefined);
  assert.is(shardsOf({}, { identity: identityWith({ mon: '10.0.0.1:7411' }) }), undefined);
});

test('a server needs no flags: it listens everywhere, and names its address', () => {
  const { flags, url, names } = server({});
  assert.equal([url, names], ['https://10.0.0.1:8080/', ['10.0.0.1', 'mon']]);
  assert.equal([flags.broker['grpc'], flags.broker['peers']], ['0.0.0.0:7411', 'mon=10.0.0.1:7411']);
  assert.is(flags.agent['brokers'], '127.0.0.1:7411');
  assert.is(server({ address: 'fd00::1' }).url, 'https://[fd00::1]:8080/');
  assert.is(server({ 'public-host': 'mon.example', listen: '0.0.0.0:8443' }).url, 'https://mon.example:8443/');
  assert.is(server({ 'public-host': 'mon.example', listen: '127.0.0.1:8080' }).url, 'https://127.0.0.1:8080/');
  assert.throws(() => server({ address: '10.0.0.1:7411' }), /without a port/);
  assert.throws(() => server({ listen: '10.0.0.1:7511' }), /--http and --listen both use port 7511/);
});

test('a server that is installed again on its data keeps its id and its address', () => {
  const { flags } = server({}, { hostname: 'renamed', identity: identityWith({ mon: 'old.example:17411' }) });
  const { id, grpc, advertise, peers } = flags.broker;
  assert.equal([id, grpc, advertise, peers], ['mon', '0.0.0.0:17411', 'old.example:17411', undefined]);
});

test('a new server with a domain has the port of HTTPS, and an installed one keeps its own', () => {
  const domain = { domain: 'mon.example.com' };
  assert.equal(
    [server(domain).url, server(domain).flags.dashboard['listen']],
    ['https://mon.example.com/', '0.0.0.0:443'],
  );
  const kept = { dashboard: flagsOf({ ...domain, listen: '0.0.0.0:8080' }) };
  assert.is(server({}, { kept }).url, 'https://mon.example.com:8080/');
});

test('after a restore, a server has its new address, and no flag that the old one lacked', () => {
  const kept = { broker: flagsOf({ id: 'mon', grpc: '0.0.0.0:7411', http: '0.0.0.0:7600' }), agent: flagsOf({}) };
  const { broker, agent } = server({}, { kept, identity: identityWith({ mon: '10.0.0.5:7500' }) }).flags;
  assert.equal(
    [broker['grpc'], broker['advertise'], broker['advertise-http']],
    ['0.0.0.0:7500', '10.0.0.5:7500', '10.0.0.5:7600'],
  );
  assert.equal([broker['retention-bytes'], agent['run-checks']], [undefined, undefined]);
});

const agentWith = (line: string): Values => parseFlags(agentCommand, `--brokers b:1 ${line}`.trim().split(' '), {});

test('a new server watches all, and an upgraded or restored one keeps its choice', () => {
  const watchOf = (...given: Parameters<typeof server>) => server(...given).flags.agent['watch'];
  const identity = identityWith({ mon: '10.0.0.1:7411' });
  assert.is(watchOf({}), 'all');
  assert.is(watchOf({ watch: 'basic' }), 'basic');
  assert.is(watchOf({}, { identity, installed: { agent: flagsOf({}) } }), undefined);
  assert.is(watchOf({}, { identity, kept: { agent: flagsOf({}) } }), undefined);
});

test('a single flag overrides --watch in both directions, and no choice sends logs', () => {
  function watched(line: string): string {
    const values = withWatched(agentWith(line));
    assert.not.ok(values.switch('journal') || values.optional('logs'));
    return `${values.text('services')} ${values.switch('connections')}`;
  }
  assert.is(watched(''), 'auto true');
  assert.is(watched('--watch basic'), 'find false');
  assert.is(watched('--watch all'), 'auto true');
  assert.is(watched('--watch all --services find'), 'find true');
  assert.is(watched('--connections off --watch all'), 'auto false');
  assert.is(watched('--watch basic --connections --services auto'), 'auto true');
  assert.throws(() => watched('--watch most'), /--watch must be all or basic, not "most"/);
});

test('an installation stores the choice and its exceptions, and says what all would add', async () => {
  const { settings } = await openService('agent');
  const stored = (line: string) => Object.fromEntries(settings(agentWith(line)));
  assert.equal(stored('--watch all --services find'), { brokers: 'b:1', watch: 'all', services: 'find' });
  assert.equal(stored('--watch basic'), { brokers: 'b:1', watch: 'basic' });
  assert.match(
    choicesComment(agentWith('--watch basic --services auto')),
    'To add connections, served certificates and failures in logs: sudo vedette install agent --watch all',
  );
  assert.not.match(choicesComment(agentWith('--watch all --connections=off')), /To add|connections/);
});

test('--domain beside a web server prints the lines for nginx, and the flag that fits them', async () => {
  const error = await withNginxLines(new Error('port 80 (0.0.0.0:80) is in use'), 'mon.example.com', undefined);
  assert.match(String(error), /server_name mon.example.com;.*proxy_pass http:\/\/(\S+); .*--acme-listen \1$/s);
});

test('only an agent that runs checks or scripts may ping', () => {
  const unitOf = (...flags: [string, string][]) =>
    textOf(planInstall('agent', new Map(flags), archive), '/etc/systemd/system/vedette-agent.service');
  assert.match(unitOf(['run-checks', 'true']), '\nAmbientCapabilities=CAP_NET_RAW\n');
  assert.match(unitOf(['scripts', '/etc/s.yaml']), /ReadWritePaths=-\/tmp .*\nAmbientCapabilities=CAP_NET_RAW\n/s);
  assert.not.match(unitOf(), /CAP_NET_RAW|\/tmp/);
});

test('a dashboard on IPv6 gets the challenge of its authority there, too', () => {
  const plan = planInstall('dashboard', new Map(Object.entries({ domain: 'a.test', listen: '[::]:443' })), archive);
  assert.match(textOf(plan, '/etc/vedette/dashboard.yaml'), /acme-listen: .?\[::\]:80/);
});

test('a server can change its address while it is alone', () => {
  const { peers, shards } = server({ address: '10.0.0.9' }, { identity: identityWith({ mon: '10.0.0.1:7411' }) }).flags
    .broker;
  assert.equal([peers, shards], ['mon=10.0.0.9:7411', '4']);
  const identity = identityWith({ mon: '10.0.0.1:7411', b2: '10.0.0.2:7411' });
  assert.throws(() => server({ address: '10.0.0.9' }, { identity }), /the cluster knows mon at 10.0.0.1:7411/);
});

test('a server is refused if it would cut off what is on the host', () => {
  const agent = flagsOf({ brokers: '10.0.0.7:7411' });
  assert.throws(() => server({}, { installed: { agent } }), /use --join 10.0.0.7:7411/);
  assert.throws(() => server({}, { installed: { broker: flagsOf({ id: 'b1' }) } }), /has no certificates/);
  const identity = identityWith({ mon: '10.0.0.1:7411' });
  assert.throws(() => server({ join: '10.0.0.7:7411' }, { identity }), /a cluster with only this server/);
  assert.throws(() => server({ shards: '8' }, { identity }), /the cluster has 4/);
});

test('a token whose answer was lost is revoked, and another one is made', async () => {
  let tokens = [{ id: 'old', role: 'admin', name: 'first login' }];
  let made = 0;
  const ask = async (key: string, call?: { params: { id: string } }) => {
    if (key.startsWith('DELETE')) tokens = tokens.filter(({ id }) => id !== call?.params.id);
    if (key.startsWith('POST')) tokens.push({ id: `new-${++made}`, role: 'admin', name: 'first login' });
    if (key.startsWith('POST') && made === 1) throw new Error('no answer');
    return { tokens, token: `secret-${made}` };
  };
  assert.is(await createToken(ask as unknown as AskBrokers, 'admin', 'first login'), 'secret-2');
  assert.equal(
    tokens.map(({ id }) => id),
    ['old', 'new-2'],
  );
});

test.run();
