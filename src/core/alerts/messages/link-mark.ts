// Names an alert in links: to its own page, and to that of its host, check or cluster. Messages keep links, so the mark must never change.
import { hash32 } from '../../base/hash.ts';

/** An id has the labels of its alert, so it may be too long for a link. */
export const linkMark = (id: string): string => hash32(id).toString(36);
