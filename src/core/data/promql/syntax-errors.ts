import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { SourceRange } from './syntax.ts';

/** `1:5`, the line and column, as Prometheus writes them. */
export function positionOf(text: string, { from }: Pick<SourceRange, 'from'>): string {
  const before = text.slice(0, from).split('\n');
  return `${before.length}:${(before.at(-1)?.length ?? 0) + 1}`;
}

export const promqlError = (text: string, place: Pick<SourceRange, 'from'>, message: string): VedetteError =>
  invalidArgument('query', `${positionOf(text, place)}: parse error: ${message}`);

export const unsupported = (what: string, reason = ''): VedetteError =>
  new VedetteError('UNIMPLEMENTED', `${what} is not supported${reason === '' ? '' : `: ${reason}`}`, {
    field: 'query',
  });

export const tooDeep = (text: string, place: Pick<SourceRange, 'from'>): VedetteError =>
  promqlError(
    text,
    place,
    `the query has more than ${limits.promql.depthMax} levels of operators and parentheses: split it up`,
  );
