// The files of the manual. They are built into the pages, so the manual needs no internet, and always describes this version.
import changelog from '../../../../CHANGELOG.md?raw';
import type { Files } from './render.ts';

const byPath = (files: Record<string, string>): [string, string][] =>
  Object.entries(files).map(([path, content]) => [path.replaceAll('../', ''), content]);

const texts = import.meta.glob<string>('../../../../docs/**/*.md', { query: '?raw', import: 'default', eager: true });
const pictures = import.meta.glob<string>('../../../../docs/**/*.{svg,webp}', {
  query: '?url',
  import: 'default',
  eager: true,
});

export const files: Files = {
  texts: new Map([...byPath(texts), ['CHANGELOG.md', changelog]]),
  pictures: new Map(byPath(pictures)),
};
