// Reads the members of the control group from the brokers' statecharts: `BROKER/raft/control` of `GET /api/v1/machines/{id}`.
import { createSignal } from 'solid-js';
import { request } from '../../parts/api.ts';
import { type Transition } from '../../parts/elections.ts';
import { poll } from '../../parts/poll.ts';

export interface Member {
  readonly id: string;
  readonly transitions: readonly Transition[];
}

async function ask(id: string): Promise<Member | null> {
  try {
    const params = { id: `${id}/raft/control` };
    const { transitions } = await request('GET /api/v1/machines/{id}', { params });
    return { id, transitions };
  } catch {
    return null;
  }
}

/** @param ids the brokers to ask. Those that do not answer are left out. */
export function pollControlMembers(ids: () => readonly string[], everyMs: () => number) {
  const [members, setMembers] = createSignal<readonly Member[]>([]);
  poll(everyMs, async () => {
    const answers = await Promise.all(ids().map(ask));
    setMembers(answers.filter((member) => member !== null));
  });
  return { members };
}
