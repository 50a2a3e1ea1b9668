// The expectation about the samples of the targets that the agents share (scraped.ts).
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import { counted, type Facts, type Finding, inWords, met, missed } from './facts.ts';
import { ask } from './judge-data.ts';
import { instancesOf } from './scraped.ts';

/** The times at which each target has a value. */
async function timesOf({ stage }: Facts, path: string, parameters: Record<string, string>) {
  const { data } = await ask(stage, async (client) => {
    const { status, body } = await client.prometheus({ path, parameters: `${new URLSearchParams(parameters)}` });
    const text = new TextDecoder().decode(body);
    const answer = JSON.parse(text) as Json<'PrometheusMatrix'>;
    if (status !== 200 || answer.warnings !== undefined) throw new Error(text.slice(0, 300));
    return answer;
  });
  return new Map(
    data.result.map(({ metric, values = [] }) => [metric['instance'], values.map(([time]) => Math.round(time * 1000))]),
  );
}

export async function scrapedWithin(
  facts: Facts,
  { withinMs, twice }: ExpectationOf<'scraped-within'>,
): Promise<Finding> {
  const { scraped, everyMs } = facts.scenario.workload;
  const { clock } = facts.stage;
  const timeOf = (at: Millis) => Math.floor(clock.now() - clock.monotonic() + at);
  const [from, to] = [timeOf(facts.from), timeOf(facts.to)];
  const query = 'up{job="shared"}';
  const sampled = await timesOf(facts, 'query', { query: `${query}[${to - from}ms]`, time: `${to / 1000}` });
  // A range leaves out stale markers. They show as steps without a value.
  const stepMs = Math.max(Math.floor(everyMs / 2), Math.ceil((to - from) / 10_000));
  const range = { start: `${from / 1000}`, end: `${to / 1000}`, step: `${stepMs}ms` };
  const steps = await timesOf(facts, 'query_range', { query, ...range });
  const gapsOf = (times: readonly Millis[]) => times.slice(1).map((time, at) => time - (times[at] ?? 0));
  let [longest, samples] = [0, 0];
  for (const instance of instancesOf(scraped)) {
    const times = sampled.get(instance) ?? [];
    const gap = Math.max(...gapsOf([from, ...times, to]));
    if (gap > withinMs) return missed(`${instance} had no sample for ${inWords(gap)}`);
    if (gapsOf(times).some((each) => each < everyMs / 2)) return missed(`${instance} has two samples in one interval`);
    if (gapsOf([...(steps.get(instance) ?? []), to]).some((each) => each > stepMs))
      return missed(`${instance} has a stale marker`);
    [longest, samples] = [Math.max(longest, gap), samples + times.length];
  }
  const scrapes = facts.hosts.flatMap((host) => host.scrapes).filter((at) => at > facts.from && at <= facts.to);
  const more = Math.max(0, scrapes.length - samples);
  const evidence = `${counted(samples, 'sample')}, at most ${inWords(longest)} apart; ${counted(more, 'scrape')} added none`;
  return more > twice * samples ? missed(evidence) : met(evidence);
}
