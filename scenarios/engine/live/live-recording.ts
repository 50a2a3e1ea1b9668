// Records a running cluster by polling its dashboard, as the inspector's page does. Each response covers the last 8 seconds, so nothing is
// lost unless the dashboard is silent for longer.
import { json } from 'node:stream/consumers';
import { httpRequest } from '../../../src/actors/transports/outgoing/http-client.ts';
import type { Chart } from '../../../src/actors/base/inspector/chart.ts';
import type { MachineList, TransitionList } from '../../../src/actors/base/inspector/machine-questions.ts';
import type { RecordedFault, RecordedMessage, Recording } from '../../../src/actors/base/inspector/recording.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { type MachineSummary, type RecordedTransition, withTerm } from '../../../src/streams/charts/inspector.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { askJson } from './http.ts';

export interface LiveRecording {
  fault(fault: RecordedFault): void;
  /** Asks one last time, and ends the recording. */
  finish(title: string): Promise<Recording>;
  stop(): void;
}

const EVERY_MS: Millis = 1_000;
const WITHIN = '8s';
const CHART_MS: Millis = 30_000;
/** The states in which a process of `vedette up` is dead, so that its statecharts are gone. */
const DEAD = /^(crashed|backingOff|stopped)/;

export function startLiveRecording(dashboard: string, clock: Clock): LiveRecording {
  const began = clock.now();
  const machines = new Map<string, MachineSummary>();
  const transitions = new Map<string, RecordedTransition>();
  let messages: RecordedMessage[] = [];
  const faults: RecordedFault[] = [];
  const charts = new Map<string, Promise<Chart | null>>();
  let isOver = false;

  async function askMachines(): Promise<void> {
    const { machines: listed } = await askJson<MachineList>(dashboard, '/api/v1/machines');
    for (const machine of listed) if (!machines.has(machine.id)) machines.set(machine.id, machine);
    for (const { machine } of listed) {
      if (charts.has(machine)) continue;
      const chart = askChart(dashboard, machine);
      charts.set(machine, chart);
      // If the request fails, the next poll repeats it.
      void chart.then((given) => given === null && charts.delete(machine));
    }
  }
  async function askTransitions(): Promise<void> {
    const answer = await askJson<TransitionList>(dashboard, `/api/v1/transitions?within=${WITHIN}`);
    for (const transition of answer.transitions)
      transitions.set(`${transition.id} ${transition.at} ${transition.from} ${transition.to}`, transition);
  }
  async function askMessages(): Promise<void> {
    const path = `/api/v1/messages?within=${WITHIN}`;
    const answer = await askJson<{ from: Millis; messages: RecordedMessage[] }>(dashboard, path);
    messages = [...messages.filter(({ sentAt }) => sentAt < answer.from), ...answer.messages];
  }
  /** If a request times out, the next response has what was missed. */
  const poll = () => Promise.allSettled([askMachines(), askTransitions(), askMessages()]);

  async function follow(): Promise<void> {
    while (!isOver) {
      await poll();
      await sleep(clock, EVERY_MS);
    }
  }
  void follow();

  return {
    fault: (fault) => void faults.push(fault),
    stop() {
      isOver = true;
    },
    async finish(title) {
      isOver = true;
      await poll();
      // The first responses include transitions from before the recording began.
      const all = [...transitions.values()].filter(({ at }) => at > began).sort((a, b) => a.at - b.at);
      const sent = messages.filter(({ sentAt }) => sentAt >= began);
      const drawn = await Promise.all(charts.values());
      const { messagesMax } = limits.inspector;
      return {
        title,
        faults,
        from: began,
        to: clock.now(),
        machines: [...machines.values()].map(({ id, kind, machine }) => ({ id, kind, machine })),
        transitions: withStartsAndEnds([...machines.values()], all, faults, began),
        messages: sent.slice(0, messagesMax),
        messagesLeftOut: Math.max(0, sent.length - messagesMax),
        charts: drawn.filter((chart) => chart !== null),
      };
    },
  };
}

/** Returns the chart, or null if the request fails. This may take long, because the dashboard also draws the chart. */
async function askChart(dashboard: string, name: string): Promise<Chart | null> {
  try {
    const url = `http://${dashboard}/api/v1/charts/${encodeURIComponent(name)}`;
    const { status, body } = await httpRequest({ method: 'GET', url }, { timeoutMs: CHART_MS });
    const { machine, root, arrows } = (await json(body)) as Chart;
    if (status !== 200) return null;
    return { machine, root, arrows };
  } catch {
    return null;
  }
}

/**
 * Adds the data that statecharts cannot report: their state when the recording began, and their end if their process was killed. The state
 * '' means that the statechart does not exist.
 */
function withStartsAndEnds(
  machines: readonly MachineSummary[],
  transitions: readonly RecordedTransition[],
  faults: readonly RecordedFault[],
  began: Millis,
): RecordedTransition[] {
  const deaths = [
    ...transitions.filter(({ id, to }) => id.startsWith('up/') && DEAD.test(to)),
    // For `vedette up`, a broker without power is only frozen.
    ...faults.flatMap(({ kind, on, from }) =>
      kind === 'power-off' ? on.map((id) => ({ id: `up/${id}`, at: from })) : [],
    ),
  ];
  const lives = machines.flatMap(({ id, state, since, term }) => {
    const own = transitions.filter((transition) => transition.id === id);
    // `state` is the state in which the statechart was first seen. If earlier transitions are known, the first one has its initial state.
    const [early] = own.filter(({ at }) => at <= since);
    const [at, first] = early === undefined ? [Math.max(began, since), state] : [began, early.from];
    const beginning =
      first === '' ? [] : [{ id, at, event: 'seen', from: '', to: first, ...(!early && withTerm({ term })) }];
    const whole = [...beginning, ...own];
    const ends = deaths.flatMap(({ id: process, at }) => {
      const last = whole.findLast((transition) => transition.at <= at);
      const diedWithProcess = id.startsWith(`${process.slice('up/'.length)}/`) && last !== undefined && last.to !== '';
      return diedWithProcess ? [{ id, at, event: 'process died', from: last.to, to: '' }] : [];
    });
    return [...whole, ...ends];
  });
  return lives.sort((a, b) => a.at - b.at);
}
