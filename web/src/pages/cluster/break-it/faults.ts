// Crashes, freezes and heals brokers, and polls their state: `/api/v1/faults` in docs/protocol.md.
import { createSignal } from 'solid-js';
import { type Json, messageOf, request } from '../../../parts/api.ts';
import { poll } from '../../../parts/poll.ts';

export type Fault = 'crash' | 'freeze' | 'heal';
export type Condition = 'well' | 'starting' | 'crashed' | 'frozen';

type Answer = Json<'BreakableBrokers'>;

const EVERY_MS = 1_000;

const CONDITIONS: Readonly<Record<string, Condition>> = {
  ready: 'well',
  crashing: 'crashed',
  halting: 'crashed',
  failed: 'crashed',
  crashed: 'crashed',
  frozen: 'frozen',
};

export interface Faults {
  /** The state of each broker. Empty if the cluster does not allow faults. */
  readonly conditions: () => ReadonlyMap<string, Condition>;
  readonly problem: () => string | null;
  /** Returns false if the request failed. `problem` has the reason. */
  inject(id: string, fault: Fault): Promise<boolean>;
}

export function createFaults(): Faults {
  const [conditions, setConditions] = createSignal<ReadonlyMap<string, Condition>>(new Map());
  const [problem, setProblem] = createSignal<string | null>(null);
  let changes = 0;

  const take = ({ brokers }: Answer) =>
    setConditions(new Map(brokers.map(({ id, state }) => [id, CONDITIONS[state] ?? 'starting'])));

  poll(
    () => EVERY_MS,
    async () => {
      const before = changes;
      const answer = await request('GET /api/v1/faults').catch(() => null);
      // A response to a request from before the change is outdated.
      if (answer !== null && before === changes) take(answer);
    },
  );

  return {
    conditions,
    problem,
    async inject(id, fault) {
      changes++;
      try {
        take(await request('PUT /api/v1/faults/{id}', { params: { id }, body: { fault } }));
        setProblem(null);
        return true;
      } catch (error) {
        setProblem(messageOf(error));
        return false;
      }
    },
  };
}
