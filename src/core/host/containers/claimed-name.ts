// Any user can write a journal entry with CONTAINER_NAME, call a process conmon, or give a control group the id of a container. So a
// container has its plain name only if root, or the user who reads the logs, has made the claim. Any other is called NAME@UID.
import { lastingName } from './container.ts';

/** Stands for a writer who is not known. */
export const NOBODY = 65_534;
/** A label that is cut must not lose its suffix. */
const NAME_LENGTH_MAX = 100;

/** Returns `@UID`, or '' for a user who is believed. */
export const suffixOf = (uid: number, ownUid = 0): string => (uid === 0 || uid === ownUid ? '' : `@${uid}`);

/** A user's name keeps only the characters that engines allow, because keys are joined with others, such as a line break. */
export function claimedName(name: string, suffix: string): string {
  const lasting = lastingName(name);
  if (suffix === '' || name === '') return lasting;
  return lasting.slice(0, NAME_LENGTH_MAX).replaceAll(/[^\w.-]/g, '_') + suffix;
}

/** The container of an entry in the journal, or ''. @param uid its field `_UID`, which no writer can set. */
export const containerOfEntry = (name: string, uid: string, ownUid?: number): string =>
  name === '' ? '' : claimedName(name, suffixOf(uid === '' ? NOBODY : Number(uid), ownUid));
