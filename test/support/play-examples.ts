// Plays the examples in services/*.yaml on a whole broker, on virtual time. They arrive by remote write, all at once.
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { Service } from '../../scripts/services/read.ts';
import type { ServiceRule } from '../../scripts/services/rules.ts';
import type { Example } from '../../scripts/services/schema.ts';
import { builtInRules } from '../../src/core/alerts/rules/built-in.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import { STALE, writeBody } from './exporters.ts';
import { expand } from './promql-script.ts';
import { allReady, answerOf } from './scenes.ts';

const EVERY_MS = 15_000;

interface Series {
  readonly labels: { name: string; value: string }[];
  readonly values: ReturnType<typeof expand>;
}

export interface Play {
  readonly rule: string;
  readonly kind: 'fires' | 'quiet';
  readonly example: Example;
  readonly host: string;
  readonly series: readonly Series[];
  readonly steps: number;
  /** The alerts of its rule that have fired, with their labels, by their texts. */
  readonly fired: Map<string, Readonly<Record<string, string>>>;
}

function seriesOf(example: Example, instance: string): Series[] {
  return Object.entries(example).map(([selector, samples]) => {
    const expr = parsePromql(selector);
    const own = expr.type === 'selector' ? expr.matchers.map(({ label, value }) => [label, value]) : [];
    const labels = Object.entries<string>({ instance, job: 'any', ...Object.fromEntries(own) });
    return { labels: labels.map(([name, value]) => ({ name, value })), values: samples.split(/ +/).flatMap(expand) };
  });
}

function playsOf(rule: ServiceRule, nextHost: () => string): Play[] {
  const least = Math.ceil(((builtInRules.get(rule.name)?.forMs ?? 0) + 60_000) / EVERY_MS);
  return (['fires', 'quiet'] as const).flatMap((kind) =>
    rule[kind].map((example) => {
      const host = nextHost();
      const series = seriesOf(example, host);
      const steps = Math.max(least, ...series.map(({ values }) => values.length));
      return { rule: rule.name, kind, example, host, series, steps, fired: new Map() };
    }),
  );
}

/** Also returns the errors of rules, by their names. */
export async function playExamples(services: readonly Service[]) {
  const plays = services.flatMap(({ rules }) => {
    // Each query goes through all hosts, so the services share them.
    let hosts = 0;
    return rules.flatMap((rule) => playsOf(rule, () => `host-${++hosts}`));
  });
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1 });
  const id = cluster.ids[0] as BrokerId;
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);
  const { alerts, service } = cluster.broker(id);
  const on = new Set(builtInRules.keys());
  const errors = new Map<string, string>();

  /** Most of the time would go to rules whose examples are over. */
  function keepRulesOf(running: readonly Play[]): Promise<void> {
    const done = [...on].filter((name) => !running.some(({ rule }) => rule === name));
    return forEachConcurrently(done, 50, async (name) => {
      on.delete(name);
      await alerts.putRule(name, { off: true }, undefined);
    });
  }

  function write(series: readonly Series[], step: number): Promise<unknown> {
    const timestamp = Math.floor(cluster.clock.now());
    const timeseries = series.flatMap(({ labels, values }) => {
      const value = values[Math.min(step, values.length - 1)];
      return value === 'none' ? [] : { labels, samples: [{ timestamp, value: value ?? STALE }] };
    });
    return service.write({ body: writeBody(timeseries) }, { forwarded: false, remoteAddress: '' });
  }

  // The broker must know the services before the examples begin, or a short harmless event would pass unseen.
  const signs = services.flatMap(({ up }) => seriesOf({ [up]: '1' }, 'healthy'));
  await answerOf(cluster, 'the broker answers', Promise.all([keepRulesOf(plays), write(signs, 0)]));
  await cluster.until('the rules run', () => plays.every(({ rule }) => alerts.runs.get(rule)), 60_000);
  for (let step = 0; ; step++) {
    const running = plays.filter(({ steps }) => step < steps);
    if (running.length === 0) return { plays, errors };
    const series = running.flatMap((play) => play.series);
    await Promise.all([keepRulesOf(running), write(series, step), write(signs, 0), cluster.advance(EVERY_MS)]);
    const { alerts: active, past } = alerts.list();
    for (const { rule, host, state, text, labels } of [...active, ...past])
      if (state !== 'pending')
        running.find((play) => play.host === host && play.rule === rule)?.fired.set(text, labels);
    for (const [name, error] of alerts.runs.errors()) if (error) errors.set(name, error);
  }
}
