// The entry point of the command line: finds the command, parses its flags, and prints errors.
//
// Exit codes: 0 success, 1 failure, 2 wrong usage, 3 an expectation of a scenario was not met
import { type Command, parseFlags } from './common/flags.ts';
import { setLogFormat, warn } from './common/process/log.ts';
import { fail, finish, prepareProcess, programVersion } from './common/process/process.ts';
import { findCommand } from './find-command.ts';
import { helpOf, section } from './help.ts';
import { COMMAND_GROUPS, CONTRIBUTOR_COMMANDS, SUMMARIES } from './summaries.ts';

function overview(): string {
  const parts = [
    'vedette monitors hosts. Agents report to a cluster of brokers, and a dashboard shows them live.',
    'Usage: vedette COMMAND [flags]',
  ];
  for (const [task, names] of Object.entries(COMMAND_GROUPS)) {
    const rows = names.map((name) => `${name.padEnd(12)} ${SUMMARIES[name]}`);
    parts.push(section(task, rows));
  }
  const examples = section('Examples', [
    'vedette up                               # try it on this machine',
    'sudo vedette install server --journal    # set up a server',
    'vedette checks add https://example.com   # watch a site',
    'vedette alerts list                      # see what is wrong',
  ]);
  const further = [
    'Run vedette COMMAND --help for the flags of a command.',
    'Run vedette help contributors for the tools with which vedette itself is tested.\n',
  ];
  return [...parts, examples, further.join('\n')].join('\n\n');
}

function contributorsHelp(): string {
  const tools = [
    ...CONTRIBUTOR_COMMANDS.map((name) => `${name.padEnd(25)} ${SUMMARIES[name]}`),
    'scenario fuzz             run simulated clusters with random failures, and shrink the runs that fail',
    'scenario run --bug NAME   add a known bug, which the run should find; also for scenario fuzz',
  ];
  const further = 'Run vedette COMMAND --help-all for all flags of a command.\n';
  return [section('Tools for work on vedette itself', tools), further].join('\n\n');
}

/** If a broker is installed on this host, commands ask that one, unless the user names another. */
async function withDefaults(command: Command, args: readonly string[]): Promise<Command> {
  const isNamed = args.some((arg) => /^--(?:brokers|config)(?:=|$)/.test(arg)) || 'VEDETTE_BROKERS' in process.env;
  if (isNamed || command.flags['brokers']?.default === undefined) return command;
  return (await import('./install/installed.ts')).withInstalledBroker(command);
}

const isHelp = (word: string): boolean => ['help', '--help', '-help', '-h', '-?'].includes(word);

async function run(written: readonly string[], showsAll = written.includes('--help-all')): Promise<number> {
  const all = written.map((word) => (word === '--help-all' ? '--help' : word));
  const [first, ...rest] = all;
  if (first === undefined) {
    process.stderr.write(overview());
    return 2;
  }
  if (isHelp(first)) {
    const topic = rest.find((word) => !isHelp(word) && !word.startsWith('-'));
    if (topic === 'contributors') process.stdout.write(contributorsHelp());
    else if (topic !== undefined) return run([...rest, '--help'], showsAll);
    else process.stdout.write(showsAll ? `${overview()}\n${contributorsHelp()}` : overview());
    return 0;
  }
  if (['version', '--version', '-version', '-v', '-V'].includes(first)) {
    process.stdout.write(`vedette ${programVersion()}\n`);
    return 0;
  }
  const { command: declared, args } = await findCommand(all);
  const command = await withDefaults(declared, args);
  const values = parseFlags(command, args, process.env);
  if (values.switch('help')) {
    const asksAsContributor = command.forContributors?.words.includes(values.words[0] ?? '') === true;
    process.stdout.write(helpOf(command, showsAll || asksAsContributor));
    return 0;
  }
  if ('log-format' in command.flags) setLogFormat(values.text('log-format'));
  for (const name of command.removedFlags ?? [])
    if (values.isSet(name)) warn(`--${name} no longer exists, and has no effect. Remove it from the settings`);
  try {
    return await command.run(values);
  } catch (error) {
    throw values.explain(error);
  }
}

prepareProcess();
run(process.argv.slice(2)).then(finish, fail);
