// A query for every function, aggregation and operator of PromQL. They are made from the evaluator's own tables, so a new one is included.
import { ACCUMULATORS } from '../../src/core/data/promql/accumulators.ts';
import { SELECTING } from '../../src/core/data/promql/aggregate.ts';
import { OPERATORS } from '../../src/core/data/promql/binary.ts';
import { SIGNATURES } from '../../src/core/data/promql/functions.ts';
import { SET_OPERATORS } from '../../src/core/data/promql/syntax.ts';

export interface Operands {
  /** Series with the labels `instance` and `le`, which together tell them apart. */
  readonly vector: string;
  /** Each function of a range gets a query for each of these. */
  readonly ranges: readonly string[];
}

const TEXTS: Readonly<Record<string, readonly string[]>> = {
  label_replace: ['"copy"', '"$1-$2"', '"instance"', '"(.*)-(.*)"'],
  label_join: ['"copy"', '"-"', '"instance", "le"'],
};

export function everyQuery({ vector, ranges }: Operands): string[] {
  const calls = Object.entries(SIGNATURES).flatMap(([name, { args }]) =>
    (args.includes('matrix') ? ranges : ['']).map((range) => {
      const texts = [...(TEXTS[name] ?? [])];
      const byType = { vector, matrix: range, scalar: '0.5' };
      return `${name}(${args.map((type) => (type === 'string' ? (texts.shift() ?? '"instance"') : byType[type])).join(', ')})`;
    }),
  );
  const aggregations = [
    ...Object.keys(ACCUMULATORS).map((op) => `${op}(${op === 'quantile' ? '0.5, ' : ''}${vector})`),
    ...[...SELECTING].map((op) => `${op}(5, ${vector})`),
    `count_values("value", ${vector} > bool 0)`,
    `sum without (le) (${vector})`,
  ];
  const operations = [
    ...[...Object.keys(OPERATORS), ...SET_OPERATORS].map((op) => `${vector} ${op} ${vector}`),
    `-${vector}`,
    `${vector} * 2`,
    `${vector} / on () group_left sum(${vector})`,
    `${vector} + fill (0) (${vector} > 5)`,
  ];
  return [...calls, ...aggregations, ...operations];
}
