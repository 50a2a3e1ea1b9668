// The quirk `senders`: processes of one service report a counter by OTLP, and only their start times tell them apart. They begin, end and
// overlap at random, and repeat requests. The brokers choose their series, so the model knows only the sum of what they have counted.
import type { Millis } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { Random } from '../../../src/streams/random.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { pick } from '../draw.ts';
import type { Exporter } from '../run/exporters.ts';
import type { Stage } from '../run/stage.ts';
import type { Model } from './model.ts';
import { valueAt } from './promql-questions.ts';

const WORKERS = 3;
const RETRY_MS = 300;
/** After a longer jump of the clock, series may have left memory. So the processes then belong to a new service. */
const JUMP_MS = 5 * 60_000;

interface Service {
  readonly name: string;
  readonly fromMs: Millis;
  toMs: Millis;
  /** Null if a sample was refused, or a request has outlasted a jump. */
  total: number | null;
}

function requestOf({ name }: Service, startMs: Millis, timeMs: Millis, asDouble: number): vedette.v1.IWriteRequest {
  const dataPoints = [{ startTimeUnixNano: `${startMs}000000`, timeUnixNano: `${timeMs}000000`, asDouble }];
  const metrics = [{ name: 'counted', sum: { isMonotonic: true, aggregationTemporality: 2, dataPoints } }];
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: name } }] };
  const body = new TextEncoder().encode(
    JSON.stringify({ resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] }),
  );
  return { format: vedette.v1.WriteFormat.OTLP_JSON, body };
}

export function startSenders(stage: Stage, model: Model | null, random: Random): Exporter {
  const clock = createClockView(stage.clock);
  const clients = stage.clientsOf({ name: 'senders', clock });
  // Reports have even times, and starts odd ones. A start at the very time of another report would continue that count.
  const now = () => 2 * Math.floor(stage.clock.now() / 2);
  const hasJumped = ({ toMs }: Service) => now() - toMs > JUMP_MS;
  let current: Service | null = null;
  let lastStartMs = 0;
  let running = WORKERS;
  let isOver = false;

  function serviceNow(): Service {
    if (current !== null && !hasJumped(current)) return current;
    const service: Service = { name: `service-${now()}`, fromMs: now(), toMs: now(), total: 0 };
    model?.lastQuestions.push(() => {
      const growth = `increase(counted_total{job="${service.name}"}[${service.toMs - service.fromMs + 1}ms] anchored)`;
      return service.total ? valueAt(`sum(${growth})`, service.toMs, service.total) : null;
    });
    return (current = service);
  }

  async function send(service: Service, request: vedette.v1.IWriteRequest): Promise<void> {
    for (;;) {
      const response = await clients(pick(random, stage.brokers).grpc)
        .write(request)
        .catch(() => null);
      if (response?.rejected || hasJumped(service)) service.total = null;
      if (response !== null) return;
      await sleep(clock, RETRY_MS);
    }
  }

  async function runProcess(): Promise<void> {
    const service = serviceNow();
    const startMs = (lastStartMs = Math.max(now() + 1, lastStartMs + 2));
    const sent: vedette.v1.IWriteRequest[] = [];
    let count = 0;
    for (let reports = pick(random, [1, 1, 3, 8]); reports > 0; reports--) {
      await sleep(clock, pick(random, [30, 400, 1_500]));
      if (isOver || hasJumped(service)) return;
      const added = pick(random, [0, 25, 25, 1_000]);
      count += added;
      service.toMs = now();
      if (service.total !== null) service.total += added;
      const request = requestOf(service, startMs, service.toMs, count);
      sent.push(request);
      await send(service, request);
      if (random.next() < 0.2) await send(service, pick(random, sent));
    }
  }

  async function work(): Promise<void> {
    while (!isOver) {
      await runProcess();
      await sleep(clock, pick(random, [1, 500, 3_000]));
    }
    running--;
  }

  for (let worker = 0; worker < WORKERS; worker++) void work();
  return {
    get isSettled() {
      return running === 0;
    },
    finish() {
      isOver = true;
    },
    stop: () => clock.revoke(),
  };
}
