// `vedette install server`: installs a broker, a dashboard and an agent on this host, with certificates and tokens. Each of them is an
// ordinary service, which `vedette install ROLE` can change later.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { readIdentity } from '../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import { failedPrecondition, invalidArgument } from '../../core/base/errors.ts';
import { type Command, environmentName, type Flag, type Flags, parseFlags, type Values } from '../common/flags.ts';
import { backupTimerCommand, installBackup } from './backup-timer.ts';
import { carryOut, report } from './carry-out.ts';
import { reportCertificate } from './domain-wait.ts';
import type { Settings } from './installed.ts';
import { earlierFlags, hasKeptFlags } from './kept.ts';
import { CERTIFICATE_DIRECTORY, configFile } from './paths.ts';
import { describePlan, type Plan } from './plan.ts';
import { warnOfRetention } from './retention-warnings.ts';
import { checkRoot, type Role } from './roles.ts';
import { DEFAULT_PORTS, HISTORY_SHARE, PASSED_ON, planServer, SERVER_SHARDS, type ServerFacts } from './server-plan.ts';
import { openService, printFlag, type Service } from './service.ts';
import { lacksToken, needsCertificates, setUpServer } from './set-up-server.ts';
import { dataDirectoryOf } from './unit.ts';
import { choicesComment, watchedText } from './watched.ts';

/** The broker comes first, because it makes the agent's token. */
const ORDER = ['broker', 'dashboard', 'agent'] as const;

type Services = Readonly<Record<Role, Service>>;

const OWN_FLAGS: Flags = {
  address: {
    value: 'HOST',
    help: 'name or IP address at which other hosts, and this one, reach this server (default: that of its default route)',
  },
  listen: {
    value: 'ADDR',
    help: `address for browsers (default 0.0.0.0:${DEFAULT_PORTS.listen}; for a new server with --domain, port 443)`,
  },
  grpc: { value: 'ADDR', help: `the broker's address for agents (default 0.0.0.0:${DEFAULT_PORTS.grpc})` },
  http: { value: 'ADDR', help: `the broker's HTTP address (default 0.0.0.0:${DEFAULT_PORTS.http})` },
  id: { value: 'ID', help: "broker id (default: this host's name)" },
  join: { value: 'ADDR,…', help: 'add this server to the cluster of these brokers; needs --certs' },
  certs: { value: 'DIR', help: 'use the certificates in DIR, made by "vedette certs init" (default: make new ones)' },
};

export async function serverCommand(): Promise<Command> {
  const services: Services = {
    broker: await openService('broker'),
    dashboard: await openService('dashboard'),
    agent: await openService('agent'),
  };
  const passedOn = ORDER.flatMap((role) =>
    Object.entries(services[role].command.flags)
      .filter(([name]) => PASSED_ON[role].some((passed) => passed === name))
      .map(([name, flag]) => [name, withoutDefault(flag)] as const),
  );
  return {
    name: 'install server',
    summary: 'run a broker, a dashboard and an agent as services of this host, with certificates and a login',
    details:
      'Run it again to upgrade, or to change a flag; the others are kept. For more flags, use vedette install broker, dashboard or agent.',
    words: '',
    flags: {
      ...OWN_FLAGS,
      ...Object.fromEntries(passedOn),
      shards: { value: 'N', help: `number of shards of a new cluster, a power of two (default ${SERVER_SHARDS})` },
      'retention-bytes': {
        value: 'SIZE',
        help: `disk space for the history, such as 20G (default for a new cluster: ${HISTORY_SHARE} of the disk)`,
      },
      'host-id': { value: 'ID', help: "this host's name in the dashboard (default: its hostname)" },
      'public-host': { value: 'NAME,…', help: 'further names of the dashboard, for its certificate' },
      print: printFlag,
    },
    removedFlags: ['parquet'],
    run: (values) => installServer(services, values),
  };
}

/** A default would replace the value that the installed service has. */
const withoutDefault = ({ default: preset, ...flag }: Flag): Flag =>
  preset === undefined ? flag : { ...flag, help: `${flag.help} (default ${flag.defaultHelp ?? preset})` };

/** Parses the flags together with the command's configuration file. They are given as variables, which can also turn a switch off. */
export function valuesFrom(command: Command, flags: Settings): Values {
  const variables = Object.entries(flags).map(
    ([name, value]) => [environmentName(name, command.flags[name]), value] as const,
  );
  return parseFlags(command, [], Object.fromEntries(variables));
}

async function installServer(services: Services, given: Values): Promise<number> {
  if (given.words.length > 1)
    throw invalidArgument('words', `vedette install server takes no ${JSON.stringify(given.words[1])}`);
  const onlyPrint = given.switch('print');
  if (!onlyPrint) checkRoot();
  // Kept flags move to the service's own file when it is installed.
  const valuesOf = (role: Role, flags: Settings) =>
    valuesFrom({ ...services[role].command, ...earlierFlags(role) }, flags);
  const facts = factsOf(services, given);
  const plan = planServer(given, facts);
  // Everything is checked first, so that a wrong flag does not leave half a server.
  const makesCertificates = needsCertificates(plan);
  const plans: Plan[] = [];
  for (const role of ORDER) {
    // setUpServer makes the tokens that are missing. A dashboard needs one only with a certificate of another authority.
    const needsToken =
      role === 'agent' ? facts.installed.agent === undefined : role === 'dashboard' && lacksToken(plan, facts);
    const values = valuesOf(role, { ...plan.flags[role], ...(needsToken ? { token: 'not made yet' } : {}) });
    await services[role].check(makesCertificates || role === 'agent' ? withoutCertificates(values) : values);
    plans.push(services[role].plan(values));
    if (!onlyPrint) await services[role].checkAddresses(values);
  }
  await warnOfRetention(valuesOf('broker', plan.flags.broker), !onlyPrint);
  if (onlyPrint) {
    const certificates = makesCertificates ? `# ${plan.certs}: new certificates for ${plan.names.join(', ')}\n\n` : '';
    const texts = plans.map((each, at) => describePlan(at === 0 ? each : { ...each, copyFrom: null }));
    const choices = choicesComment(valuesOf('agent', plan.flags.agent));
    process.stdout.write(`${certificates}${texts.join('\n')}${choices}\n# the dashboard: ${plan.url}\n`);
    return 0;
  }
  // Services must be able to read the certificates.
  process.umask(0o022);
  let stopBroker = (): Promise<unknown> => Promise.resolve();
  async function install(role: Role, flags: Settings): Promise<void> {
    const values = valuesOf(role, flags);
    const planned = services[role].plan(values);
    await carryOut(role, role === 'broker' ? planned : { ...planned, copyFrom: null }, []);
    if (role === 'broker' && !isSystemdRunning()) stopBroker = startForTokens(planned);
    await reportCertificate(values);
  }
  try {
    const text = await setUpServer(plan, facts, { valuesOf, install, report });
    // The text has a token that is shown only once, so it is printed even if the timer fails.
    await restoreBackupTimer().finally(() => process.stdout.write(text));
  } finally {
    await stopBroker();
  }
  // Scripts take the first word with vedette_ for the token, and the step for nginx has such a word.
  report(await watchedText());
  if (!isSystemdRunning()) report('\nNothing runs yet: start the three services with the commands above.');
  return 0;
}

async function restoreBackupTimer(): Promise<void> {
  if (hasKeptFlags('backup')) await installBackup(valuesFrom(backupTimerCommand(), {}));
}

/** Without systemd, the broker runs only while it makes the tokens. @returns a function that stops it. */
function startForTokens({ command: [program = '', ...args] }: Plan): () => Promise<unknown> {
  const broker = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'], env: { PATH: process.env['PATH'] } });
  const ended = once(broker, 'close');
  return () => {
    broker.kill();
    return ended;
  };
}

/** For the check of flags, when the certificates or the token do not exist yet. */
const withoutCertificates = (values: Values): Values => ({
  ...values,
  optional: (name) => (name === 'certs' ? undefined : values.optional(name)),
  switch: (name) => name === 'insecure' || values.switch(name),
});

function factsOf(services: Services, given: Values): ServerFacts {
  const valuesBy = (roles: readonly Role[], flags: Settings): ServerFacts['installed'] =>
    Object.fromEntries(roles.map((role) => [role, valuesFrom(services[role].command, flags)]));
  const installed = valuesBy(
    ORDER.filter((role) => existsSync(configFile(role))),
    {},
  );
  // Kept flags name no brokers, which dashboards and agents require.
  const kept = valuesBy(ORDER.filter(hasKeptFlags), { brokers: 'none:1' });
  const before = (installed.broker ?? kept.broker)?.optional('data');
  const data = given.optional('data') ?? before ?? dataDirectoryOf('broker');
  const disk = createNodeDisk();
  const identity = readIdentity(disk, data);
  if (identity === null && before !== undefined && readIdentity(disk, before) !== null)
    throw failedPrecondition(
      'data',
      `the broker's data is in ${before}, not in ${data}. Stop the broker and move that directory, or leave out --data`,
    );
  return {
    hostname: hostname() || 'localhost',
    address: ownAddress(),
    certificateDirectory: CERTIFICATE_DIRECTORY,
    installed,
    kept,
    data,
    identity,
  };
}

/** The IPv4 address of the interface with the default route. Otherwise any address that other hosts may reach, or else loopback. */
function ownAddress(): string {
  const routes = existsSync('/proc/net/route') ? readFileSync('/proc/net/route', 'utf8') : '';
  const routed = /^(\S+)\t0{8}\t/m.exec(routes)?.[1] ?? '';
  const interfaces = networkInterfaces();
  const addresses = [...(interfaces[routed] ?? []), ...Object.values(interfaces).flatMap((each) => each ?? [])].filter(
    ({ internal, scopeid, address }) => !internal && !scopeid && !address.startsWith('169.254.'),
  );
  return (addresses.find(({ family }) => family === 'IPv4') ?? addresses[0])?.address ?? '127.0.0.1';
}
