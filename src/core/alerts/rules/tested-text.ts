// Says what the test of a rule has found, and with how much data. The dialog and the terminal use the same words.

interface Tested {
  readonly fired: readonly unknown[];
  readonly hosts: number;
  readonly complete: boolean;
  readonly series?: number;
  readonly coveredMs: number;
}

interface Asked {
  readonly promql?: string | undefined;
  readonly together?: boolean | undefined;
  /** The time that was tested, as it follows "the last": `day`, `6h`. */
  readonly period: string;
  readonly durationText: (ms: number) => string;
}

/** It has no full stop, because the callers go on to say for whom the rule would have fired. */
export function testedText(tested: Tested, { promql, together, period, durationText }: Asked): string {
  const { fired, hosts, series, coveredMs, complete } = tested;
  const caveat = complete ? '' : 'Some data could not be read, so this test is incomplete. ';
  if (hosts === 0)
    return `${caveat}${promql ? 'The query had no result' : 'No host has reported this'} in the last ${period}`;
  const reporters = together ? 'The hosts' : hosts === 1 ? '1 host' : `${hosts} hosts`;
  const data = promql ? `The query had ${series} series` : `${reporters} reported this`;
  const often = fired.length === 1 ? 'once' : `${fired.length} times`;
  const outcome = fired.length === 0 ? 'would have stayed silent' : `would have fired ${often}`;
  return `${caveat}${data} for about ${durationText(coveredMs)} in the last ${period}. In that time, the rule ${outcome}`;
}
