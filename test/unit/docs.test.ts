// level: full
// watchdog: 120s
// The documentation names only files and headings that exist, and its reference is up to date.
import { strict as assert } from 'node:assert';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'uvu';
import { referencePages } from '../../scripts/reference/pages.ts';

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
const EXAMPLES = ['thing.ts', 'create-thing.ts', 'NAME.ts', 'vedette.v1.proto'];

/** The anchors of a page's headings, as GitHub makes them. */
const anchorsOf = (page: string): string[] =>
  [...readFileSync(page, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

for (const page of pages) {
  test(page, () => {
    const text = readFileSync(page, 'utf8');
    const links = [...text.matchAll(/\]\(([^)#:]+)(?:#[^)]*)?\)/g)].map(([, path = '']) => join(dirname(page), path));
    const paths = [...text.matchAll(/`([\w./-]+\.(?:tsx?|mjs|cc|proto))`/g)].map(([, path = '']) => path);
    const isThere = (path: string) => files.some((file) => file === path || file.endsWith(`/${path}`));
    const roots = [...ROOT_PAGES, ...FOLDERS];
    const missing = [
      ...links.filter((path) => !isThere(path) && !roots.includes(path)),
      ...paths.filter((path) => !isThere(path) && !EXAMPLES.includes(basename(path))),
    ];
    const anchors = [...text.matchAll(/\]\(([^)#:]*)#([^)]+)\)/g)]
      .map(([, path = '', anchor = '']) => [path === '' ? page : join(dirname(page), path), anchor] as const)
      .filter(([path, anchor]) => path.endsWith('.md') && !anchorsOf(path).includes(anchor))
      .map(([path, anchor]) => `${path}#${anchor}`);
    assert.deepEqual([...missing, ...anchors], []);
  });
}

test('the reference has the flags, metrics and limits of the program', async () => {
  const pages = Object.entries(await referencePages());
  const outdated = pages.filter(([path, text]) => readFileSync(path, 'utf8') !== text).map(([path]) => path);
  assert.ok(outdated.length === 0, `${outdated.join(', ')}: not up to date; run: npm run reference`);
});

test.run();
