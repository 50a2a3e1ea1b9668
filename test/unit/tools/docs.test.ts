// level: full
// watchdog: 120s
// systems: linux
// The documentation names only files, headings, commands and flags that exist. Its guides are short, and its reference is up to date.
import { strict as assert } from 'node:assert';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'uvu';
import { referencePages } from '../../../scripts/reference/pages.ts';
import { COMMAND_NAMES, loadDeclarations } from '../../../src/cli/commands.ts';
import { flagsOf } from '../../../src/cli/common/flags.ts';
import { COMMON_FLAGS, helpOf } from '../../../src/cli/help.ts';
import { COMMAND_GROUPS, CONTRIBUTOR_COMMANDS } from '../../../src/cli/summaries.ts';
import { mistakesInExamples } from '../../support/doc-examples.ts';

const FOLDERS = [
  'bench',
  'bin',
  'deploy',
  'docs',
  'examples',
  'native',
  'proto',
  'scenarios',
  'scripts',
  'src',
  'test',
  'web',
];
const files = FOLDERS.flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)),
);
const ROOT_PAGES = ['README.md', 'README.zh.md', 'CHANGELOG.md', 'CONTRIBUTING.md'];
const pages = [...ROOT_PAGES, ...files.filter((path) => /^docs.*\.md$/.test(path))];
/** Placeholder names, which need not exist. */
const EXAMPLES = ['thing.ts', 'create-thing.ts', 'NAME.ts', 'top.mjs', 'shop.mjs', 'vedette.v1.proto'];

/** The anchors of a page's headings, as GitHub makes them. */
const anchorsOf = (page: string): string[] =>
  [...readFileSync(page, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

const linksIn = (page: string, text: string): string[] =>
  [...text.matchAll(/\]\(([^)#:]+)(?:#[^)]*)?\)/g)].map(([, path = '']) => join(dirname(page), path));

for (const page of pages) {
  test(page, async () => {
    const text = readFileSync(page, 'utf8');
    const paths = [...text.matchAll(/`([\w./-]+\.(?:tsx?|mjs|cc|proto))`/g)].map(([, path = '']) => path);
    const isThere = (path: string) => files.some((file) => file === path || file.endsWith(`/${path}`));
    const missing = [
      ...linksIn(page, text).filter((path) => !existsSync(path)),
      ...paths.filter((path) => !isThere(path) && !EXAMPLES.includes(basename(path))),
    ];
    const anchors = [...text.matchAll(/\]\(([^)#:]*)#([^)]+)\)/g)]
      .map(([, path = '', anchor = '']) => [path === '' ? page : join(dirname(page), path), anchor] as const)
      .filter(([path, anchor]) => path.endsWith('.md') && !anchorsOf(path).includes(anchor))
      .map(([path, anchor]) => `${path}#${anchor}`);
    assert.deepEqual([...missing, ...anchors, ...(await mistakesInExamples(text))], []);
  });
}

test('a wrong command or flag in an example is found', async () => {
  const page = [
    'vedette works in prose. Run `vedette host`, `vedette cluster\nstate` or `npm run pack`, with `--hosst` or `--json`.',
    '```sh',
    'tar xzf a.tar.gz && sudo vedette/bin/vedette install agent --interval 5s \\',
    '  --shards 4 # --comment',
    'vedette alerts silence db-1 --why "a --text" | head --lines 1',
    '```',
    '',
    '    npm start -- --host=3',
  ];
  assert.deepEqual((await mistakesInExamples(page.join('\n'))).toSorted(), [
    '--hosst',
    'npm run pack',
    'vedette cluster state',
    'vedette host',
    'vedette install agent --shards',
    'vedette up --host',
  ]);
});

/** The blocks of code in a page, without their comments. */
const codeOf = (page: string): string[] =>
  (readFileSync(page, 'utf8').match(/^```[^]*?^```/gm) ?? []).map((block) => block.replace(/ +# .*/g, ''));

for (const page of ['README.md', 'docs/design.md']) {
  test(`the commands of ${page} name files that exist`, () => {
    const paths = codeOf(page).flatMap((block) => block.match(/\b(?:scenarios|examples)\/\S+/g) ?? []);
    const missing = paths.filter((path) => !files.includes(path));
    assert.ok(paths.length > 0);
    assert.deepEqual(missing, []);
  });

  test(`${page} has the same commands and paths in Chinese`, () => {
    const twin = page.replace('.md', '.zh.md');
    const spansOf = (path: string) => new Set(readFileSync(path, 'utf8').match(/`[^`\n]+`/g));
    assert.deepEqual(codeOf(twin), codeOf(page));
    assert.deepEqual(spansOf(twin), spansOf(page));
  });
}

test('the helps list each command once, except for the internal ones', () => {
  const listed = [...Object.values(COMMAND_GROUPS).flat(), ...CONTRIBUTOR_COMMANDS];
  assert.deepEqual([...listed, 'count-logs', 'engine-relay', 'read-disks'].toSorted(), COMMAND_NAMES.toSorted());
});

test('the help of a command has valid examples, and each flag once, the common ones first', async () => {
  for (const command of await loadDeclarations()) {
    const help = helpOf(command, true);
    const flags = [...(help.match(/(?<=^ {2}--)[\w-]+/gm) ?? [])];
    const common = COMMON_FLAGS[command.name]?.split(' ') ?? [];
    assert.deepEqual(flags.slice(0, common.length), common);
    assert.deepEqual(flags.toSorted(), Object.keys(flagsOf(command)).toSorted());
    const examples = /^Examples:[^]*?\n\n/m.exec(help)?.[0] ?? '';
    assert.deepEqual(await mistakesInExamples(['```', examples, '```'].join('\n')), []);
  }
});

test('the help of an installation says that it watches services by default', async () => {
  const commands = (await loadDeclarations()).filter(({ name }) => /^install (agent|server)$/.test(name));
  const defaults = commands.map((command) => /^ {2}--services .*\(default (\w+)/m.exec(helpOf(command))?.[1]);
  assert.deepEqual(defaults, ['auto', 'auto']);
});

const INDEX = 'docs/README.md';
const index = readFileSync(INDEX, 'utf8');

test('the index leads to every page of the manual', () => {
  const listed = [INDEX, ...linksIn(INDEX, index)];
  const unlisted = pages.filter((page) => /^docs\/(reference\/)?[^/]+$/.test(page) && !listed.includes(page));
  assert.deepEqual(unlisted, []);
});

/** The last one has the releases of other programs. */
const ABOUT_RELEASES = ['CHANGELOG.md', 'docs/compatibility.md', 'docs/reference/service-rules.md'];

test('the manual leaves older releases to the changelog and compatibility.md', () => {
  const releases = readdirSync('test/compatibility').filter((name) => /^\d/.test(name));
  assert.ok(releases.includes('0.1.0'));
  const image = `vedette:${JSON.parse(readFileSync('package.json', 'utf8')).version}`;
  const numbersIn = (page: string) =>
    readFileSync(page, 'utf8')
      .replaceAll(image, '')
      .match(/\d+(\.\d+)+/g) ?? [];
  const mentions = pages
    .filter((page) => !ABOUT_RELEASES.includes(page))
    .flatMap((page) =>
      numbersIn(page)
        .filter((number) => releases.includes(number))
        .map((release) => `${page}: ${release}`),
    );
  assert.deepEqual(mentions, []);
});

test('the pages that the program names exist', () => {
  const missing = files
    .filter((path) => /^(src|web\/src|proto|deploy)\/.*\.(tsx?|proto|yaml|txt)$/.test(path))
    .flatMap((path) => readFileSync(path, 'utf8').match(/(?<!\/)docs\/[\w/-]+\.md/g) ?? [])
    .filter((page) => !pages.includes(page));
  assert.deepEqual(missing, []);
});

test('the reference has the flags, metrics and limits of the program', async () => {
  const pages = Object.entries(await referencePages());
  const outdated = pages.filter(([path, text]) => readFileSync(path, 'utf8') !== text).map(([path]) => path);
  assert.ok(outdated.length === 0, `${outdated.join(', ')}: not up to date; run: npm run reference`);
});

test.run();
