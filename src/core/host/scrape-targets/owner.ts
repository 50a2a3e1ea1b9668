// Chooses the agent that scrapes a target, by rendezvous hashing: of the live agents that have the target, the one with the highest rank.
// So only the targets of an agent that comes or goes move. Agents of different releases share a group, so the ranks must never change.
import { invalidArgument } from '../../base/errors.ts';
import { hash32 } from '../../base/hash.ts';

/** @throws VedetteError INVALID_ARGUMENT */
export function checkGroupName(name: string, field: string, shown = field): void {
  if (/^[\w.-]{1,64}$/.test(name)) return;
  const given = JSON.stringify(name.slice(0, 100));
  throw invalidArgument(field, `${shown} must be 1 to 64 letters, digits, and the signs _ . -, not ${given}`);
}

/** True if `one` comes before `other` as the owner of the target with this key. */
export function outranks(key: string, one: string, other: string): boolean {
  const lead = hash32(`${one} ${key}`) - hash32(`${other} ${key}`);
  return lead === 0 ? one < other : lead > 0;
}
