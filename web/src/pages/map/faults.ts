// Breaks and heals the parts of the map, and reads their state: `/api/v1/faults`.
import { createMemo } from 'solid-js';
import { REDIS } from '../../../../src/core/data/cluster/map-faults.ts';
import { freshValue, lastValue } from '../../answers/answer.ts';
import { createChange } from '../../answers/change.ts';
import { type Act, type ActKind, endings, type Fault, type Wish } from '../../break-it/story.ts';
import { type Json, request } from '../../parts/api.ts';
import { readFaults } from '../inspector/live-source.ts';

/** The names of acts in the API. All other acts heal. */
const NAMES: Readonly<Partial<Record<ActKind, Json<'ProcessFault'>['fault']>>> = {
  crash: 'crash',
  stop: 'crash',
  pause: 'freeze',
  cut: 'isolate',
  memory: 'memory',
  flood: 'flood',
  empty: 'empty',
};

/** @param name of a fault in the API, or of the state of a process. */
function faultOf(id: string, name = ''): Fault | undefined {
  if (/^(crash|halt|failed)/.test(name)) return id === REDIS ? 'stop' : 'crash';
  return name === 'frozen' ? 'pause' : (Object.keys(endings) as Fault[]).find((fault) => NAMES[fault] === name);
}

const send = ({ kind, id }: Wish) =>
  request('PUT /api/v1/faults/{id}', { params: { id }, body: { fault: NAMES[kind] ?? 'heal' } });

export function createFaults() {
  const answer = readFaults();
  const last = () => lastValue(answer());
  const now = () => freshValue(answer());
  const acts = createMemo(() => {
    const lasting = new Map<string, Fault | undefined>();
    return (last()?.injected ?? []).flatMap(({ atMs: at, id, fault: name }): Act[] => {
      if (name === 'empty') return [{ at, id, kind: name }];
      const before = lasting.get(id);
      const fault = faultOf(id, name);
      lasting.set(id, fault);
      const kind = fault ?? (before && endings[before]);
      return kind === undefined || fault === before ? [] : [{ at, id, kind }];
    });
  });
  const stateOf = (id: string) => [now()?.redis, ...(now()?.brokers ?? [])].find((one) => one?.id === id)?.state;
  return {
    answer,
    acts,
    stateOf,
    change: createChange((wishes: readonly Wish[]) => Promise.all(wishes.map(send))),
    areAllowed: () => (last()?.brokers.length ?? 0) > 0,
    isPossible: (fault: Fault) => fault !== 'pause' || last()?.canFreeze !== false,
    areAllowedInside: () => last()?.allowsFaults === true,
    of: (id: string): Fault[] => [faultOf(id, stateOf(id)) ?? faultOf(id, now()?.active?.[id]) ?? []].flat(),
  };
}
