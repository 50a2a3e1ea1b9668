// Keeps the documents about names (core/features/names/host-names.ts).
//
//   samples for a local name ─▶ place-samples.ts ─┐
//   an agent's new name ──────▶ rename-intake.ts ─┼─▶ control group ─▶ intakes, shards, lists of hosts, aggregates
//   the leader's rounds ─┬────▶ join-twins.ts ────┤
//                        └────▶ forget-names.ts ──┘
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import { poll } from '../../../streams/time/poll.ts';
import { createNameForgetter } from './forget-names.ts';
import { createTwinJoiner } from './join-twins.ts';
import { createNameStore, type NamePorts } from './name-store.ts';
import { createPlaceSamples } from './place-samples.ts';
import { createRenameIntake, undoRenames } from './rename-intake.ts';

export type Names = ReturnType<typeof startNames>;

export function startNames(ports: NamePorts & { readonly isLeading: () => boolean }) {
  const store = createNameStore(ports);
  const joinTwins = createTwinJoiner(store);
  const forgetNames = createNameForgetter(store);
  const report = createProblemLog('updating the names of hosts and exporters', ports, LASTING_MS);

  async function round(): Promise<string> {
    await undoRenames(store);
    // This comes first, because joining fails if there is no room.
    await forgetNames();
    await joinTwins();
    return '';
  }

  const { stop } = poll(ports.clock, { everyMs: limits.names.everyMs }, async () => {
    if (ports.isLeading() && store.hasFormat()) report(await round().catch(describeError));
  });
  return { place: createPlaceSamples(store), renameHost: createRenameIntake(store), stop };
}
