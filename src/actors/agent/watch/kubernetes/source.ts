// The source of targets for `kubernetes_sd_configs`.
//
//   watches, shared by all jobs ─▶ a second of changes ─▶ join (core/host/kubernetes/targets.ts) ─▶ `found`
//
// Invariant: a source has no targets until it has listed all its kinds. With fewer labels, they would become other series.
import { describeError } from '../../../../core/base/errors.ts';
import { cached } from '../../../../core/base/cached.ts';
import { ACCOUNT_DIRECTORY } from '../../../../core/host/kubernetes/kubeconfig.ts';
import { type Kind, type KubeObject, nodeOfTarget, readObject } from '../../../../core/host/kubernetes/objects.ts';
import type { KubernetesSettings, Neighbours } from '../../../../core/host/kubernetes/settings.ts';
import { createTargetJoin, kindsOf } from '../../../../core/host/kubernetes/targets.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import { runWork, whenAborted } from '../../../../streams/run-work.ts';
import type { Found } from '../scrape/config-ports.ts';
import type { HttpPorts } from '../scrape/http-access.ts';
import { type Query, type Watched, watchObjects } from './watch.ts';

interface SharedWatch {
  readonly watched: Watched<KubeObject>;
  readonly listeners: Set<() => void>;
  readonly stopping: AbortController;
}

const watchesByAgent = new WeakMap<HttpPorts, Map<string, SharedWatch>>();

function share(
  ports: HttpPorts,
  query: Query & { kind: Kind },
  listener: () => void,
  signal: AbortSignal,
): Watched<KubeObject> {
  const [watches, key] = [cached(watchesByAgent, ports, () => new Map()), JSON.stringify(query)];
  const { watched, listeners, stopping } = cached(watches, key, (): SharedWatch => {
    const own = { listeners: new Set<() => void>(), stopping: new AbortController() };
    function changed(): void {
      for (const call of own.listeners) call();
    }
    const keep = readObject.bind(null, query.kind);
    return { ...own, watched: watchObjects(ports, query, keep, changed, own.stopping.signal) };
  });
  listeners.add(listener);
  whenAborted(signal, () => {
    listeners.delete(listener);
    if (listeners.size === 0 && watches.delete(key)) stopping.abort();
  });
  return watched;
}

/** Follows the nodes whose targets another agent scrapes. The targets elsewhere, and those without a node, are shared by all agents. */
function watchNeighbours(
  ports: HttpPorts,
  server: Query['server'],
  { node: own, namespace, label }: Neighbours,
  changed: () => void,
  signal: AbortSignal,
) {
  const watched = share(ports, { server, kind: 'pod', namespace, selector: { label, field: '' } }, changed, signal);
  /** A node whose agent has gone has the timer that forgets it. */
  const nodes = new Map<string, Timer | null>();
  whenAborted(signal, () => nodes.forEach((timer) => timer?.cancel()));
  function others(): ReadonlyMap<string, unknown> {
    const now = new Set(Array.from(watched.objects?.values() ?? [], ({ node = '' }) => node));
    for (const node of now) {
      nodes.get(node)?.cancel();
      if (node !== '' && node !== own) nodes.set(node, null);
    }
    const forget = (node: string) => () => nodes.delete(node) && changed();
    for (const [node, timer] of nodes)
      if (timer === null && !now.has(node))
        nodes.set(node, ports.clock.after(limits.kubernetes.agentGoneMs, forget(node)));
    return nodes;
  }
  return { watched, others };
}

export async function watchKubernetes(
  settings: KubernetesSettings,
  ports: HttpPorts,
  found: (found: Found) => void,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = ports;
  const namespace = settings.namespace ?? (await ports.files.read(`${ACCOUNT_DIRECTORY}/namespace`)).trim();
  if (namespace === '' && settings.namespace === null) throw new Error(`${ACCOUNT_DIRECTORY}/namespace is empty`);
  if (signal.aborted) return;
  const join = createTargetJoin(settings);
  let timer: Timer | null = null;
  let last: Found | null = null;
  let telling = Promise.resolve();

  const watches = kindsOf(settings).map((kind) => {
    const inside = kind === 'node' || kind === 'namespace' ? '' : namespace;
    const query = { server: settings.server, kind, namespace: inside, selector: settings.selectors[kind] };
    return [kind, share(ports, query, changed, signal)] as const;
  });

  const near = settings.near && watchNeighbours(ports, settings.server, settings.near, changed, signal);
  const all = [...watches.map(([, watched]) => watched), ...(near ? [near.watched] : [])];

  async function tell(): Promise<void> {
    timer = null;
    const listed = new Map(watches.flatMap(([kind, { objects }]) => (objects === null ? [] : [[kind, objects]])));
    const failure = all.find(({ problem }) => problem !== '')?.problem ?? '';
    const isListed = all.every(({ objects }) => objects !== null);
    if (!isListed && failure === '') return;
    const joined = isListed ? await runWork(join(listed), clock, signal) : null;
    const others = near?.others();
    const targets = joined?.targets.filter((target) => !others?.has(nodeOfTarget(target))) ?? [];
    const problem = failure || (joined?.problem ?? '');
    const next = { targets, problem: problem && `kubernetes_sd: ${problem}` };
    const isSame = last?.targets.length === targets.length && last.targets.every((one, at) => one === targets[at]);
    if (!signal.aborted && (!isSame || last?.problem !== next.problem)) found((last = next));
  }

  function changed(): void {
    timer ??= clock.after(limits.kubernetes.gatherMs, () => {
      telling = telling.then(tell).catch((error: unknown) => {
        const problem = `kubernetes_sd: ${describeError(error)}`;
        if (!signal.aborted) found((last = { targets: last?.targets ?? [], problem }));
      });
    });
  }

  whenAborted(signal, () => timer?.cancel());
  // Another job may have listed these objects already.
  changed();
}
