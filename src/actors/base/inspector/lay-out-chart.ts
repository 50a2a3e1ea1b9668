// Places the boxes and arrows of a chart with the layered algorithm of the library ELK: from left to right, in the order of definition.
//
// ELK breaks cycles in surprising places, so backward arrows are reversed before the layout and restored afterwards. If no arrow connects
// the children of a nested state with states outside it, they are laid out on their own, from top to bottom.
import type { ElkExtendedEdge, ElkNode, LayoutOptions } from 'elkjs/lib/elk-api.js';
import { type Arrow, type Box, boxesIn, type Chart } from './chart.ts';
import { arrowLines, LABEL_PX, LINE_PX, NAME_PX, nameLines, widest } from './chart-labels.ts';
import { cached } from '../../../core/base/cached.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface PlacedBox extends Point {
  readonly box: Box;
  readonly lines: readonly string[];
  readonly width: number;
  readonly height: number;
  /** 0 for the whole statechart. */
  readonly depth: number;
}

export interface PlacedArrow {
  readonly arrow: Arrow;
  readonly points: readonly Point[];
  readonly lines: readonly string[];
  /** The middle of the label's upper edge. */
  readonly label: Point | null;
}

export interface PlacedChart {
  readonly machine: string;
  readonly width: number;
  readonly height: number;
  /** From the outside in. */
  readonly boxes: readonly PlacedBox[];
  readonly arrows: readonly PlacedArrow[];
}

const STATE_HEIGHT = 44;
const STATE_WIDTH_MIN = 78;
const SMALL_HEIGHT = 24;
const START_SIZE = 10;

const SPACING: LayoutOptions = {
  'elk.spacing.nodeNode': '20',
  'elk.spacing.edgeNode': '12',
  'elk.spacing.edgeEdge': '12',
  'elk.spacing.edgeLabel': '2',
  'elk.spacing.labelNode': '4',
  'elk.spacing.portPort': '12',
  'elk.layered.spacing.nodeNodeBetweenLayers': '14',
  'elk.layered.spacing.edgeNodeBetweenLayers': '10',
  'elk.layered.spacing.edgeEdgeBetweenLayers': '9',
  'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
  'elk.portAlignment.default': 'CENTER',
  'elk.edgeRouting': 'ORTHOGONAL',
};
const WHOLE: LayoutOptions = {
  ...SPACING,
  'elk.algorithm': 'layered',
  'elk.direction': 'RIGHT',
  'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
  'elk.json.edgeCoords': 'ROOT',
  'elk.json.shapeCoords': 'ROOT',
  'elk.padding': '[top=1,left=1,bottom=1,right=1]',
};
const SEPARATE: LayoutOptions = {
  'elk.algorithm': 'layered',
  'elk.hierarchyHandling': 'SEPARATE_CHILDREN',
  'elk.direction': 'DOWN',
};
const STRAIGHT: LayoutOptions = {
  'elk.layered.priority.straightness': '10',
  'elk.layered.priority.shortness': '10',
};

export async function layOutChart(chart: Chart): Promise<PlacedChart> {
  // Loaded on first use: it is large.
  const { default: elk } = await import('elkjs/lib/elk.bundled.js');
  const boxes = boxesIn(chart.root);
  const order = new Map(boxes.map(({ id }, at) => [id, at]));
  const leadsBack = ({ from, to }: Arrow): boolean => (order.get(from) ?? 0) > (order.get(to) ?? 0);
  /** The longest path forward. Its arrows are kept straight. */
  const spine = longestPath(chart.arrows.filter((arrow) => !leadsBack(arrow)));
  const edges = chart.arrows.map((arrow, at): ElkExtendedEdge => {
    const { from, to } = arrow;
    const lines = labelOf(arrow);
    const size = { width: widest(lines, LABEL_PX) + 8, height: lines.length * LINE_PX };
    return {
      id: `arrow ${at}`,
      sources: [leadsBack(arrow) ? to : from],
      targets: [leadsBack(arrow) ? from : to],
      ...(lines.length === 0 ? {} : { labels: [{ text: lines.join('\n'), ...size }] }),
      ...(spine.has(arrow) ? { layoutOptions: STRAIGHT } : {}),
    };
  });
  const graph: ElkNode = { id: 'chart', children: [nodeOf(chart.root, chart, null)], edges, layoutOptions: WHOLE };
  const layout = await new elk.default().layout(graph);
  return {
    machine: chart.machine,
    width: layout.width ?? 0,
    height: layout.height ?? 0,
    boxes: placeBoxes(layout.children ?? [], chart, new Map(boxes.map((box) => [box.id, box]))),
    arrows: (layout.edges ?? []).map((edge, at) => placeArrow(edge, chart.arrows[at] as Arrow, leadsBack)),
  };
}

/** Transitions from "any state" are described in the box of that state. */
const labelOf = (arrow: Arrow): string[] => (arrow.from.includes(':') ? [] : arrowLines(arrow));

function linesOf(box: Box, { arrows }: Chart): string[] {
  if (box.kind !== 'any') return nameLines(box.name);
  const arrow = arrows.find(({ from }) => from === box.id);
  return [box.name, ...(arrow === undefined ? [] : arrowLines(arrow))];
}

function nodeOf(box: Box, chart: Chart, outer: Box | null): ElkNode {
  const { id, kind, name, children } = box;
  if (kind === 'start') return { id, width: START_SIZE, height: START_SIZE };
  if (kind === 'any') {
    const lines = linesOf(box, chart);
    return { id, width: widest(lines, LABEL_PX) + 20, height: lines.length * LINE_PX + 8 };
  }
  if (kind === 'choice' && children.length === 0)
    return { id, width: widest([name], LABEL_PX) + 20, height: SMALL_HEIGHT };
  if (children.length === 0) return { id, width: stateWidth(box, chart, outer), height: STATE_HEIGHT };
  const isSeparate = outer !== null && !isCrossed(box, chart);
  return {
    id,
    children: children.map((child) => nodeOf(child, chart, box)),
    layoutOptions: {
      ...SPACING,
      ...(isSeparate ? SEPARATE : {}),
      'elk.padding': '[top=34,left=14,bottom=14,right=14]',
      'elk.nodeSize.constraints': 'MINIMUM_SIZE',
      'elk.nodeSize.minimum': `(${widest([name], NAME_PX, 600) + 28},${STATE_HEIGHT})`,
    },
  };
}

/** States that are laid out below each other are equally wide. */
function stateWidth(box: Box, chart: Chart, outer: Box | null): number {
  const isBelow = outer !== null && outer !== chart.root && !isCrossed(outer, chart);
  const column = isBelow
    ? outer.children.filter((child) => child.children.length === 0 && !child.id.includes(':'))
    : [box];
  return Math.max(STATE_WIDTH_MIN, ...column.map(({ name }) => widest(nameLines(name), NAME_PX, 600) + 20));
}

function isCrossed(outer: Box, { arrows }: Chart): boolean {
  const inside = new Set(outer.children.flatMap(boxesIn).map(({ id }) => id));
  return arrows.some(({ from, to }) => inside.has(from) !== inside.has(to) && from !== outer.id && to !== outer.id);
}

function longestPath(forward: readonly Arrow[]): ReadonlySet<Arrow> {
  const paths = new Map<string, readonly Arrow[]>();
  const longest = (all: readonly (readonly Arrow[])[]) => all.reduce((a, b) => (b.length > a.length ? b : a), []);
  const pathFrom = (id: string): readonly Arrow[] =>
    cached(paths, id, () =>
      longest(forward.filter(({ from }) => from === id).map((arrow) => [arrow, ...pathFrom(arrow.to)])),
    );
  return new Set(longest(forward.map(({ from }) => pathFrom(from))));
}

function placeBoxes(nodes: readonly ElkNode[], chart: Chart, boxes: ReadonlyMap<string, Box>, depth = 0): PlacedBox[] {
  return nodes.flatMap(({ id, x = 0, y = 0, width = 0, height = 0, children = [] }) => {
    const box = boxes.get(id) as Box;
    const placed = { box, lines: linesOf(box, chart), x, y, width, height, depth };
    return [placed, ...placeBoxes(children, chart, boxes, depth + 1)];
  });
}

function placeArrow(
  { sections = [], labels = [] }: ElkExtendedEdge,
  arrow: Arrow,
  leadsBack: (arrow: Arrow) => boolean,
) {
  const points = sections.flatMap(({ startPoint, bendPoints = [], endPoint }) => [startPoint, ...bendPoints, endPoint]);
  const [label] = labels;
  return {
    arrow,
    points: leadsBack(arrow) ? points.reverse() : points,
    lines: labelOf(arrow),
    label: label === undefined ? null : { x: (label.x ?? 0) + (label.width ?? 0) / 2, y: label.y ?? 0 },
  };
}
