// Names the metrics that nobody reports, if a query has no series. Without that, a typo looks like a quiet system.
import { createMemo, For } from 'solid-js';
import { nearest } from '../../../../src/core/base/text/did-you-mean.ts';
import { type Answer, freshValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import type { PanelResults } from '../../panels/panel-data.ts';
import { readQuery } from '../../panels/read-query.ts';
import { Notice } from '../../parts/problem.tsx';
import { LISTED_MAX, type Names } from './names.ts';

const HINTS_MAX = 5;

function hintOf(metric: string, known: readonly string[]): string {
  const near = nearest(metric, known) ?? known.find((other) => other.includes(metric));
  return `No host has reported ${metric} in the last hour of this range.${near === undefined ? '' : ` Did you mean ${near}?`}`;
}

export function UnknownMetrics(props: { answer: Answer<PanelResults>; names: Names }) {
  const metrics = createMemo(() => {
    const empty = freshValue(props.answer)?.results.filter(
      ({ series, problem }) => series.length === 0 && problem === '',
    );
    // `ALERTS` exists only while something fires.
    return [...new Set(empty?.flatMap(({ promql }) => readQuery(promql).metrics))].filter((name) => name !== 'ALERTS');
  });
  const hints = createAnswer({
    input: () => (metrics().length === 0 ? null : metrics()),
    async ask(asked: string[]) {
      const known = await props.names.values('__name__', '');
      // The list is empty if its request has failed.
      if (known.length === 0 || known.length >= LISTED_MAX) return [];
      const unknown = asked.filter((metric) => !known.includes(metric));
      return unknown.slice(0, HINTS_MAX).map((metric) => hintOf(metric, known));
    },
  });
  return <For each={freshValue(hints())}>{(text) => <Notice text={text} />}</For>;
}
