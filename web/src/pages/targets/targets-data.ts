// The targets that agents scrape or drop, by job.
import { createMemo } from 'solid-js';
import { cached } from '../../../../src/core/base/cached.ts';
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import type { Json } from '../../parts/api.ts';

type Answer = Json<'PrometheusTargets'>;
export type Active = Answer['data']['activeTargets'][number];

export interface Target extends Pick<Active, 'scrapePool' | 'discoveredLabels' | 'agent'> {
  /** Stays the same from one answer to the next. */
  readonly id: string;
  readonly name: string;
  /** Null if relabelling drops the target. */
  readonly active: Active | null;
  /** The text that the search looks at. */
  text?: string;
}

export const HEALTHS = ['down', 'unknown', 'up'] as const;
/** The time between two requests, and how much each target adds to it. */
const [EVERY_MS, PER_TARGET_MS] = [2_000, 2];

const pairs = (labels: Readonly<Record<string, string>> = {}) =>
  Object.entries(labels).map(([name, value]) => `${name}=${value}`);

/** Names the object behind a target from Kubernetes, such as `pod shop/checkout-7f9c`. '' for other targets. */
export function kubernetesName({ discoveredLabels }: Target): string {
  const label = (name: string) => discoveredLabels[`__meta_kubernetes_${name}`];
  const kind = ['pod', 'service', 'endpoints', 'endpointslice', 'ingress', 'node'].find((one) => label(`${one}_name`));
  return kind === undefined ? '' : `${kind} ${[label('namespace'), label(`${kind}_name`)].filter(Boolean).join('/')}`;
}

export const searchText = (target: Target): string =>
  (target.text ??= [
    ...[target.scrapePool, target.name, kubernetesName(target), target.agent, target.active?.lastError ?? ''],
    ...pairs(target.active?.labels),
    ...pairs(target.discoveredLabels),
  ]
    .join(' ')
    .toLowerCase());

function targetsOf({ activeTargets, droppedTargets }: Answer['data']): Target[] {
  const repeats = new Map<string, { count: number }>();
  const idOf = (text: string) => `${text} ${cached(repeats, text, () => ({ count: 0 })).count++}`;
  return [
    ...activeTargets.map((active) => {
      const id = idOf(`${active.scrapePool} ${active.scrapeUrl} ${active.labels['instance']}`);
      return { ...active, id, name: active.scrapeUrl, active };
    }),
    ...droppedTargets.map((dropped) => {
      const name = dropped.discoveredLabels['__address__'] ?? 'no address';
      return { ...dropped, id: idOf(`${dropped.scrapePool} ${name}`), name, active: null };
    }),
  ];
}

/** The agents of a group have the same file, and so the same problem. */
function problemsOf({ problems }: Answer['data']): string[] {
  const agents = new Map<string, string[]>();
  for (const { agent, text } of problems) cached(agents, text, () => []).push(agent);
  return Array.from(agents, ([text, [first, ...others]]) => {
    return `On ${first}${others.length === 0 ? '' : ` and ${others.length} more`}: ${text}`;
  });
}

export function createTargetsData(state: 'active' | 'dropped') {
  const answer = createRouteAnswer('GET /prometheus/api/v1/targets', {
    call: () => ({ query: { state } }),
    everyMs: (last) =>
      EVERY_MS + PER_TARGET_MS * ((last?.data.activeTargets.length ?? 0) + (last?.data.droppedTargets.length ?? 0)),
    doubt: ({ warnings }) => warnings?.join('; ') || undefined,
  });
  const data = createMemo(() => lastValue(answer())?.data);
  const listOf = <Item>(itemsOf: (known: Answer['data']) => readonly Item[]) =>
    createMemo(() => {
      const known = data();
      return known === undefined ? [] : itemsOf(known);
    });
  return {
    answer,
    targets: listOf(targetsOf),
    objectProblems: listOf(({ objectProblems = [] }) => objectProblems),
    notices: listOf((known) => problemsOf(known).slice(0, 5)),
  };
}
