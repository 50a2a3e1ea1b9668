// Stands for a part that is created after one that calls it. Two parts that call each other need this, because one of them must be first.
//
//   const laterLeads = later<ShardLeaders>('the leaders of shards');
//   const shards = createShardReplicas({ claimOf: (shard) => laterLeads().claimOf(shard) });
//   const leads = laterLeads.set(createShardLeaders({ shards }));
import { AssertionError } from '../../core/base/assert.ts';

export interface Later<Part> {
  /** @throws AssertionError before `set`. So the earlier part may keep this function, but must not call it while it is created. */
  (): Part;
  /** @returns the part. */
  set<Created extends Part>(part: Created): Created;
}

export function later<Part extends object>(name: string): Later<Part> {
  let part: Part | null = null;

  function get(): Part {
    if (part === null) throw new AssertionError(`the broker has used ${name} before creating it`);
    return part;
  }

  function set<Created extends Part>(created: Created): Created {
    part = created;
    return created;
  }

  return Object.assign(get, { set });
}
