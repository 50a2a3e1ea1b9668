// The running system as the map knows it: its parts, their flows, and the story of its elections and faults.
import { createMemo } from 'solid-js';
import { AGENTS, REDIS } from '../../../../src/core/data/cluster/map-faults.ts';
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { eventsOf, type Fault, type Member, roleOf, silencesOf, type Wish } from '../../break-it/story.ts';
import { inOrder } from '../../parts/format.ts';
import { may } from '../../store/session.ts';
import { processOf } from '../inspector/track.ts';
import { createFaults } from './faults.ts';
import { brokerPart, dashboardParts, flowsOf, type Part, type Reading, sharedParts, unknownPart } from './parts.ts';
import { rateOf } from './rates.ts';
import { readHosts, readMap } from './readings.ts';
import { scenarioText } from './scenario-text.ts';

/** Flows are averaged over this time. */
const WINDOW_MS = 6_000;
const LANES_MS = 3_000;
const LAYOUT_MS = 30_000;
/** The faults with a button at each broker. A broker that has one does not answer. */
const OFFERED: readonly Fault[] = ['crash', 'pause'];

export function createSystem() {
  const faults = createFaults();
  const map = readMap();
  const pasts = createRouteAnswer('GET /api/v1/lanes', { everyMs: LANES_MS });
  const ring = createRouteAnswer('GET /api/v1/cluster/ring', { everyMs: LAYOUT_MS });
  const hosts = readHosts();
  const isSilent = createMemo(() => map().state !== 'fresh');
  const shards = () => lastValue(ring())?.shards ?? [];
  const silences = () =>
    lastValue(pasts())?.lanes.flatMap((one) => silencesOf(processOf(one.last.id), one, faults.acts()));
  const isStill = (id: string) => faults.of(id).some((fault) => OFFERED.includes(fault));
  /** The supervisor knows of a fault before a request to the broker has failed. */
  const brokers = createMemo(() =>
    (lastValue(map())?.brokers ?? [])
      .map((broker) => (isSilent() || isStill(broker.id) ? { ...broker, report: null } : broker))
      .sort((a, b) => inOrder(a.id, b.id)),
  );
  const readings = createMemo((before: readonly Reading[]) => {
    const now = lastValue(map());
    if (now === undefined || isSilent()) return [];
    return [
      ...before.filter(({ atMs }) => atMs < now.atMs && now.atMs - atMs < WINDOW_MS),
      { ...now, brokers: brokers() },
    ];
  }, []);
  const parts = createMemo((): ReadonlyMap<string, Part> => {
    const now = lastValue(map());
    if (now === undefined) return new Map();
    const reading = { ...now, brokers: brokers() };
    const others = Object.entries({ ...sharedParts(reading, hosts(), shards().length), ...dashboardParts(reading) });
    const checked = (part: Part) => (isSilent() && part.tone !== 'unknown' ? unknownPart(part.name, now.atMs) : part);
    return new Map([
      ...others.map(([key, part]) => [key, checked(part)] as const),
      ...brokers().map((broker) => [`broker/${broker.id}`, brokerPart(broker)] as const),
    ]);
  });
  const members = createMemo((): Member[] =>
    brokers().map(({ id, report, transitions }) => ({
      id,
      role: roleOf(report?.state ?? transitions.at(-1)?.to ?? ''),
      term: report?.term ?? 0,
      faults: isSilent() ? [] : faults.of(id),
      isWell: report !== null,
    })),
  );
  const changes = createMemo(() =>
    brokers()
      .flatMap(({ id, transitions }) => transitions.map((transition) => ({ id, ...transition })))
      .sort((a, b) => a.at - b.at),
  );
  const storage = createMemo(
    (before: string) => brokers().find(({ report }) => report)?.report?.health.storage.kind ?? before,
    'embedded',
  );

  return {
    parts,
    members,
    changes,
    map,
    ring,
    faults,
    hosts,
    isKnown: () => !isSilent(),
    isBusy: faults.change.isUnderWay,
    others: () => [
      { id: REDIS, name: 'Redis', faults: faults.of(REDIS) },
      { id: AGENTS, name: 'the flooded brokers', faults: faults.of(AGENTS) },
    ],
    flows: createMemo(() => brokers().map(({ id }) => flowsOf(readings(), id))),
    messages: (key: 'received' | 'pushed') => rateOf(readings().map(({ atMs, dashboard }) => [atMs, dashboard[key]])),
    events: createMemo(() => eventsOf(faults.acts(), changes(), silences())),
    offered: () => (faults.areAllowed() && may('admin') ? OFFERED.filter(faults.isPossible) : []),
    act: (...wishes: Wish[]) => void faults.change.run(wishes),
    save(): string {
      const replicas = Math.max(1, ...shards().map((shard) => shard.replicas.length));
      return scenarioText(faults.acts(), changes(), {
        brokers: brokers().length,
        shards: shards().length || 1,
        replicas,
        storage: storage(),
      });
    },
  };
}

export type System = ReturnType<typeof createSystem>;
