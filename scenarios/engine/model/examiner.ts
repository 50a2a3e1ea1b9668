// The expectation `matches-model`: asks the brokers random questions, and checks their answers against the model.
//
//   while faults last   an answer equals the model, or says that it is incomplete, or the broker refuses to answer
//   after healing       every broker answers completely, and each kind of question has had values that the model knows
//
// It also asks as a dashboard does: the same few range queries again and again, so that the brokers answer from the steps that they keep.
import { describeError, VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import type { Random } from '../../../src/streams/random.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { pick } from '../draw.ts';
import { type Finding, inWords, met, missed } from '../run/facts.ts';
import type { Stage, StageBroker } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import type { Comparison } from './cells.ts';
import type { Model, Series } from './model.ts';
import { drawPanel, drawPromql, EVERYTHING, samplesOf } from './promql-questions.ts';
import { PREFIX, type Question, type QuestionKind, wholeRange } from './question.ts';
import { drawAggregate, drawRows, drawTopK, rowsOf } from './row-questions.ts';
import { type Allowances, startSubscriber } from './subscriber.ts';

export interface Examiner {
  /** Begins to ask. The times in its evidence count from here. */
  begin(): void;
  /** Asks the last questions. Call it when all faults are healed. */
  finish(allowances: Allowances): Promise<Finding>;
  stop(): void;
}

const DRAWS = { rows: drawRows, aggregates: drawAggregate, topk: drawTopK, promql: drawPromql };
/** One round of questions. */
const KINDS: readonly QuestionKind[] = ['promql', 'aggregates', 'promql', 'rows', 'promql', 'topk', 'aggregates'];
const REFUSALS: readonly string[] = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED'];
const EVERY_MS = 600;
const PANELS = 3;
/** The age that docs/protocol.md allows an eventual answer. */
const EVENTUAL_MS = 3_000;
/** A broker tries to copy missing files at least once a minute. */
const COMPLETE_MS = 90_000;
const RETRY_MS = 1_000;
/** Further questions of a kind whose answers the model could not know so far. */
const EXTRA_QUESTIONS = 20;

/** Start it before the first sample is sent, so that its subscriber gets all. */
export function startExaminer(stage: Stage, model: Model, random: Random): Examiner {
  const { clock } = stage;
  const clients = stage.clientsOf({ name: 'examiner', clock: createClockView(clock) });
  const subscriber = startSubscriber(stage);
  const compared = { rows: 0, aggregates: 0, topk: 0, promql: 0, subscription: 0 };
  const others: Others = { unknown: 0, complete: 0, incomplete: 0, refused: 0 };
  const asked: Promise<unknown>[] = [];
  const panels: (() => Question)[] = [];
  let wrong: string | null = null;
  let from: Millis = 0;
  let timer: { cancel(): void } | null = null;

  const declared = (moment: Millis): Series[] =>
    model.seriesAt(moment).filter(({ metric }) => metric.startsWith(PREFIX));
  /** With the samples that were deleted: questions ask for their times, too, and a subscriber may have got them. */
  const series = (): Series[] => declared(Number.NEGATIVE_INFINITY).filter(({ samples }) => samples.length > 0);

  function count(kind: keyof typeof compared, comparison: Comparison, where: string): void {
    compared[kind] += comparison.compared;
    others.unknown += comparison.unknown;
    if (comparison.wrong !== null) wrong ??= `wrong ${kind}: ${comparison.wrong}\n${where}`;
  }

  /** @returns the reason why there was no complete answer, or null. */
  async function ask(question: Question, { id, grpc }: StageBroker): Promise<string | null> {
    const askedAt = clock.monotonic();
    const where = `${id} was asked at ${inWords(askedAt - from)} for ${question.text}`;
    try {
      const answer = await question.ask(clients(grpc));
      others[answer.incomplete === null ? 'complete' : 'incomplete']++;
      // An acknowledgement at the very moment of the question may have come after it.
      const moment = askedAt - (question.isEventual ? EVENTUAL_MS : 0.001);
      if (answer.incomplete === null) count(question.kind, answer.check(declared(moment), moment), where);
      return answer.incomplete;
    } catch (error) {
      if (error instanceof VedetteError && REFUSALS.includes(error.code)) others.refused++;
      else wrong ??= `error in ${question.kind}: ${describeError(error)}\n${where}`;
      return describeError(error);
    }
  }

  async function insist(question: Question, broker: StageBroker): Promise<void> {
    let reason: string | null = null;
    const isOver = () => wrong !== null || stage.brokers.every(({ id }) => id !== broker.id);
    const isAnswered = async () => isOver() || (reason = await ask(question, broker)) === null;
    if (await eventually(clock, COMPLETE_MS, isAnswered, RETRY_MS)) return;
    wrong ??= `incomplete after healing: ${reason}\n${broker.id} was asked for ${question.text}, for ${inWords(COMPLETE_MS)}`;
  }

  /** Eventual questions go to the replicas of the broker itself, so each replica shows all its samples. */
  async function examine(broker: StageBroker, place: number, { length }: readonly StageBroker[]): Promise<void> {
    const [all, own] = [series(), random.fork(broker.id)];
    const hosts = [...new Set(all.map(({ host }) => host))].filter((_, at) => at % length === place);
    await insist(samplesOf(EVERYTHING, wholeRange(all)), broker);
    for (const host of hosts) await insist(rowsOf(host, wholeRange(all), true), broker);
    for (const question of model.lastQuestions.flatMap((draw) => draw() ?? [])) await insist(question, broker);
    for (const panel of panels) await insist(panel(), broker);
    for (const kind of KINDS) await insist(DRAWS[kind](all, own), broker);
    for (const kind of KINDS)
      for (let extra = 0; extra < EXTRA_QUESTIONS && compared[kind] === 0; extra++)
        await insist(DRAWS[kind](all, own), broker);
  }

  async function checkSubscriber(allowances: Allowances): Promise<void> {
    let comparison = subscriber.check(series(), allowances);
    const isRight = () => (comparison = subscriber.check(series(), allowances)).wrong === null;
    if (comparison.wrong !== null) await eventually(clock, COMPLETE_MS, isRight, 5 * RETRY_MS);
    count('subscription', comparison, `the dashboard reported ${subscriber.gaps.at(-1) ?? 'no gap'}`);
    if (!allowances.gaps && subscriber.gaps.length > 0) wrong ??= `a gap in the subscription: ${subscriber.gaps[0]}`;
  }

  return {
    begin() {
      from = clock.monotonic();
      const own = random.fork('meanwhile');
      const ofPanels = random.fork('panels');
      timer = repeat(clock, EVERY_MS, () => {
        const all = series();
        if (all.length === 0) return;
        asked.push(ask(DRAWS[pick(own, KINDS)](all, own), pick(own, stage.brokers)));
        if (panels.length < PANELS) panels.push(drawPanel(all, ofPanels));
        asked.push(ask(pick(ofPanels, panels)(), pick(ofPanels, stage.brokers)));
      });
    },
    async finish(allowances) {
      timer?.cancel();
      await Promise.all([...asked, sleep(clock, EVENTUAL_MS)]);
      if (series().length > 0) await Promise.all(stage.brokers.map(examine));
      if (wrong === null) await checkSubscriber(allowances);
      return { ...findingOf(wrong, compared, others), counts: { ...compared, ...others } };
    },
    stop() {
      timer?.cancel();
      subscriber.stop();
    },
  };
}

type Others = Record<'unknown' | 'complete' | 'incomplete' | 'refused', number>;

function findingOf(wrong: string | null, compared: Readonly<Record<string, number>>, others: Others): Finding {
  if (wrong !== null) return missed(wrong);
  const [idle] = Object.entries(compared).find(([, values]) => values === 0) ?? [];
  if (idle !== undefined) return missed(`nothing compared: the model knew no value of the ${idle}`);
  const text = (number: number) => number.toLocaleString('en');
  const values = Object.entries(compared).map(([kind, number]) => `${kind} ${text(number)}`);
  return met(
    `equal values: ${values.join(', ')}; the model could not know ${text(others.unknown)}\n` +
      `${others.complete} answers were complete, ${others.incomplete} said that they were not, ${others.refused} were refused`,
  );
}
