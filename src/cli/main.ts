// The entry point of the command line: finds the command, parses its flags, and prints errors.
//
// Exit codes: 0 success, 1 failure, 2 wrong usage, 3 an expectation of a scenario was not met
import { didYouMean } from '../core/did-you-mean.ts';
import { type Command, helpOf, parseFlags } from './common/flags.ts';
import { setLogFormat } from './common/log.ts';
import { fail, prepareProcess, programVersion } from './common/process.ts';

/** Loaded on demand, so that a process holds only the code of its command. */
const COMMANDS: Readonly<Record<string, (firstWord?: string) => Promise<Command>>> = {
  up: async () => (await import('./up/up.ts')).upCommand,
  broker: async () => (await import('./broker.ts')).brokerCommand,
  agent: async () => (await import('./agent.ts')).agentCommand,
  fleet: async () => (await import('./fleet.ts')).fleetCommand,
  dashboard: async () => (await import('./dashboard.ts')).dashboardCommand,
  cluster: async () => (await import('./cluster/cluster.ts')).clusterCommand,
  install: async (role) => (await import('./install/install.ts')).installCommand(role),
  uninstall: async () => (await import('./install/uninstall.ts')).uninstallCommand,
  backup: async () => (await import('./backup/backup.ts')).backupCommand,
  restore: async () => (await import('./backup/restore.ts')).restoreCommand,
  doctor: async () => (await import('./doctor/doctor.ts')).doctorCommand,
  hosts: async () => (await import('./hosts.ts')).hostsCommand,
  query: async () => (await import('./query.ts')).queryCommand,
  sql: async () => (await import('./sql.ts')).sqlCommand,
  top: async () => (await import('./top.ts')).topCommand,
  why: async () => (await import('./why.ts')).whyCommand,
  alerts: async () => (await import('./alerts/alerts.ts')).alertsCommand,
  dashboards: async () => (await import('./dashboards/dashboards.ts')).dashboardsCommand,
  annotate: async () => (await import('./dashboards/annotations.ts')).annotateCommand,
  annotations: async () => (await import('./dashboards/annotations.ts')).annotationsCommand,
  certs: async () => (await import('./access/certs.ts')).certsCommand,
  tokens: async () => (await import('./access/tokens.ts')).tokensCommand,
  audit: async () => (await import('./access/audit.ts')).auditCommand,
  machines: async () => (await import('./machines.ts')).machinesCommand,
  inspect: async () => (await import('./inspect.ts')).inspectCommand,
  scenario: async () => (await import('./scenario.ts')).scenarioCommand,
  storage: async () => (await import('./storage.ts')).storageCommand,
  bench: async () => (await import('./bench.ts')).benchCommand,
};

async function overview(): Promise<string> {
  const commands = await Promise.all(Object.values(COMMANDS).map((load) => load()));
  const rows = commands.map(({ name, summary }) => `  ${name.padEnd(12)} ${summary}`);
  return `vedette monitors hosts. Agents report to a cluster of brokers, and a dashboard shows them live.\n\nUsage: vedette COMMAND [flags]\n\n${rows.join('\n')}\n\nRun vedette COMMAND --help for the flags of a command.\n`;
}

/** If a broker is installed on this host, commands ask that one, unless the user names another. */
async function withDefaults(command: Command, args: readonly string[]): Promise<Command> {
  const isNamed = args.some((arg) => /^--(?:brokers|config)(?:=|$)/.test(arg)) || 'VEDETTE_BROKERS' in process.env;
  if (isNamed || command.flags['brokers']?.default === undefined) return command;
  return (await import('./install/installed.ts')).withInstalledBroker(command);
}

async function run(args: readonly string[]): Promise<number> {
  const [name, ...rest] = args;
  if (name === undefined) {
    process.stderr.write(await overview());
    return 2;
  }
  if (['--help', '-h', 'help'].includes(name)) {
    process.stdout.write(await overview());
    return 0;
  }
  if (['--version', '-v'].includes(name)) {
    process.stdout.write(`vedette ${programVersion()}\n`);
    return 0;
  }
  const load = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
  if (load === undefined) {
    const hint = didYouMean(name, Object.keys(COMMANDS), 'vedette --help lists the commands');
    const what = name.startsWith('-') ? 'expected a command, not' : 'unknown command';
    process.stderr.write(`vedette: ${what} ${JSON.stringify(name)}${hint}\n`);
    return 2;
  }
  const command = await withDefaults(await load(rest[0]), rest);
  const values = parseFlags(command, rest, process.env);
  if (values.switch('help')) {
    process.stdout.write(helpOf(command));
    return 0;
  }
  if ('log-format' in command.flags) setLogFormat(values.text('log-format'));
  try {
    return await command.run(values);
  } catch (error) {
    throw values.explain(error);
  }
}

prepareProcess();
run(process.argv.slice(2)).then(
  (code) => process.exit(code),
  (error: unknown) => fail(error),
);
