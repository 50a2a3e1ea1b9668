// Names a schema by its content. Stored data depends on it. Agents load this file, too, so it must import little.
import { createHash } from 'node:crypto';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';

export function hashOf(series: readonly SeriesDefinition[]): string {
  const text = JSON.stringify(series.map(({ metric, labels, unit, kind }) => [metric, labels, unit, kind]));
  return createHash('sha256').update(text).digest().toString('latin1', 0, 8);
}
