// Requests for statecharts. The dashboard forwards them to all brokers and to `vedette up`, and draws the charts.
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import { isVote } from '../../streams/charts/message-log.ts';
import type { Chart } from '../base/inspector/chart.ts';
import {
  type AskMachines,
  answerMachines,
  gatherMachines,
  type MachineList,
  type OtherProcess,
  type SeenMessages,
} from '../base/inspector/machine-questions.ts';
import { pairMessages } from '../base/inspector/pair-messages.ts';
import { machinesOf } from './brokers/broker-machines.ts';
import type { BrokerPool } from './brokers/broker-pool.ts';
import type { FetchJson } from './cluster-routes.ts';
import type { Json } from '../base/api/table/json.ts';

/** A message that arrived in the requested time may have been sent this long before it. */
const TRANSIT_MS: Millis = 1_000;

export interface MachinePorts {
  readonly pool: BrokerPool;
  readonly fetchJson: FetchJson;
  /** Asks `vedette up` for its statecharts. Null if it did not start this dashboard. */
  readonly askSupervisor: AskMachines | null;
  readonly drawChart: (chart: Chart) => Promise<string>;
  readonly inspector: Inspector;
  readonly clock: Clock;
}

export function askAllProcesses({
  pool,
  fetchJson,
  askSupervisor,
  drawChart,
  inspector,
  clock,
}: MachinePorts): AskMachines {
  const others = (): OtherProcess[] => [
    ...pool.brokers.map((broker) => machinesOf(broker, fetchJson)),
    ...(askSupervisor === null ? [] : [{ name: 'up', ask: askSupervisor }]),
  ];
  const ask = gatherMachines(async (question) => answerMachines(inspector, clock, question), others);

  /** Each definition is drawn once. */
  const drawings = new Map<string, Promise<string>>();
  function draw(chart: Chart): Promise<string> {
    const definition = JSON.stringify(chart);
    let drawing = drawings.get(definition);
    if (drawing === undefined) {
      drawing = drawChart(chart);
      drawing.catch(() => drawings.delete(definition));
      drawings.set(definition, drawing);
    }
    return drawing;
  }

  /** Recent messages. They are cached because a dead broker cannot report which ones it received, so they would look lost. */
  let cached: ReadonlyMap<string, SeenMessages['seen'][number]> = new Map();

  async function askMessages(withinMs: Millis): Promise<Json<'MessageList'>> {
    const from = clock.now() - withinMs;
    const extendedMs = Math.min(withinMs + TRANSIT_MS, limits.inspector.withinMaxMs);
    const { seen, complete } = (await ask({ about: 'messages', withinMs: extendedMs })) as SeenMessages;
    const all = new Map([...cached, ...seen.map((message) => [Object.values(message).join(' '), message] as const)]);
    const { keptForMs, votesKeptMax } = limits.inspector;
    const votes = [...all].filter(([, message]) => isVote(message)).sort(([, a], [, b]) => a.at - b.at);
    const recent = [...all].filter(([, { at }]) => at >= clock.now() - keptForMs);
    cached = new Map([...votes.slice(-votesKeptMax), ...recent]);
    return { from, messages: pairMessages([...all.values()]).filter(({ sentAt }) => sentAt >= from), complete };
  }

  return async (question) => {
    if (question.about === 'messages') return askMessages(question.withinMs);
    const at = clock.now();
    const answer = await ask(question);
    if (question.about === 'machines') return { ...(answer as MachineList), at } satisfies MachineList;
    return question.about === 'chart'
      ? ({ ...(answer as Chart), svg: await draw(answer as Chart) } satisfies Json<'DrawnChart'>)
      : answer;
  };
}
