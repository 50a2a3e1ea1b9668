// The expectation `alerts-match-model`. A target has a problem that lasts through all faults, and through an outage of its own that is
// longer than the range of the rules. So the model of its alerts is simple:
//
//   until the problem ends   each kind of rule has one alert, which never ends
//   after that               all of them end soon
//   a rule with `for`        fires only when the target has reported a further problem for that time
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Timer } from '../../../src/streams/time/clock.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import type { Random } from '../../../src/streams/random.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { pick } from '../draw.ts';
import type { Scenario } from '../format/scenario.ts';
import { lookAtAlerts } from '../run/alerts.ts';
import { encodeWrite } from './encode-write.ts';
import { type Finding, inWords, met, missed } from '../run/facts.ts';
import type { Stage } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import type { SentSample, Value } from './model.ts';

export interface LastingProblem {
  /** Call it when the faults begin. */
  begin(): void;
  /** Call it when all faults are healed. */
  finish(): Promise<Finding>;
  stop(): void;
}

const EVERY_MS = 1_000;
const RANGE_MS = 8_000;
const FOR_MS = 18_000;
/** A rule cannot know that a source has stopped before a few of its samples are missing. */
const FOR_SLACK_MS = 5_000;
const WITHIN_MS = 90_000;
const RATE = `rate(lasting_errors_total[${RANGE_MS}ms])`;
const RECORDED = { name: 'lasting:rate', rule: { promql: RATE, every: '5s' } };
const RULES: Readonly<Record<string, object>> = {
  'lasting-metric': { metric: 'lasting_queue', fn: 'sum', window: `${RANGE_MS}ms`, threshold: 50, recover: 50 },
  'lasting-query': { promql: `${RATE} > 1` },
  'lasting-sum': { promql: `sum(${RATE})`, threshold: 1 },
  'lasting-rate': { promql: `${RATE} > 1`, prometheus: { name: 'Rate' } },
  'lasting-value': { promql: 'lasting_queue > 1', prometheus: { name: 'Value' } },
  'lasting-recorded': { promql: `${RECORDED.name} > 1`, prometheus: { name: 'Recorded' } },
};
const WAITING = {
  name: 'lasting-for',
  rule: { metric: 'lasting_lag', window: '4s', threshold: 1, for: `${FOR_MS}ms` },
};

const sampleOf = (metric: string, time: Millis, value: Value): SentSample => {
  const promql = { __name__: metric, instance: 'lasting:9100', job: 'lasting' };
  return { series: { host: promql.instance, metric, labels: {}, promql, isMarked: true }, time, value };
};

/** Scrapes the target, and sends its samples as Prometheus does: in order, and again until they are answered. */
function startTarget(stage: Stage) {
  const clock = createClockView(stage.clock);
  const clients = stage.clientsOf({ name: 'lasting', clock });
  const waiting: SentSample[] = [];
  const target = { scrape: 'works' as 'works' | 'fails' | 'silent', isTroubled: true, isLagging: false, laggedMs: 0 };
  let errors = 0;
  let isLive = false;
  let isSending = false;
  let turn = 0;

  async function send(): Promise<void> {
    isSending = true;
    const count = waiting.length;
    const client = clients(stage.brokers[turn % stage.brokers.length]?.grpc ?? '');
    const response = await client.write({ body: encodeWrite(waiting) }).catch(() => null);
    if (response === null) turn++;
    else waiting.splice(0, count);
    isSending = false;
  }

  function scrape(time: Millis): void {
    const works = target.scrape === 'works';
    const page = {
      lasting_errors_total: errors,
      lasting_queue: target.isTroubled ? 10 : 0,
      lasting_lag: target.isLagging ? 9 : 0,
    };
    if (works && target.isLagging) target.laggedMs += EVERY_MS;
    for (const [metric, value] of works || isLive ? Object.entries(page) : [])
      waiting.push(sampleOf(metric, time, works ? value : 'stale'));
    waiting.push(sampleOf('up', time, Number(works)));
    isLive = works;
  }

  repeat(clock, EVERY_MS, () => {
    if (target.isTroubled) errors += 2;
    if (target.scrape !== 'silent') scrape(Math.floor(stage.clock.now()));
    if (!isSending && waiting.length > 0) void send();
  });
  return { target, clock };
}

/** The alerts of the model's rules; null if no broker is up to date. */
async function askOwnAlerts(stage: Stage) {
  const own = (alerts: Json<'AlertList'>['alerts']) => alerts.filter(({ rule }) => rule.startsWith('lasting-'));
  const list = await lookAtAlerts(stage);
  return list && { active: own(list.alerts), past: own(list.past) };
}

/** Resolves when the alerts fire. @throws VedetteError if the cluster refuses a rule. */
export async function startLastingProblem(stage: Stage, { steps }: Scenario, random: Random): Promise<LastingProblem> {
  const { target, clock } = startTarget(stage);
  const documents = [
    [`/api/v1/recording-rules/${RECORDED.name}`, RECORDED.rule] as const,
    [`/api/v1/alerts/rules/${WAITING.name}`, WAITING.rule] as const,
    ...Object.entries(RULES).map(([name, rule]) => [`/api/v1/alerts/rules/${name}`, rule] as const),
  ];
  const change = (method: 'PUT' | 'DELETE', path: string, body?: object) =>
    stage.fetchJson(stage.brokers[0]?.http ?? '', path, { method, body });
  await sleep(clock, RANGE_MS);
  for (const [path, rule] of documents) {
    const { status, body } = await change('PUT', path, rule);
    if (status >= 300) throw new VedetteError('FAILED_PRECONDITION', `${path} is refused: ${JSON.stringify(body)}`);
  }
  let wrong: string | null = null;
  let outage: Promise<void> = Promise.resolve();
  let looking: Timer | undefined;

  /** Returns the rules whose alerts fire. */
  async function look(): Promise<string[] | null> {
    const alerts = await askOwnAlerts(stage);
    const firing = alerts?.active.filter(({ state }) => state !== 'pending').map(({ rule }) => rule) ?? null;
    const [ended] = alerts?.past ?? [];
    if (ended !== undefined && target.isTroubled) wrong ??= `false end: ${ended.rule} ended while its problem lasted`;
    if (firing?.includes(WAITING.name) && target.laggedMs < FOR_MS - FOR_SLACK_MS)
      wrong ??= `early alert: ${WAITING.name} fired after ${inWords(target.laggedMs)} of its ${inWords(FOR_MS)} were observed`;
    return firing;
  }

  async function expectFiring(count: number, mistake: string): Promise<void> {
    let firing: string[] | null = null;
    const isRight = async () => (firing = await look())?.length === count || wrong !== null;
    if (!(await eventually(clock, WITHIN_MS, isRight, EVERY_MS)))
      wrong ??= `${mistake}: after ${inWords(WITHIN_MS)}, the alerts are ${JSON.stringify(firing)}`;
  }

  await expectFiring(Object.keys(RULES).length, 'missing alert');
  return {
    begin() {
      target.isLagging = true;
      looking = repeat(clock, EVERY_MS, () => void look());
      outage = (async () => {
        await sleep(clock, random.integer(0, 10_000));
        target.scrape = pick(random, ['fails', 'silent'] as const);
        await sleep(clock, random.integer(RANGE_MS + 1_000, 2.5 * RANGE_MS));
        target.scrape = 'works';
      })();
    },
    async finish() {
      await outage;
      await sleep(clock, RANGE_MS);
      looking?.cancel();
      // A clock that has jumped stays wrong. Then its broker finds no current samples, and no alert can change.
      if (steps.some((step) => step.fault === 'clock' && Math.abs(step.jumpMs) >= RANGE_MS)) await look();
      else {
        await expectFiring(Object.keys(RULES).length + 1, 'missing alert');
        target.isTroubled = false;
        await expectFiring(1, 'lasting alert');
      }
      clock.revoke();
      for (const [path] of documents) await change('DELETE', path).catch(() => null);
      return wrong === null
        ? met('the alerts of a lasting problem fired once, and none ended before it')
        : missed(wrong);
    },
    stop: () => clock.revoke(),
  };
}
