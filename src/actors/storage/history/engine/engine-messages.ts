// Messages between a broker and the child process of its history.
import { type ErrorCode, VedetteError } from '../../../../core/base/errors.ts';
import type { HistoryEngine } from './history-engine.ts';

export interface EngineCall {
  readonly number: number;
  readonly method: keyof HistoryEngine;
  readonly args: readonly unknown[];
}

export interface EngineAnswer {
  readonly number: number;
  readonly result?: unknown;
  readonly error?: { readonly code: ErrorCode; readonly message: string; readonly field?: string };
}

export function errorToMessage(error: unknown): NonNullable<EngineAnswer['error']> {
  if (!(error instanceof VedetteError)) return { code: 'INTERNAL', message: String(error) };
  const { code, message, field } = error;
  return { code, message, ...(field === undefined ? {} : { field }) };
}

export const errorFromMessage = ({ code, message, field }: NonNullable<EngineAnswer['error']>): VedetteError =>
  new VedetteError(code, message, field === undefined ? {} : { field });
