// The places of the brokers on the stage, and the paths of their messages.

type Point = readonly [x: number, y: number];

/** A quadratic curve. */
export interface Arc {
  readonly start: Point;
  readonly control: Point;
  readonly end: Point;
}

export const pathOf = ({ start, control, end }: Arc): string => `M${start}Q${control} ${end}`;

/** The point at the fraction `share` of the arc: 0 is the start, and 1 the end. */
export function pointOn({ start, control, end }: Arc, share: number): Point {
  const [before, middle, after] = [(1 - share) ** 2, 2 * share * (1 - share), share ** 2];
  return [
    before * start[0] + middle * control[0] + after * end[0],
    before * start[1] + middle * control[1] + after * end[1],
  ];
}

export function stagePlaces(ids: readonly string[], isNarrow: boolean) {
  const width = isNarrow ? 400 : 930;
  const height = isNarrow ? 206 : 276;
  const ground = height - 16;
  const step = width / ids.length;
  const scale = Math.min(1.34, step / 125);
  const x = (id: string) => step * (ids.indexOf(id) + 0.5);

  /** An arc between two brokers. It is higher if there are others in between. */
  function arc(from: string, to: string): Arc {
    const distance = Math.abs(ids.indexOf(from) - ids.indexOf(to));
    const edge = Math.sign(x(to) - x(from)) * 40 * scale;
    const y = ground - 62 * scale;
    const top = Math.max(distance > 1 ? -2 * height : 0, ground - (distance > 1 ? 1.45 * height : 118 * scale));
    return { start: [x(from) + edge, y], control: [(x(from) + x(to)) / 2, top], end: [x(to) - edge, y] };
  }

  return {
    width,
    height,
    ground,
    scale,
    x,
    arc,
    arcs: ids.flatMap((a, at) => ids.slice(at + 1).map((b) => arc(a, b))),
  };
}
