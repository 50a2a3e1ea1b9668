// Names an alert in the link to the page of its host, check or cluster.
import { hash32 } from '../hash.ts';

/** An id has the labels of its alert, so it may be too long for a link. */
export const linkMark = (id: string): string => hash32(id).toString(36);
