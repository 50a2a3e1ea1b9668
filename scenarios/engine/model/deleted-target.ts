// The quirk `deletions`: a target sends old samples, is deleted, and then sends a backlog. That has earlier times, and some of the same.
import type { Millis } from '../../../src/core/base/ids.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import type { Random } from '../../../src/streams/random.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { pick } from '../draw.ts';
import type { Model, SentSample, SeriesName } from './model.ts';
import { encodeWrite } from './encode-write.ts';
import type { Exporter } from '../run/exporters.ts';
import type { Stage } from '../run/stage.ts';

const HOST = 'deleted-1';
const RETRY_MS = 300;
/** By then, the network has delivered its copies of the last request. */
const PAUSE_MS = 500;

const seriesOf = (pod: string): SeriesName => ({
  host: HOST,
  metric: 'scenario_queue',
  labels: { job: 'scenario', pod },
  promql: { __name__: 'scenario_queue', instance: HOST, job: 'scenario', pod },
  isMarked: true,
});

export function startDeletedTarget(stage: Stage, forMs: Millis, model: Model | null, random: Random): Exporter {
  const clock = createClockView(stage.clock);
  const clients = stage.clientsOf({ name: HOST, clock });
  // Samples of this age bring no target online, so it can be deleted at any time.
  const startMs = Math.floor(stage.clock.now()) - 3 * HOUR_MS;
  const everyMs = pick(random, [1_000, 15_000]);
  const lasting = seriesOf('lasting');
  let isSettled = false;

  function draw(life: number): SentSample[] {
    const first = random.integer(0, 60);
    const own = seriesOf(`life-${life}`);
    return Array.from({ length: 80 }, (_, at) => first + at).flatMap((step) => [
      { series: lasting, time: startMs + step * everyMs, value: step },
      { series: own, time: startMs + step * everyMs, value: life },
    ]);
  }

  async function send(how: 'write' | 'import', samples: readonly SentSample[]): Promise<void> {
    for (;;) {
      const acknowledge = model?.send(samples);
      const client = clients(pick(random, stage.brokers).grpc);
      const response = await client[how]({ body: encodeWrite(samples) }).catch(() => null);
      if (response?.rejected === 0) acknowledge?.();
      if (response !== null) return;
      await sleep(clock, RETRY_MS);
    }
  }

  /** False if the outcome is unknown. The deletion may then come at any time, so nothing more can be sent and compared. */
  async function remove(): Promise<boolean> {
    const acknowledge = model?.delete(HOST);
    const { http } = pick(random, stage.brokers);
    const answer = await stage
      .fetchJson(http, `/api/v1/hosts/${HOST}`, { method: 'DELETE', body: undefined })
      .catch(() => null);
    if (answer?.status === 200) acknowledge?.();
    return answer?.status === 200;
  }

  async function run(): Promise<void> {
    const lives = random.integer(2, 3);
    for (let life = 1; ; life++) {
      // An import begins a new file, so that the samples before it get into one.
      for (const how of pick(random, [['write'], ['import'], ['write', 'import']] as const))
        await send(how, draw(life));
      if (life === lives) return;
      await sleep(clock, PAUSE_MS + (random.next() * forMs) / lives);
      if (!(await remove())) return;
      await sleep(clock, PAUSE_MS);
    }
  }

  void run().then(() => (isSettled = true));
  return {
    get isSettled() {
      return isSettled;
    },
    finish() {},
    stop: () => clock.revoke(),
  };
}
