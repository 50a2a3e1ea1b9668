// The small chart of an open alert.
import { createMemo, Show } from 'solid-js';
import { lastValue } from '../../../answers/answer.ts';
import { AnswerNote } from '../../../answers/answered.tsx';
import { createAnswer } from '../../../answers/read.ts';
import { type SparkData, Sparkline } from '../../../charts/sparkline.tsx';
import { ExploreLink } from '../../../panels/explore-link.tsx';
import { hasHistograms, seriesFrom } from '../../../panels/histograms.ts';
import { request } from '../../../parts/api.ts';
import { percent, secondsOf, shortNumber, whenText } from '../../../parts/format.ts';
import type { Alert } from '../../../store/alerts.ts';
import { hostName } from '../../../store/host.ts';
import { seriesOf, specOf } from '../alert-series.ts';
import { forecastOf } from '../forecast.ts';

const SECONDS = 900;
const STEP_MS = 10_000;

/** The points of the series of the alert, or else of its host. If there is none, and the query returns just one series, uses that one. */
async function queryPoints(query: string, { hostId, labels }: Pick<Alert, 'hostId' | 'labels'>, signal: AbortSignal) {
  const end = Math.floor(Date.now() / STEP_MS) * (STEP_MS / 1000);
  const range = { query, start: String(end - SECONDS), end: String(end), step: '10' };
  const { data } = await request('POST /prometheus/api/v1/query_range', { form: range, signal });
  const isOwn = ([name, value]: [string, string]) => name === '__name__' || labels[name] === value;
  const ofHost =
    data.result.find(({ metric }) => Object.entries(metric).every(isOwn)) ??
    data.result.find(({ metric }) => metric['instance'] === hostName(hostId));
  const series = seriesFrom(ofHost ?? (data.result.length === 1 ? data.result[0] : undefined) ?? { metric: {} });
  const times = series.samples.map(([time]) => time);
  return { times, values: series.samples.map(([, value]) => Number(value)), end, isCount: hasHistograms(series) };
}

/** The last 15 minutes of the rule's value. If the rule looks ahead, its window and the forecast. */
export function AlertChart(props: { alert: Alert }) {
  const [span, ahead] = [
    () => secondsOf(props.alert.ruleNow?.window ?? ''),
    () => secondsOf(props.alert.ruleNow?.ahead ?? ''),
  ];
  const threshold = () => props.alert.ruleNow?.threshold;
  const points = createAnswer({
    name: 'values of an alert',
    input: () => ({ id: props.alert.id, rule: JSON.stringify(props.alert.ruleNow) }),
    everyMs: STEP_MS,
    async ask(_, signal) {
      const { fn = 'avg', promql } = props.alert.ruleNow ?? {};
      if (promql !== undefined) return queryPoints(promql, props.alert, signal);
      const { selector, hosts } = seriesOf(props.alert);
      const range =
        ahead() === 0
          ? { step: '10s', start: '-15m' }
          : { step: `${Math.ceil(span() / 12)}s`, start: `-${Math.ceil(3 * span())}s` };
      const query = { metric: selector, fn, hosts: hosts.join(), ...range };
      const { series, ...completeness } = await request('GET /api/v1/aggregate', { query, signal });
      const [{ timestamps, values } = { timestamps: [], values: [] }] = series;
      return {
        ...completeness,
        times: timestamps.map((time) => time / 1000),
        values,
        end: (timestamps.at(-1) ?? 0) / 1000,
        isCount: false,
      };
    },
  });
  const data = createMemo((): SparkData => {
    const past = lastValue(points()) ?? { times: [], values: [], end: 0 };
    const forecast =
      ahead() === 0 ? undefined : forecastOf(past, { window: span(), ahead: ahead(), threshold: threshold() ?? 0 });
    return forecast === undefined ? past : { ...past, forecast, end: forecast.to[0] };
  });
  const isShare = () => props.alert.ruleNow?.metric.includes('.utilization') === true;
  const top = () => (!isShare() && Math.max(0, threshold() ?? 0, ...data().values.map((value) => value || 0))) || 1;
  return (
    <>
      <AnswerNote answer={points()} what="the values" />
      <div class="alert-chart" data-answer={points().state}>
        <p class="alert-axis muted small">
          <span>{(isShare() ? percent : shortNumber)(top())}</span>0
        </p>
        <ExploreLink
          spec={specOf(props.alert, STEP_MS / 1000)}
          when={ahead() === 0 ? SECONDS : 3 * span()}
          about={props.alert.rule}
        />
        <Sparkline
          data={data}
          seconds={data().forecast === undefined ? SECONDS : data().end - (data().times[0] ?? 0)}
          top={top()}
          {...(threshold() === undefined ? {} : { threshold: threshold() as number })}
          label={`${props.alert.text}: ${data().forecast === undefined ? 'last 15 minutes' : 'trend and forecast'}`}
        />
        <Show when={ahead() === 0}>
          <p class="muted small">Last 15 minutes{lastValue(points())?.isCount && ': the count of the histogram'}</p>
        </Show>
        <Show when={data().forecast?.reaches}>
          <p class="muted small">
            At this rate, {isShare() && threshold() === 1 ? 'full' : 'at the threshold'} around{' '}
            {whenText(data().end * 1000)}
          </p>
        </Show>
      </div>
    </>
  );
}
