// Deletes a receiver, and takes its name out of rotations and rules, so that a later one of that name inherits nothing.
// These are ordinary changes of documents, which brokers of every release apply alike.
import { withoutMember } from '../../../core/alerts/on-call/rotation.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { isSameJson } from '../../../core/base/collections.ts';
import type { AlertStores } from '../documents.ts';

/** Returns false if nothing had to change. */
async function removeUses(name: string, { receivers, rules }: AlertStores): Promise<boolean> {
  const ofRotations = receivers.entries().flatMap(({ name: other, version, value }) => {
    if (value.rotation === undefined) return [];
    const rotation = withoutMember(value.rotation, name);
    return isSameJson(rotation, value.rotation) ? [] : receivers.write(other, { ...value, rotation }, version);
  });
  const ofRules = rules.entries().flatMap(({ name: rule, version, value }) => {
    const to = value.to.filter((other) => other !== name);
    // Without any name, the rule would go to all receivers.
    return to.length === 0 || to.length === value.to.length ? [] : rules.write(rule, { ...value, to }, version);
  });
  return (await Promise.all([...ofRotations, ...ofRules])).length > 0;
}

/**
 * The receiver goes first: outside its rotations, it would get every alert. The rest is removed even if the receiver is gone, so a second
 * call completes one that has failed.
 */
export async function removeReceiver(name: string, stores: AlertStores): Promise<Receiver | undefined> {
  let removed: Receiver | undefined;
  let missing: VedetteError | undefined;
  try {
    removed = await stores.receivers.remove(name);
  } catch (error) {
    if (!(error instanceof VedetteError && error.code === 'NOT_FOUND')) throw error;
    missing = error;
  }
  const wasUsed = await removeUses(name, stores).catch((error: unknown) => {
    if (!(error instanceof VedetteError)) throw error;
    throw new VedetteError(
      error.code,
      `the receiver ${JSON.stringify(name)} is deleted, but rotations or rules may still name it: ${error.message}. Delete it again`,
    );
  });
  if (missing !== undefined && !wasUsed) throw missing;
  return removed;
}
