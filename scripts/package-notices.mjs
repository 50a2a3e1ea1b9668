// Writes THIRD-PARTY.md, which has the licence of everything that an archive bundles.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HEAD = `# Licences of bundled software

vedette's own licence is in LICENSE. That of Node.js, and of the libraries in it, is in node/LICENSE.
The libraries of the program come first here, and then those of the pages.
`;

function* packagesIn(directory) {
  for (const name of existsSync(directory) ? readdirSync(directory) : []) {
    const path = join(directory, name);
    if (name.startsWith('@')) yield* packagesIn(path);
    else if (existsSync(join(path, 'package.json'))) {
      yield path;
      yield* packagesIn(join(path, 'node_modules'));
    }
  }
}

/** Some packages have their licence only at the end of their README. */
function textsIn(path) {
  const names = readdirSync(path, { withFileTypes: true }).flatMap((entry) => (entry.isFile() ? entry.name : []));
  const read = (pattern) =>
    names.filter((name) => pattern.test(name)).map((name) => readFileSync(join(path, name), 'utf8').trim());
  const own = read(/^(?:(?:un)?licen[cs]e|copying|notice)/i);
  if (own.length > 0) return own;
  return read(/^readme/i).flatMap((text) => /^#* ?Licen[cs]e\b([^]{400,})/im.exec(text)?.[1].trim() ?? []);
}

/** @param home the program with its packages, before their documentation is removed. @throws Error if a text cannot be found. */
export function writeNotices(home) {
  const packages = [...packagesIn(join(home, 'node_modules'))].map((path) => ({
    ...JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')),
    texts: textsIn(path),
  }));
  const sections = packages.map(({ name, version, license, texts }) => {
    // This licence names no holder, so its text is the same for all, also for vedette.
    const usual = license === 'Apache-2.0' ? ['This package has no file of its own. The text is that of LICENSE.'] : [];
    // The binary for one platform belongs to the package that asks for it.
    const owner = packages.find(({ optionalDependencies = {} }) => name in optionalDependencies);
    const all = texts.length > 0 ? texts : (owner?.texts ?? usual);
    if (all.length === 0) throw new Error(`${name} has no text of its licence, ${license}`);
    return `## ${name} - ${version} (${license})\n\n${all.join('\n\n')}\n`;
  });
  const ofPages = readFileSync(join(home, 'dist/web/licenses.md'), 'utf8');
  writeFileSync(join(home, 'THIRD-PARTY.md'), [HEAD, ...sections, ofPages].join('\n'));
}
