// Prints the man pages of the Debian package as JSON, by their names. They are made from the declarations of the commands.

// These modules exist only after the set-up. Their sources would take several times as long to load.
const built = (path) => import(new URL(`../dist/src/cli/${path}`, import.meta.url).href);
const { loadDeclarations } = await built('commands.js');
const { contributorsPart, isForContributors, usersPart } = await built('common/audience.js');
const { flagsOf, usageOf } = await built('common/flags.js');
const { programVersion } = await built('common/process/process.js');

/** A line that begins with a dot or a quote would be a request, and a plain hyphen cannot be pasted into a shell. */
const escaped = (text) =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll("'", '\\(aq')
    .replaceAll('…', '...')
    .replace(/^\./gm, '\\&.');

const nameOf = ({ name }) => `vedette-${name.replaceAll(' ', '-')}`;
const entry = (term, text) => `.TP\n.B ${escaped(term)}\n${escaped(text)}`;

function page(name, summary, sections) {
  const head = `.TH ${name.toUpperCase()} 1 "" "vedette ${programVersion()}"\n.ad l\n.nh`;
  const all = Object.entries({ NAME: `${name} \\- ${escaped(summary)}`, ...sections });
  const texts = all.flatMap(([title, text]) => (text === '' ? [] : `.SH ${title}\n${text}`));
  return [name, `${[head, ...texts].join('\n')}\n`];
}

function option([name, flag]) {
  const preset = flag.defaultText?.replaceAll('`', '') ?? flag.default;
  const note = flag.required === true ? ' (required)' : preset === undefined ? '' : ` (default ${preset})`;
  return entry(`--${name} ${flag.value ?? ''}`.trim(), flag.help + note);
}

function commandPage(declared) {
  const command = usersPart(declared);
  const rest = contributorsPart(declared);
  return page(nameOf(command), command.summary, {
    SYNOPSIS: escaped(usageOf(command)),
    DESCRIPTION: escaped(command.details ?? ''),
    OPTIONS: Object.entries(flagsOf(command)).map(option).join('\n'),
    'FOR CONTRIBUTORS':
      rest === null ? '' : [escaped(usageOf(rest)), ...Object.entries(rest.flags).map(option)].join('\n'),
    'SEE ALSO': '.BR vedette (1)',
  });
}

const listOf = (some) => some.map((command) => entry(`${nameOf(command)}(1)`, command.summary)).join('\n');

const commands = await loadDeclarations();
const overview = page('vedette', 'monitoring for fleets of hosts', {
  SYNOPSIS: 'vedette COMMAND [flags]',
  COMMANDS: listOf(commands.filter((command) => !isForContributors(command))),
  'FOR CONTRIBUTORS': listOf(commands.filter(isForContributors)),
  ENVIRONMENT: escaped('Every flag can also be set as a variable: --host-id is VEDETTE_HOST_ID.'),
  FILES: entry('/usr/lib/vedette/docs', 'The manual.'),
});
process.stdout.write(JSON.stringify(Object.fromEntries([overview, ...commands.map(commandPage)])));
