// Reads the members of the control group from the brokers' statecharts: `BROKER/raft/control` of `GET /api/v1/machines/{id}`.
import { createSignal } from 'solid-js';
import { request } from '../../parts/api.ts';
import { type Transition } from '../../parts/elections.ts';
import { poll } from '../../parts/poll.ts';

export interface Member {
  readonly id: string;
  /** `follower`, `leader.serving` … */
  readonly state: string;
  readonly since: number;
  readonly term: number;
  /** The leader that it follows. */
  readonly leader: string | null;
  /** The brokers that voted for it in its last election or pre-vote. */
  readonly votes: readonly string[];
  /** The brokers that vote in the control group: five at most. */
  readonly voters: readonly string[];
  readonly transitions: readonly Transition[];
}

/** The fields of the Raft statechart's context that the page reads. */
interface Context {
  readonly term: number;
  readonly leader: string | null;
  readonly configurations: readonly { readonly configuration: { readonly voters: readonly string[] } }[];
  readonly campaign: { readonly votes: Readonly<Record<string, boolean>> } | null;
}

async function ask(id: string): Promise<Member | null> {
  try {
    const params = { id: `${id}/raft/control` };
    const { state, since, transitions, context } = await request('GET /api/v1/machines/{id}', { params });
    const { term, leader, campaign, configurations } = context as Context;
    const votes = Object.entries(campaign?.votes ?? {}).flatMap(([voter, isYes]) => (isYes ? [voter] : []));
    const voters = configurations.at(-1)?.configuration.voters ?? [];
    return { id, state, since, term, leader, votes, voters, transitions };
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
