// level: full
// The manual, as the dashboard shows it.
import { readdirSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fileOf, htmlOf, sectionsOf } from '../../../web/src/pages/manual/render.ts';
import { createSearch } from '../../../web/src/pages/manual/search.ts';

const filesIn = (folder: string, name: RegExp) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => name.test(path))
    .map((path) => `${folder}/${path.replaceAll(sep, '/')}`);
const files = {
  texts: new Map([...filesIn('docs', /\.md$/), 'CHANGELOG.md'].map((path) => [path, readFileSync(path, 'utf8')])),
  pictures: new Map(filesIn('docs', /\.(svg|webp)$/).map((path) => [path, `/assets/${path}`])),
};

/** @param address the part after `/manual/`. */
function isThere(address: string) {
  const [name = '', anchor] = address.split('#');
  const text = files.texts.get(fileOf(files, name) ?? '');
  return text !== undefined && (anchor === undefined || sectionsOf(text).some((section) => section.anchor === anchor));
}

test('each link and picture of the manual works behind a base path', () => {
  for (const file of files.texts.keys()) {
    const html = htmlOf(files, file, (address) => `/v${address}`);
    const links = [...html.matchAll(/<a href="(?!#|https?:)([^"]*)"/g)].map(([, href = '']) => href);
    const broken = links.filter((href) => !href.startsWith('/v/manual') || !isThere(href.slice('/v/manual/'.length)));
    assert.equal(broken, [], file);
    assert.not.match(html, /<img src="(?!\/assets\/)/, file);
  }
});

test('a link to the source code is text, and so is HTML', () => {
  const texts = new Map([['docs/a.md', '# A\n\n<!-- note -->\n\nSee [this](../src/a.ts) for <b>HOST</b>.']]);
  assert.is(
    htmlOf({ ...files, texts }, 'docs/a.md', String),
    '<h1 id="a">A</h1>\n<p>See <span title="src/a.ts in the source code">this</span> for &lt;b&gt;HOST&lt;/b&gt;.</p>\n',
  );
});

test('the pages link only to parts of the manual that exist', () => {
  const named = filesIn('web/src', /\.tsx?$/).flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(/(?:<ManualLink\s+page=|\bmanual: )["']([^"']+)/g)].map(
      ([, to = '']) => to,
    ),
  );
  assert.ok(named.length > 0);
  assert.equal(
    named.filter((address) => !isThere(address)),
    [],
  );
});

test('a search finds the guide before the pages that only mention its subject', () => {
  const search = createSearch(files);
  const firstPage = (words: string) => search(words)[0]?.address.split('#')[0];
  assert.is(firstPage('Restore'), '/manual/restore');
  assert.is(firstPage('status page'), '/manual/status-page');
  assert.is(firstPage('rotation'), '/manual/on-call');
  assert.match(search('--retention')[0]?.excerpt ?? '', '--retention');
  assert.equal(search('restore zebra'), []);
});

test('a question finds the section that answers it, and its small words are not marked', () => {
  const search = createSearch(files);
  for (const question of ['pause a check', 'How do I pause a check?'])
    assert.match(search(question)[0]?.address ?? '', 'checks#pausing');
  assert.equal(search('pause a check')[0]?.words.toSorted(), ['check', 'paus']);
  assert.match(search('how do I make a backup')[0]?.address ?? '', '/manual/backup');
});

test('quotes and a typo do not hide a section', () => {
  const search = createSearch(files);
  for (const words of ['"rotation"', '“rotation”', 'rotaton'])
    assert.match(search(words)[0]?.address ?? '', '/manual/on-call');
});

test.run();
