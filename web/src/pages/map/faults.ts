// Crashes, freezes and heals brokers, and polls their state: `/api/v1/faults` in docs/protocol.md.
import { createMemo, createSignal } from 'solid-js';
import type { Act, ActKind, Fault } from '../../break-it/story.ts';
import { messageOf, request } from '../../parts/api.ts';
import { createPolled } from '../../parts/polled.ts';

const EVERY_MS = 1_000;
const RARELY_MS = 60_000;

const FAULTS: Readonly<Record<string, readonly Fault[]>> = {
  crashing: ['crash'],
  halting: ['crash'],
  failed: ['crash'],
  crashed: ['crash'],
  frozen: ['pause'],
};

export function createFaults() {
  const { answer, load } = createPolled(
    () => request('GET /api/v1/faults'),
    (last) => (last?.brokers.length === 0 ? RARELY_MS : EVERY_MS),
  );
  const [problem, setProblem] = createSignal<string | null>(null);
  const acts = createMemo(() => {
    const last = new Map<string, string>();
    return (answer()?.injected ?? []).flatMap(({ atMs: at, id, fault }): Act[] => {
      const before = last.get(id) ?? 'heal';
      last.set(id, fault);
      if (fault === before) return [];
      if (fault === 'heal') return [{ at, id, kind: before === 'freeze' ? 'resume' : 'start' }];
      return [{ at, id, kind: fault === 'freeze' ? 'pause' : 'crash' }];
    });
  });
  return {
    acts,
    problem,
    areAllowed: () => (answer()?.brokers.length ?? 0) > 0,
    of: (id: string) => FAULTS[answer()?.brokers.find((broker) => broker.id === id)?.state ?? ''] ?? [],
    async inject(kind: ActKind, id: string): Promise<void> {
      const fault = kind === 'crash' ? kind : kind === 'pause' ? 'freeze' : 'heal';
      const sent = request('PUT /api/v1/faults/{id}', { params: { id }, body: { fault } });
      setProblem(await sent.then(() => null, messageOf));
      await load();
    },
  };
}
