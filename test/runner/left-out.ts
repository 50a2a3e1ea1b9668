// Tells which tests a run has left out, so that nobody takes its result for that of all tests.

const countOf = (files: number): string => (files === 1 ? '1 file' : `${files} files`);

/** `names` are paths below test/. Returns a line for each folder, with the command that runs all of it. */
export function describeLeftOut(names: readonly string[], args: readonly string[]): string {
  if (names.length === 0) return '';
  const words = args.filter((arg) => !arg.startsWith('--'));
  if (words.length > 0)
    return `Left out ${countOf(names.length)}. To run all: npm test -- --level=all ${words.join(' ')}\n`;
  const folders = names.map((name) => (name.includes('/') ? name.slice(0, name.indexOf('/')) : '.'));
  const lines = [...new Set(folders)].sort().map((folder) => {
    const count = countOf(folders.filter((other) => other === folder).length);
    return `  ${folder.padEnd(14)} ${count.padEnd(9)} npm test -- --level=all test/${folder}/`;
  });
  return [
    '',
    `Left out ${countOf(names.length)}. Some need programs, which they install from Debian if you are root.`,
    ...lines,
    `  ${'everything'.padEnd(24)} .ci/run`,
    '',
    '',
  ].join('\n');
}
