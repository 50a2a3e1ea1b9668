// Finds the containers that were made anew: from another image, or a service from the same one, as after a change of its settings.
// The id of the image counts, because a tag such as `latest` stays.
import { type Container, lastingName } from '../../../../core/host/containers/container.ts';
import { SAME_IMAGE } from '../../../../core/features/annotations/host-change.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type FinderPorts, type Look, openMemory } from './finder.ts';

type Imaged = Pick<Container, 'id' | 'name' | 'image' | 'imageId' | 'createdMs' | 'use'>;
export type ListImages = () => Promise<readonly Imaged[]>;

type Seen = readonly [id: string, image: string, imageId: string, createdMs: Millis];

export function findImages({ file, found }: FinderPorts, list: ListImages): Look {
  const memory = openMemory<[string, Seen][]>(file);
  /** By the name of the container. */
  const seen = new Map(memory.load() ?? []);
  return async () => {
    const containers = (await list()).filter(({ imageId, use }) => imageId && use !== 'pod' && use !== 'attached');
    let hasNews = false;
    for (const { id, name: fullName, image, imageId = '', createdMs: atMs, use } of containers) {
      const name = lastingName(fullName);
      const [idBefore, imageBefore, imageIdBefore, beforeMs = 0] = seen.get(name) ?? [];
      // Swarm keeps the earlier containers of a task.
      if (id === idBefore || (atMs < beforeMs && containers.some((one) => one.id === idBefore))) continue;
      if (imageIdBefore !== undefined && (imageIdBefore !== imageId || use === 'service')) {
        const images = image === imageBefore ? `(${image}, ${imageId})` : `(${image}, before ${imageBefore})`;
        const detail = imageIdBefore === imageId ? SAME_IMAGE : images;
        const things = [{ name, verb: 'replaced', detail, atMs: Math.round(atMs) }] as const;
        found({ kind: 'image', key: id, atMs: Math.round(atMs), things, count: 1 });
      }
      seen.delete(name);
      seen.set(name, [id, image, imageId, atMs]);
      hasNews = true;
    }
    if (!hasNews) return;
    const present = new Set(containers.map(({ name }) => lastingName(name)));
    for (const name of seen.keys())
      if (seen.size > limits.hostChanges.containersMax && !present.has(name)) seen.delete(name);
    memory.save([...seen]);
  };
}
