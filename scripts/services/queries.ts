// Completes the queries in a service's file.
import { parser } from '@prometheus-io/lezer-promql';
import { didYouMean } from '../../src/core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../src/core/base/errors.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';

/** Two servers of one host never share a line. */
const SERVER = 'job, server, port';
const RANGE = '[$__rate_interval]';

/** Fills in each `${NAME}`. A piece may use others, but not itself. @throws VedetteError */
export function withPieces(query: string, pieces: Readonly<Record<string, string>>): string {
  return query.replaceAll(/\$\{([A-Za-z]\w*)\}/g, (whole, name: string) => {
    const { [name]: piece, ...others } = pieces;
    if (piece !== undefined) return withPieces(piece, others);
    throw invalidArgument('promql', `${whole} is not in define${didYouMean(name, Object.keys(pieces), '')}`);
  });
}

/** Gives each selector the matcher `$host`, each aggregation the labels of a server, and each rate its range. @throws VedetteError */
export function chartQuery(written: string): string {
  const insertions: { at: number; text: string }[] = [];
  const insert = (at: number, text: string): number => insertions.push({ at, text });
  parser.parse(written).iterate({
    enter({ node }) {
      if (node.name === 'VectorSelector') {
        const matchers = node.getChild('LabelMatchers');
        if (matchers === null) insert(node.to, '{$host}');
        else insert(matchers.from + 1, '$host, ');
        const isRate = /\b(?:i?rate|increase)\(\s*$/.test(written.slice(0, node.from));
        if (isRate && node.parent?.name === 'FunctionCallBody') insert(node.to, RANGE);
      } else if (node.name === 'AggregateExpr') {
        const modifier = node.getChild('AggregateModifier');
        const labels = modifier?.getChild('By')?.nextSibling;
        if (labels) insert(labels.from + 1, `${SERVER}, `);
        else if (modifier === null) insert(node.firstChild?.to ?? 0, ` by (${SERVER}) `);
      }
    },
  });
  const query = insertions
    .sort((a, b) => a.at - b.at)
    .reduceRight((all, { at, text }) => all.slice(0, at) + text + all.slice(at), written);
  parsePromql(query.replaceAll('$host', 'instance="a"').replaceAll(RANGE, '[1m]'));
  return query;
}
