// A chart as a state diagram for Mermaid, with the same boxes and arrows as its picture.
import type { Arrow, Box, Chart } from './chart.ts';

/** The prefix keeps a name such as `default` from being read as a keyword. */
const idOf = (path: string): string => `s_${path.replace(/\W/g, '_')}`;

/** Mermaid ends a label at a colon or a semicolon. */
const escaped = (text: string): string => text.replace(/[#:;"<>]/g, (letter) => `#${letter.charCodeAt(0)};`);

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

export function mermaidOf({ root, arrows }: Chart): string {
  const starts = arrows.filter(({ from }) => from.endsWith(':start'));

  function contentOf({ kind, children }: Box): string[] {
    return children.flatMap((box, at) => [...(kind === 'parallel' && at > 0 ? ['--'] : []), ...linesOf(box)]);
  }

  function linesOf(box: Box): string[] {
    const id = idOf(box.id);
    if (box.kind === 'start')
      return starts.filter(({ from }) => from === box.id).map(({ to }) => `[*] --> ${idOf(to)}`);
    const name = `state "${escaped(box.name)}" as ${id}`;
    if (box.children.length > 0) return [name, `state ${id} {`, ...indented(contentOf(box)), '}'];
    return box.kind === 'final' ? [name, `${id} --> [*]`] : [name];
  }

  // Only a state can have regions.
  const boxes = root.kind === 'parallel' ? linesOf(root) : contentOf(root);
  const changes = arrows.filter((arrow) => !starts.includes(arrow)).map(arrowLine);
  return ['stateDiagram-v2', ...indented([...boxes, ...changes]), ''].join('\n');
}

function arrowLine({ from, to, reasons }: Arrow): string {
  const words = new Set(reasons.map(({ words }) => escaped(words)).filter((text) => text !== ''));
  return `${idOf(from)} --> ${idOf(to)}${words.size === 0 ? '' : `: ${[...words].join('<br>')}`}`;
}
