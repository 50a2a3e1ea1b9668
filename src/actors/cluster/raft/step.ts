// The effects of one step of the statechart, collected until its end.
import type { LogIndex } from '../../../core/base/ids.ts';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import type { LogWrite } from '../../base/stores/log/log-store.ts';

export type SendParams = Extract<RaftEffect, { type: 'send' }>['params'];

type Write = { -readonly [Key in keyof LogWrite]: LogWrite[Key] };

export interface Step {
  write: Write | null;
  readonly sends: SendParams[];
  committed: LogIndex | null;
}

export const newStep = (): Step => ({ write: null, sends: [], committed: null });
