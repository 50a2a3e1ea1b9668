// Compares the commands in a page of Markdown with the program's declarations.
import { readFileSync } from 'node:fs';
import { loadCommand, loadDeclarations } from '../../src/cli/commands.ts';
import { usagesOf } from '../../src/cli/common/usages.ts';

const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };

const CODE = /^ *```.*\n([^]*?)^ *```|\n\n((?: {4}.*\n?)+)|`([^`]+)`/gm;
/** Elsewhere in a line, `vedette` is an argument of another program, or output. */
const CALL = /(?:^\s*|\$[ (]|sudo |npx |bin\/|=\S+ |exec \S+ | -- )vedette ([a-z].*)/;

/** The commands in blocks and spans of code, without quoted texts and comments. */
const commandsIn = (page: string): string[] =>
  [...page.matchAll(CODE)]
    .map(([, fenced, indented, span = '']) => fenced ?? indented ?? span.replace(/\s+/g, ' '))
    .flatMap((code) =>
      code
        .replaceAll('\\\n', ' ')
        .replace(/'.*?'|".*?"| # .*/g, ' TEXT')
        .split(/\n|&&|\\?\||;/),
    );

async function mistakesInCall(call: string): Promise<string[]> {
  const [name = '', ...args] = call.split(/[\s)]+/);
  if (['help', 'version'].includes(name)) return [];
  const parent = await loadCommand(name);
  if (parent === undefined) return [`vedette ${name}`];
  const [first = ''] = args;
  // A usage without a subcommand, but with arguments, takes any word.
  const fits = usagesOf(parent).some(({ subcommand: [word], rest }) =>
    word === undefined ? rest !== '' : word === first,
  );
  if (/^[a-z]/.test(first) && !fits) return [`vedette ${name} ${first}`];
  const command = (await loadCommand(name, first)) ?? parent;
  const known = ['help', 'help-all', 'config', ...Object.keys(command.flags)];
  return args
    .flatMap((arg) => /^--([a-z][\w-]*)/.exec(arg)?.[1] ?? [])
    .filter((flag) => !known.includes(flag))
    .map((flag) => `vedette ${command.name} --${flag}`);
}

/** Those of our scripts, Node.js, Docker, etcd, curl and Helm. */
const OTHER_FLAGS =
  'inputs resume node allow-old-node no-opt max-semi-space-size pid force-new-cluster cacert force force-replace network enable-feature';
const ownFlags = (await loadDeclarations()).flatMap(({ flags, removedFlags = [] }) => [
  ...Object.keys(flags),
  ...removedFlags,
]);
const allFlags = new Set(['help', 'help-all', 'config', ...ownFlags, ...OTHER_FLAGS.split(' ')]);

/** A span that begins with a flag does not name its command. Flags with a dot are those of Prometheus and its exporters. */
const unknownFlagsIn = (page: string): string[] =>
  [...page.matchAll(/`--([a-z][\w-]*)[` =]/g)].flatMap(([, flag = '']) => (allFlags.has(flag) ? [] : [`--${flag}`]));

/** @returns the scripts of npm, and the commands, subcommands and flags of vedette, that do not exist. */
export async function mistakesInExamples(page: string): Promise<string[]> {
  const mistakes = unknownFlagsIn(page);
  for (const line of commandsIn(page)) {
    const script = /npm run ([a-z][\w:-]*)/.exec(line)?.[1];
    if (script !== undefined && !Object.hasOwn(scripts, script)) mistakes.push(`npm run ${script}`);
    const call = CALL.exec(line.replace('npm start --', 'vedette up'))?.[1];
    if (call !== undefined) mistakes.push(...(await mistakesInCall(call)));
  }
  return mistakes;
}
