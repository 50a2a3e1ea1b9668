// Finds the drawn arrows that a change of state took.
import type { Chart, ChartBox } from './source.ts';

const CHOICES_MAX = 4;

type Arrow = Chart['arrows'][number];

const boxesIn = (box: ChartBox): ChartBox[] => [box, ...box.children.flatMap(boxesIn)];

/** `leader.serving` → `['', 'leader', 'leader.serving']` */
export function withOuter(path: string): string[] {
  const names = path.split('.');
  return ['', ...names.map((_, at) => names.slice(0, at + 1).join('.'))];
}

/**
 * `from` and `to` are the active states before and after the change, as paths separated by commas.
 * @param event decides between arrows that lead to the same state.
 * @returns the shortest path of arrows that fits, or none. It has several arrows if it leads through a choice: a state that is left at once.
 */
export function arrowsTaken({ root, arrows }: Chart, from: string, to: string, event = ''): readonly Arrow[] {
  const [before, after] = [from.split(','), to.split(',')];
  const boxes = boxesIn(root);
  // A start, or the end of a time without answers, is no transition.
  if (!before.every((path) => path !== '' && boxes.some(({ id }) => id === path))) return [];
  const left = new Set(before.filter((path) => !after.includes(path)).flatMap(withOuter));
  const entered = new Set(after.filter((path) => !before.includes(path)).flatMap(withOuter));
  const isTarget = ({ to: target }: Arrow) => entered.has(target) && !left.has(target);
  const choices = new Set(boxes.flatMap(({ id, kind }) => (kind === 'choice' ? id : [])));
  /** A pseudo-state such as `leader:any serving` stands for the states inside `leader`; its arrow leads to `serving`. */
  const startsHere = ({ from: id }: Arrow) => (id.includes(':any ') ? left.has(id.split(':')[0] ?? '') : left.has(id));
  const fit = ({ reasons }: Arrow) => Number(reasons.some((reason) => reason.event === event));
  let ways = arrows
    .filter((arrow) => arrow.from !== '' && startsHere(arrow))
    .sort((a, b) => fit(b) - fit(a))
    .map((arrow) => [arrow]);
  for (let passed = 0; passed <= CHOICES_MAX; passed++) {
    const found = ways.find((way) => isTarget(way.at(-1) as Arrow));
    if (found !== undefined) return found;
    ways = ways.flatMap((way) => {
      const reached = way.at(-1)?.to ?? '';
      return choices.has(reached)
        ? arrows.filter((arrow) => arrow.from === reached).map((arrow) => [...way, arrow])
        : [];
    });
  }
  return [];
}
