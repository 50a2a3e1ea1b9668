// The texts of a drawn chart, broken into lines.
import type { Arrow, Reason } from './chart.ts';

export const LABEL_PX = 11;
export const NAME_PX = 13;
export const LINE_PX = 14;

const REASONS_MAX = 3;
/** Most labels are no wider than a state. */
const LABEL_WIDTH = 80;
const NAME_WIDTH = 100;

/** Reasons that share a guard share a line: `append +2 [of this term]`. */
export function arrowLines({ reasons }: Arrow): string[] {
  const lines = new Map<string, Reason[]>();
  for (const reason of reasons) {
    const guard = reason.words.indexOf(' [');
    const key = guard === -1 ? reason.words : reason.words.slice(guard);
    lines.set(key, [...(lines.get(key) ?? []), reason]);
  }
  const texts = [...lines].flatMap(([key, [first, ...others]]) => {
    if (first === undefined || first.words === '') return [];
    return [
      others.length === 0 || !key.startsWith(' [') ? first.words : first.words.replace(' [', ` +${others.length} [`),
    ];
  });
  // A label "1 more" would take as much room as the last reason.
  const kept =
    texts.length <= REASONS_MAX + 1 ? texts : [...texts.slice(0, REASONS_MAX), `${texts.length - REASONS_MAX} more`];
  // A reason may take several lines, so a bullet marks where each begins.
  return kept.flatMap((text) => wrap(text).map((line, at) => (at === 0 && kept.length > 1 ? `• ${line}` : line)));
}

function wrap(text: string): string[] {
  const guard = text.indexOf(' [');
  if (guard !== -1 && textWidth(text, LABEL_PX) > LABEL_WIDTH)
    return [...wrap(text.slice(0, guard)), ...wrap(text.slice(guard + 1))];
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const longer = lines.length === 0 ? word : `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && textWidth(longer, LABEL_PX) <= LABEL_WIDTH) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** A long name is broken before its second word. */
export function nameLines(name: string): string[] {
  if (textWidth(name, NAME_PX, 600) <= NAME_WIDTH) return [name];
  return name.replace(/([a-z\d])(?=[A-Z])/, '$1 ').split(' ');
}

/** The width of the widest line, rounded up so that the text fits. */
export const widest = (lines: readonly string[], size: number, weight: 400 | 600 = 400): number =>
  Math.ceil(Math.max(0, ...lines.map((line) => textWidth(line, size, weight))));

/**
 * Widths of the characters from space to tilde, in thousandths of the font size, to measure a text without a browser. They are those of DejaVu
 * Sans, which is wider than most system fonts, so a label fits in any of them.
 */
// biome-ignore format: otherwise each number is on a line of its own
const REGULAR = [
  318, 401, 460, 838, 636, 950, 780, 275, 390, 390, 500, 838, 318, 361, 318, 337, 636, 636, 636,
  636, 636, 636, 636, 636, 636, 636, 337, 337, 838, 838, 838, 531, 1000, 684, 686, 698, 770, 632,
  575, 775, 752, 295, 295, 656, 557, 863, 748, 787, 603, 787, 695, 635, 611, 732, 684, 989, 685,
  611, 685, 390, 337, 390, 838, 500, 500, 613, 635, 550, 635, 615, 352, 635, 634, 278, 278, 579,
  278, 974, 634, 612, 635, 635, 411, 521, 392, 634, 592, 818, 592, 592, 525, 636, 337, 636, 838,
];
// biome-ignore format: otherwise each number is on a line of its own
const SEMIBOLD = [
  348, 456, 521, 838, 696, 1002, 872, 306, 457, 457, 523, 838, 380, 415, 380, 365, 696, 696, 696,
  696, 696, 696, 696, 696, 696, 696, 400, 400, 838, 838, 838, 580, 1000, 774, 762, 734, 830, 683,
  683, 821, 837, 372, 372, 775, 637, 995, 837, 850, 733, 850, 770, 720, 682, 812, 774, 1103, 771,
  724, 725, 457, 365, 457, 838, 500, 500, 675, 716, 593, 716, 678, 435, 716, 712, 343, 343, 665,
  343, 1042, 712, 687, 716, 716, 493, 595, 478, 712, 652, 924, 645, 652, 582, 712, 365, 712, 838,
];
const OTHER = 700;

function textWidth(text: string, size: number, weight: 400 | 600 = 400): number {
  const widths = weight === 400 ? REGULAR : SEMIBOLD;
  const sum = Array.from(text, (letter) => widths[letter.charCodeAt(0) - 32] ?? OTHER).reduce((a, b) => a + b, 0);
  return (sum * size) / 1000;
}
