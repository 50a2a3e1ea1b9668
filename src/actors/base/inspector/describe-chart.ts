// Derives a chart from the definition of a statechart. No rule depends on the name of a statechart or a state:
//
//   1. An arrow is a change of state. Events that do not change the state are listed in its `handles`.
//   2. There is one arrow for each pair of states, with all its reasons.
//   3. A transition from a state to one of its children starts at "any state". So does a transition that all siblings of its target have
//      in common, if there are at least three. Final states do not count.
//   4. A state that is always left at once is a choice.
import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { type Arrow, type Box, type BoxKind, boxesIn, type Chart, type Reason } from './chart.ts';

interface Transition {
  readonly target: readonly AnyStateNode[] | undefined;
  readonly guard?: unknown;
  readonly eventType: string;
  readonly description?: string | undefined;
  readonly delay?: unknown;
}

const COMMON_MIN = 3;

export function describeChart(machine: AnyStateMachine): Chart {
  const arrows: Arrow[] = [];
  const root = describeState(machine.root, arrows);
  return withCommonArrows({ machine: machine.id, root, arrows: joinArrows(arrows) });
}

const pathOf = (node: AnyStateNode): string => node.path.join('.');
const anyStateOf = (outer: string, target: string): string => `${outer}:any ${target}`;
const isPseudoState = (id: string): boolean => id.includes(':');

function describeState(node: AnyStateNode, arrows: Arrow[]): Box {
  const id = pathOf(node);
  const handles: Reason[] = [];
  const pseudoStates = new Map<string, Box>();
  const always: readonly Transition[] = node.always ?? [];
  const byEvent: readonly (readonly Transition[])[] = [...node.transitions.values()];
  for (const choices of [...byEvent, always]) {
    choices.forEach((transition, at) => {
      const reason = reasonOf(transition, at > 0 && at === choices.length - 1);
      const target = transition.target?.[0];
      if (target === undefined || target === node) handles.push(reason);
      else if (isInside(target, node)) {
        const from = anyStateOf(id, pathOf(target));
        pseudoStates.set(from, pseudoState(from, 'any'));
        arrows.push({ from, to: pathOf(target), reasons: [reason] });
      } else arrows.push({ from: id, to: pathOf(target), reasons: [reason] });
    });
  }
  const initial = node.type === 'compound' ? (node.initial.target?.[0] as AnyStateNode | undefined) : undefined;
  if (initial !== undefined) {
    const from = `${id}:start`;
    pseudoStates.set(from, pseudoState(from, 'start'));
    arrows.push({ from, to: pathOf(initial), reasons: [] });
  }
  const states: AnyStateNode[] = Object.values(node.states);
  return {
    id,
    name: id === '' ? node.machine.id : node.key,
    kind: kindOf(node, always),
    description: node.description ?? '',
    children: [...pseudoStates.values(), ...states.map((state) => describeState(state, arrows))],
    handles,
  };
}

function pseudoState(id: string, kind: 'any' | 'start'): Box {
  return { id, name: kind === 'any' ? 'any state' : '', kind, description: '', children: [], handles: [] };
}

function kindOf(node: AnyStateNode, always: readonly Transition[]): BoxKind {
  if (always.some(({ guard, target }) => guard === undefined && target !== undefined)) return 'choice';
  return node.type === 'final' || node.type === 'parallel' ? node.type : 'state';
}

function isInside(node: AnyStateNode, outer: AnyStateNode): boolean {
  const parent: AnyStateNode | undefined = node.parent;
  return parent !== undefined && (parent === outer || isInside(parent, outer));
}

/** @param isLast true for the last of several transitions on one event, which needs no guard. */
function reasonOf({ eventType, guard, delay, description }: Transition, isLast: boolean): Reason {
  const event = typeof delay === 'number' ? `after ${delay} ms` : typeof delay === 'string' ? delay : eventType;
  const condition = guardName(guard);
  return { event, guard: condition, words: description ?? wordsOf(event, condition, isLast) };
}

function wordsOf(event: string, guard: string | null, isLast: boolean): string {
  if (event === '') return guard === null ? (isLast ? 'otherwise' : '') : inWords(guard);
  return guard === null ? inWords(event) : `${inWords(event)} [${inWords(guard)}]`;
}

/** `mayCampaign` → `may campaign` */
const inWords = (name: string): string =>
  name.replace(/([a-z\d])([A-Z])/g, (_, before: string, capital: string) => `${before} ${capital.toLowerCase()}`);

function guardName(guard: unknown): string | null {
  if (guard === undefined || guard === null) return null;
  if (typeof guard === 'string') return guard;
  if (typeof guard === 'function') return guard.name || 'condition';
  return typeof guard === 'object' && 'type' in guard ? String(guard.type) : 'condition';
}

/** One arrow for each pair of states. */
function joinArrows(arrows: readonly Arrow[]): Arrow[] {
  const pairs = new Map<string, Arrow>();
  for (const { from, to, reasons } of arrows) {
    const pair = JSON.stringify([from, to]);
    pairs.set(pair, { from, to, reasons: [...(pairs.get(pair)?.reasons ?? []), ...reasons] });
  }
  return [...pairs.values()];
}

/** Rule 3: a transition that all siblings have in common is drawn once. */
function withCommonArrows(chart: Chart): Chart {
  let { arrows } = chart;
  const pseudoStates = new Map<string, Box[]>();
  for (const outer of boxesIn(chart.root).filter(({ kind }) => kind !== 'parallel')) {
    const states = outer.children.filter(({ id }) => !isPseudoState(id));
    for (const target of states) {
      const siblings = states.filter((state) => state !== target && state.kind !== 'final');
      if (siblings.length < COMMON_MIN) continue;
      const incoming = siblings.map(({ id }) => arrows.find(({ from, to }) => from === id && to === target.id));
      const common = (incoming[0]?.reasons ?? []).filter(({ words }) =>
        incoming.every((arrow) => arrow?.reasons.some((reason) => reason.words === words)),
      );
      if (common.length === 0) continue;
      const commonWords = new Set(common.map(({ words }) => words));
      const from = anyStateOf(outer.id, target.id);
      if (!outer.children.some(({ id }) => id === from))
        pseudoStates.set(outer.id, [...(pseudoStates.get(outer.id) ?? []), pseudoState(from, 'any')]);
      const otherArrows = arrows.flatMap((arrow) => {
        if (!incoming.includes(arrow)) return [arrow];
        const reasons = arrow.reasons.filter(({ words }) => !commonWords.has(words));
        return reasons.length === 0 ? [] : [{ ...arrow, reasons }];
      });
      arrows = joinArrows([...otherArrows, { from, to: target.id, reasons: common }]);
    }
  }
  const withPseudoStates = (box: Box): Box => ({
    ...box,
    children: [...(pseudoStates.get(box.id) ?? []), ...box.children.map(withPseudoStates)],
  });
  return { ...chart, root: withPseudoStates(chart.root), arrows };
}
