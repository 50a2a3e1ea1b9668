// Turns a page of the manual into HTML. Its links are written for the repository, and become addresses of the dashboard here.
import MarkdownIt, { type Token } from 'markdown-it';

/** Both maps have paths in the repository as keys, such as `docs/checks.md`. */
export interface Files {
  readonly texts: ReadonlyMap<string, string>;
  /** The URL of each picture. */
  readonly pictures: ReadonlyMap<string, string>;
}

/** A heading and the text up to the next one. */
export interface Section {
  readonly level: number;
  readonly heading: string;
  readonly anchor: string;
  text: string;
}

const markdown = new MarkdownIt({ html: false });
const { rules } = markdown.renderer;
// Wide tables and code scroll, which a keyboard can do only if they take the focus.
rules['table_open'] = () => '<table tabindex="0">';
rules['fence'] = (tokens, at) =>
  `<pre tabindex="0"><code>${markdown.utils.escapeHtml(tokens[at]?.content ?? '')}</code></pre>`;
rules['code_block'] = rules['fence'];

/** `docs/failures/README.md` is `/manual/failures`. */
export const addressOf = (file: string): string =>
  `/manual/${file.replace(/^docs\//, '').replace(/(README)?\.md$/, '')}`.replace(/\/$/, '');

/** The file of a page, from the part of its address after `/manual/`. */
export function fileOf(files: Files, name: string): string | undefined {
  const address = addressOf(name);
  return [...files.texts.keys()].find((file) => addressOf(file) === address);
}

const textOf = (token: Token | undefined): string =>
  token?.children?.map(({ type, content }) => (type === 'softbreak' ? ' ' : content)).join('') ?? token?.content ?? '';

/** Makes the anchor that GitHub makes, so that the same links work in both places. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

function parse(text: string): { readonly tokens: Token[]; readonly sections: readonly Section[] } {
  const tokens = markdown.parse(text.replace(/^<!--.*-->$/gm, ''), {});
  const sections: Section[] = [];
  for (const [at, token] of tokens.entries()) {
    const last = sections.at(-1);
    if (token.type === 'heading_open') {
      const heading = textOf(tokens[at + 1]);
      const anchor = anchorOf(heading);
      const repeats = sections.filter((section) => anchorOf(section.heading) === anchor).length;
      const unique = repeats === 0 ? anchor : `${anchor}-${repeats}`;
      token.attrSet('id', unique);
      sections.push({ level: Number(token.tag.slice(1)), heading, anchor: unique, text: '' });
    } else if (token.type === 'th_open' && textOf(tokens[at + 1]) === '') {
      // An empty cell is no heading for a screen reader.
      for (const cell of [token, tokens[at + 2]]) if (cell !== undefined) cell.tag = 'td';
    } else if (last !== undefined && token.content !== '' && tokens[at - 1]?.type !== 'heading_open') {
      last.text += `${textOf(token)} `;
    }
  }
  return { tokens, sections };
}

export const sectionsOf = (text: string): readonly Section[] => parse(text).sections;

/** @param link adds the base path to an address of the dashboard. */
export function htmlOf(files: Files, file: string, link: (address: string) => string): string {
  const { tokens } = parse(files.texts.get(file) ?? '');
  const resolve = (to: string): URL => new URL(to, `file:///${file}`);
  const inline = tokens.flatMap(({ children }) => children ?? []);
  for (const [at, token] of inline.entries()) {
    if (token.type === 'image')
      token.attrSet('src', files.pictures.get(resolve(token.attrGet('src') ?? '').pathname.slice(1)) ?? '');
    const href = token.type === 'link_open' ? (token.attrGet('href') ?? '') : '#';
    if (href.startsWith('#') || /^[a-z]+:/.test(href)) continue;
    const { pathname, hash } = resolve(href);
    const target = fileOf(files, pathname.slice(1));
    if (target !== undefined) {
      token.attrSet('href', link(addressOf(target) + hash));
      continue;
    }
    // The dashboard does not serve the source code.
    token.attrs = [['title', `${pathname.slice(1)} in the source code`]];
    for (const end of [token, inline.slice(at).find(({ type }) => type === 'link_close')])
      if (end !== undefined) end.tag = 'span';
  }
  return markdown.renderer.render(tokens, markdown.options, {});
}
