// The parts of a generated page.

export const code = (text: string): string => (text === '' ? '' : `\`${text}\``);

/** Outside of code, `<` and `*` would be markup. */
export const prose = (text: string): string =>
  text.replace(/`[^`]*`|[<*]/g, (part) => (part.length > 1 ? part : `\\${part}`));

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

export function page(title: string, source: string, parts: readonly string[]): string {
  const note = `<!-- "npm run reference" writes this page from ${source}. Do not edit it. -->`;
  return `${[`# ${title}`, note, ...parts.filter((part) => part !== '')].join('\n\n')}\n`;
}
