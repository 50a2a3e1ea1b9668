// The entry point of the command line: finds the command, parses its flags, and prints errors.
//
// Exit codes: 0 success, 1 failure, 2 wrong usage, 3 an expectation of a scenario was not met
import { type Command, parseFlags } from './common/flags.ts';
import { setLogFormat } from './common/process/log.ts';
import { fail, finish, prepareProcess, programVersion } from './common/process/process.ts';
import { findCommand } from './find-command.ts';
import { helpOf, section } from './help.ts';
import { COMMAND_GROUPS, SUMMARIES } from './summaries.ts';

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
  return [...parts, examples, 'Run vedette COMMAND --help for the flags of a command.\n'].join('\n\n');
}

/** If a broker is installed on this host, commands ask that one, unless the user names another. */
async function withDefaults(command: Command, args: readonly string[]): Promise<Command> {
  const isNamed = args.some((arg) => /^--(?:brokers|config)(?:=|$)/.test(arg)) || 'VEDETTE_BROKERS' in process.env;
  if (isNamed || command.flags['brokers']?.default === undefined) return command;
  return (await import('./install/installed.ts')).withInstalledBroker(command);
}

const isHelp = (word: string): boolean => ['help', '--help', '-help', '-h', '-?'].includes(word);

async function run(all: readonly string[]): Promise<number> {
  const [first, ...rest] = all;
  if (first === undefined) {
    process.stderr.write(overview());
    return 2;
  }
  if (isHelp(first)) {
    if (rest.some((word) => !isHelp(word) && !word.startsWith('-'))) return run([...rest, '--help']);
    process.stdout.write(overview());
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
run(process.argv.slice(2)).then(finish, fail);
