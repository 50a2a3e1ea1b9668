// The fault `series`: a Prometheus sends a series by remote write. Of several steps about one series, the latest counts.
import type { Millis } from '../../../src/core/base/ids.ts';
import { parseSelector } from '../../../src/core/data/model/names.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { type StepOf, valueAfter } from '../format/steps.ts';
import type { SentSample } from '../model/model.ts';
import { encodeWrite } from '../model/encode-write.ts';
import type { Effect, Stage } from './stage.ts';

function sampleOf(step: StepOf<'series'>, began: Millis, time: Millis): SentSample {
  const { name, labels } = parseSelector(step.metric);
  const value = valueAfter(step, time - began);
  const promql = { ...Object.fromEntries(labels), __name__: name };
  return { series: { host: '', metric: name, labels: {}, promql, isMarked: true }, time, value };
}

/** Returns the function that begins a step. All steps share one request, which is lost if it fails. */
export function createSeriesSender(stage: Stage, everyMs: Millis): (step: StepOf<'series'>) => Effect {
  const active: { readonly step: StepOf<'series'>; readonly began: Millis }[] = [];
  let sending: { cancel(): void } | undefined;
  let requests = 0;

  function start() {
    const clients = stage.clientsOf({ name: 'prometheus', clock: createClockView(stage.clock) });
    return repeat(stage.clock, everyMs, () => {
      const latest = new Map(
        active.map(({ step, began }) => [step.metric, sampleOf(step, began, Math.floor(stage.clock.now()))]),
      );
      const client = clients(stage.brokers[requests++ % stage.brokers.length]?.grpc ?? '');
      client.write({ body: encodeWrite([...latest.values()]) }).catch(() => {});
    });
  }

  return (step) => {
    const before = requests;
    const begun = { step, began: Math.floor(stage.clock.now()) };
    if (active.push(begun) === 1) sending = start();
    return {
      touched: () => requests - before,
      heal() {
        active.splice(active.indexOf(begun), 1);
        if (active.length === 0) sending?.cancel();
      },
    };
  };
}
