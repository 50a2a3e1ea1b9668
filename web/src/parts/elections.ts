// Elections in the recorded transitions of Raft members.
import type { Json } from './api.ts';

export type Transition = Pick<Json<'Transition'>, 'at' | 'from' | 'to'>;

export const isLeading = (state: string): boolean => state.startsWith('leader');
export const isElection = ({ from, to }: Transition): boolean => isLeading(to) && !isLeading(from);
