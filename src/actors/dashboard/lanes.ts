// Remembers the past of the control group's members, because a broker that has died cannot tell it. Each round asks for one state, and only
// a change costs more.
import { limits } from '../../core/base/limits.ts';
import { type Past, UNKNOWN, withAnswer, withSilence } from '../../core/data/cluster/machine-past.ts';
import { TRANSITIONS_KEPT } from '../../streams/charts/inspector.ts';
import { poll, type Polling } from '../../streams/time/poll.ts';
import type { Json } from '../base/api/table/json.ts';
import type { AskMachines, MachineList, OtherProcess } from '../base/inspector/machine-questions.ts';
import { machinesOf } from './brokers/broker-machines.ts';
import type { MachinePorts } from './machines.ts';

export interface Lanes extends Polling {
  list(): Past[];
}

const { laneMs, singleLaneMs, keptForMs } = limits.inspector;

async function changesOf({ ask }: OtherProcess, id: string): Promise<Past['transitions']> {
  const { startedAt, state, transitions } = (await ask({ about: 'machine', id })) as Json<'MachineDetail'>;
  // A full list may have lost its oldest transitions, so it does not tell in which state the member started.
  if (startedAt === undefined || transitions.length >= TRANSITIONS_KEPT) return transitions;
  return [{ at: startedAt, event: 'started', from: '', to: transitions[0]?.from ?? state }, ...transitions];
}

export function keepLanes({ pool, fetchJson, clock }: MachinePorts, askAll: AskMachines): Lanes {
  const lanes = new Map<string, Past>();
  /** The brokers whose answer is awaited. One that hangs must not delay the others. */
  const awaited = new Set<string>();

  /** Resolves to true if the member has changed its state or term. */
  async function look(broker: OtherProcess): Promise<boolean> {
    const id = `${broker.name}/raft/control`;
    const past = lanes.get(broker.name);
    const from = clock.now();
    awaited.add(broker.name);
    try {
      const [last] = ((await broker.ask({ about: 'machines', filter: { kind: 'raft', q: id } })) as MachineList)
        .machines;
      if (last === undefined) throw new Error(`${id} does not run`);
      const isChanged = last.since !== past?.last.since || last.term !== past.last.term;
      const changes = isChanged ? await changesOf(broker, id) : [];
      lanes.set(broker.name, withAnswer(past, last, changes, { from, to: clock.now() }));
      return isChanged;
    } catch {
      const unseen = { id, kind: 'raft', machine: 'raft', state: UNKNOWN, since: from };
      lanes.set(broker.name, withSilence(past ?? { last: unseen, seenAt: from, transitions: [], gaps: [] }));
      return false;
    } finally {
      awaited.delete(broker.name);
    }
  }

  async function round(): Promise<void> {
    for (const name of lanes.keys()) if (!pool.brokers.some(({ id }) => id === name)) lanes.delete(name);
    const due = pool.brokers.filter(({ id }) => !awaited.has(id));
    const changed = await Promise.all(due.map((broker) => look(machinesOf(broker, fetchJson))));
    // The dashboard keeps the votes of this answer, so they outlive the brokers that saw them.
    if (changed.includes(true)) await askAll({ about: 'messages', withinMs: keptForMs }).catch(() => null);
  }

  const pauseMs = (): number => (pool.brokers.length === 1 ? singleLaneMs : laneMs * Math.max(1, pool.brokers.length));
  const { stop } = poll(clock, { pauseMs, first: laneMs }, async () => void round());
  return { list: () => [...lanes.values()], stop };
}
