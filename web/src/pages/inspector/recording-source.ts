// A recording, from `GET /api/v1/recording` or from the lab.
import { fresh } from '../../answers/answer.ts';
import { victoriesIn, withReplacements } from './replaced.ts';
import type { Chart, Source } from './source.ts';
import type { Track, Transition } from './track.ts';
import type { Json } from '../../parts/api.ts';

export type Recording = Json<'Recording'>;

export function tracksOf({ machines, transitions }: Pick<Recording, 'machines' | 'transitions'>): Map<string, Track> {
  const byId = new Map<string, Transition[]>(machines.map(({ id }) => [id, []]));
  for (const { id, ...transition } of transitions) byId.get(id)?.push(transition);
  const won = victoriesIn([...byId].map(([id, own]) => ({ id, transitions: own })));
  return new Map(
    machines.map((machine) => {
      const own = withReplacements(byId.get(machine.id) ?? [], won(machine.id));
      const last = own.at(-1);
      return [machine.id, { ...machine, state: last?.to ?? '', since: last?.at ?? 0, transitions: own }];
    }),
  );
}

export function createRecordingSource(recording: Recording, chart: (name: string) => Promise<Chart>): Source {
  const tracks = tracksOf(recording);
  const { title, from, to, faults, messages, messagesLeftOut, failures = [], noMajority = [] } = recording;
  return {
    isLive: false,
    title,
    failures,
    noMajority,
    began: from,
    windowMs: null,
    span: () => [from, to],
    faults: () => faults,
    messages: () => messages,
    tracks: () => tracks,
    answer: () => fresh(null),
    problem: () => (messagesLeftOut === 0 ? null : `The last ${messagesLeftOut} messages are not in the recording.`),
    chart,
    context: async () => null,
  };
}
