// Finds out what has changed on the host of each alert that has just fired, and records it with the alert (core/alerts/causes/explanation.ts).
//
// Invariant: an alert is recorded and sent without it. The work fits into the time for which a message waits for more alerts anyway, and
// the notifier adds at most `waitMs`.
import { type AgreedAlert, alertId, explanationToProto } from '../../../core/alerts/alert-log.ts';
import { explanationOf, isExplainable, questionAbout, withFindings } from '../../../core/alerts/causes/explanation.ts';
import {
  announcedText,
  changeSourcesOf,
  concernedHost,
  lastChangeText,
  recentChangeText,
} from '../../../core/alerts/causes/recent-change.ts';
import { meansDown } from '../../../core/alerts/inhibitions/ties.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError, unavailable, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { FoundWaits } from '../../../core/host/waits/waited.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { withDeadline } from '../../../streams/run-work.ts';
import type { AlertContext } from '../context.ts';
import type { Waits } from './waits.ts';

export interface Explainer {
  /** Looks for alerts that have fired. It also does so every second. */
  wake(): void;
  isExplaining(alert: AgreedAlert): boolean;
  stop(): void;
}

interface Task {
  readonly alert: AgreedAlert;
  readonly rule: Rule;
  state: 'waiting' | 'asked' | 'failed' | 'done';
  attempts: number;
}

const { freshMs, atOnce, deadlineMs, attemptsMax, explainedMax, perEntryMax } = limits.alerts.explanations;
const CHECK_EVERY_MS = 1_000;

/** Says what the alert waits for, then what was changed, and then which series have moved. */
function wholeExplanation(
  ports: AlertContext,
  { alert, rule }: Task,
  answer: vedette.v1.IExplainResponse,
  waits: FoundWaits | null,
) {
  const sources = changeSourcesOf(ports.state.documents, (host) => ports.list.hosts().get(host));
  const found = explanationOf(alert, rule, answer, sources.hostOf(alert.host));
  const last = rule.isSymptom || meansDown(rule) ? lastChangeText(alert, sources) : '';
  const tied =
    recentChangeText(alert, rule, found, waits?.waitsFor ?? [], sources) || announcedText(alert, sources, last !== '');
  return withFindings(found, { waits, tied, last }, alert);
}

export function createExplainer(ports: AlertContext, chains: Waits): Explainer {
  const { clock } = ports;
  /** The alerts that have fired within `freshMs` and have no explanation, by id. */
  const tasks = new Map<string, Task>();
  const unrecorded: { readonly task: Task; readonly explained: vedette.v1.IAlertExplained }[] = [];
  let workers = 0;
  let isRecording = false;
  let isStopped = false;
  const isOn = () => !isStopped && ports.isLeading();

  const fail = (task: Task) => {
    task.state = ++task.attempts < attemptsMax ? 'failed' : 'done';
  };

  async function recordAll(): Promise<void> {
    if (isRecording) return;
    isRecording = true;
    while (unrecorded.length > 0) {
      const some = unrecorded.splice(0, perEntryMax);
      const alerts = some.map(({ explained }) => explained);
      const isRecorded = isOn() && (await ports.record({ alertsExplained: { alerts } }));
      for (const { task } of some)
        if (isRecorded) task.state = 'done';
        else fail(task);
    }
    isRecording = false;
  }

  async function explain(task: Task): Promise<void> {
    const { alert, rule } = task;
    task.state = 'asked';
    const deadline = { timeoutMs: deadlineMs, timedOut: () => unavailable('no answer in time') };
    try {
      const question = questionAbout(alert, rule, ports.list.hosts().get(alert.host));
      const [answer, waits] = await withDeadline(clock, deadline, (signal) =>
        Promise.all([
          isExplainable(alert, rule) ? ports.explain.find(question, signal) : { complete: true },
          chains.find(alert, rule, signal),
        ]),
      );
      const explanation = wholeExplanation(ports, task, answer, waits);
      if (explanation !== null) {
        unrecorded.push({ task, explained: { id: alertId(alert), explanation: explanationToProto(explanation) } });
        void recordAll();
      } else if (answer.complete === true) task.state = 'done';
      else fail(task);
    } catch (error) {
      // Expected errors come for many alerts at once. With one text, the log counts them instead of repeating them.
      ports.warn(
        `${error instanceof VedetteError ? 'an alert' : alertId(alert)} cannot be explained: ${describeError(error)}`,
      );
      fail(task);
    }
  }

  async function work(): Promise<void> {
    workers++;
    // The loop also finds the tasks that are added meanwhile.
    for (const task of tasks.values()) if (task.state === 'waiting' && isOn()) await explain(task);
    workers--;
  }

  function wake(): void {
    const alerts = isOn() ? [...ports.recorded().values()] : [];
    const now = clock.now();
    const fresh = alerts.filter(({ firedMs, explanation }) => firedMs > now - freshMs && explanation === undefined);
    if (fresh.length === 0) return tasks.clear();
    const room = explainedMax - alerts.filter(({ explanation }) => explanation !== undefined).length;
    const rules = ports.rules();
    const ids = new Set<string>();
    for (const alert of fresh) {
      const rule = rules.get(alert.rule);
      if (ids.size >= room || rule === undefined) continue;
      if (concernedHost(alert) === '' && alert.hold?.kind !== 'planned' && !chains.mayWait(alert, rule)) continue;
      ids.add(alertId(alert));
      const task = cached(tasks, alertId(alert), (): Task => ({ alert, rule, state: 'waiting', attempts: 0 }));
      if (task.state === 'failed') task.state = 'waiting';
    }
    for (const id of tasks.keys()) if (!ids.has(id)) tasks.delete(id);
    const waiting = [...tasks.values()].filter(({ state }) => state === 'waiting').length;
    for (let more = Math.min(waiting, atOnce - workers); more > 0; more--) void work();
  }

  const timer = repeat(clock, CHECK_EVERY_MS, wake);
  return {
    wake,
    isExplaining: (alert) => (tasks.get(alertId(alert))?.state ?? 'done') !== 'done',
    stop() {
      isStopped = true;
      timer.cancel();
    },
  };
}
