// The values of a made-up service, as untidy as the scenario asks. Each of its pods has a counter of jobs, and the length of a queue.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import type { Quirk, Workload } from '../format/workload.ts';
import type { Labels } from '../model/model.ts';

export interface Reading {
  readonly name: 'jobs' | 'queue';
  /** The same object as long as the pod lives. */
  readonly labels: Labels;
  readonly value: number;
}

interface Pod {
  readonly labels: Labels;
  jobs: number;
  queue: number;
  /** The number of readings that it will still miss. */
  silence: number;
}

/** Labels that break code which joins or quotes them carelessly. The first two look equal if they are joined with commas. */
const ODD_LABELS: readonly Labels[] = [
  { a: '1,b=2' },
  { a: '1', b: '2' },
  { path: 'C:\\temp\\"new"\n{x}' },
  { city: 'Zürich 東京 🌧' },
  { query: "'; drop table samples; --%_*?" },
  { 'k8s.namespace': 'shop' },
  { constructor: ' ', Upper: '\t' },
  { long: 'x'.repeat(300) },
];

/** Returns a function that says at random whether a quirk of the workload happens now. */
export const chancesOf =
  ({ untidy }: Workload, random: Random) =>
  (quirk: Quirk, chance: number): boolean =>
    untidy.includes(quirk) && random.next() < chance;

/** Returns a function that takes the next readings. */
export function createReadings(workload: Workload, random: Random): () => Reading[] {
  const happens = chancesOf(workload, random);
  const oddFrom = random.integer(0, ODD_LABELS.length - 1);
  let born = 0;

  function newPod(): Pod {
    const odd = happens('labels', 1) ? ODD_LABELS[(oddFrom + born) % ODD_LABELS.length] : undefined;
    // With odd labels, only these tell neighbours apart.
    const pod = `pod-${odd === undefined ? born : Math.floor(born / 2)}`;
    born++;
    return { labels: { ...odd, pod }, jobs: pick(random, [0, 3, 1e6]), queue: 0, silence: 0 };
  }

  const pods = Array.from({ length: workload.metrics }, newPod);
  return () =>
    pods.flatMap((old, at): Reading[] => {
      const pod = happens('churn', 0.03) ? newPod() : old;
      pods[at] = pod;
      pod.jobs = (happens('resets', 0.05) ? 0 : pod.jobs) + random.integer(0, 9);
      if (random.next() < 0.7) pod.queue = random.integer(-20, 120) / 10;
      if (pod.silence === 0 && happens('gaps', 0.04)) pod.silence = pick(random, [1, 2, 5, 25]);
      if (pod.silence > 0) {
        pod.silence--;
        return [];
      }
      return [
        { name: 'jobs', labels: pod.labels, value: pod.jobs },
        { name: 'queue', labels: pod.labels, value: happens('nan', 0.03) ? Number.NaN : pod.queue },
      ];
    });
}

/** The times of the samples that a sender has from before the run, oldest first. */
export function pastTimes(workload: Workload, now: Millis, random: Random): Millis[] {
  const { pastMs, pastEveryMs } = workload;
  const happens = chancesOf(workload, random);
  const times: Millis[] = [];
  for (let time = Math.ceil((now - pastMs) / pastEveryMs) * pastEveryMs; time < now - 1; time += pastEveryMs) {
    times.push(time);
    if (happens('gaps', 0.02)) time += pastEveryMs * random.integer(1, 30);
  }
  return pastMs === 0 ? [] : times;
}
