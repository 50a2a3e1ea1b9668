// The screen of `vedette top --programs` and `--workloads`.
import type { Json } from '../../actors/base/api/table/json.ts';
import { workloadName } from '../../core/data/model/program.ts';
import { fixed } from '../../core/base/text/rounding.ts';
import { countText } from '../../core/base/text/units.ts';
import type { Unencoded } from '../common/ask-cluster.ts';
import { bar, shorten, valueText } from '../common/print/figures-text.ts';
import type { Paint } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';

export type ProgramsAnswer = Unencoded<Json<'Programs'>>;

const VALUE_WIDTH = 11;

export function programLines(
  { subject, by, period }: { readonly subject: 'programs' | 'workloads'; readonly by: string; readonly period: string },
  answer: ProgramsAnswer,
  width: number,
  paint: Paint,
): string[] {
  const { programs, hostsConsidered, complete, incompleteReason = '', estimateReason } = answer;
  const texts = programs.map(({ name, unit, container, namespace, workload, hostId, hosts }) => {
    const place = workloadName(namespace, workload) || container || unit;
    const names = subject === 'workloads' ? [place, name] : [name, place];
    return [...names, hosts > 1 ? countText(hosts, 'host') : hostId].map((text) => printable(text));
  });
  const wanted = [0, 1, 2].map((at) => Math.max(0, ...texts.map((row) => row[at]?.length ?? 0)));
  // A long column gets the room that the short ones leave.
  let widthMax = Math.max(...wanted);
  while (widthMax > 6 && wanted.reduce((sum, one) => sum + Math.min(one, widthMax), VALUE_WIDTH + 8) > width)
    widthMax--;
  const widths = wanted.map((one) => Math.min(one, widthMax));
  const barWidth = Math.max(
    0,
    widths.reduce((rest, one) => rest - one, width - VALUE_WIDTH - 8),
  );
  const lines = programs.map(({ value }, row) => {
    const [name = '', place = '', host = ''] = widths.map((one, at) =>
      shorten(texts[row]?.[at] ?? '', one).padEnd(one),
    );
    const figure = by === 'cpu' ? `${fixed(value, 2)} cores` : valueText(value, 'By', '');
    const length = bar(value / (programs[0]?.value ?? value), barWidth);
    return [name, paint('dim', place), host, figure.padStart(VALUE_WIDTH), paint('green', length)].join('  ');
  });
  const title = `${by === 'cpu' ? 'CPU' : 'memory'} of ${subject}, avg of ${period}`;
  return [
    `${paint('bold', title)}  ${paint('dim', countText(hostsConsidered, 'host'))}`,
    '',
    ...(lines.length === 0 ? [`no agent has reported ${subject}`] : lines),
    ...(complete ? [] : [paint('yellow', `Incomplete: ${incompleteReason}`)]),
    ...(estimateReason === undefined ? [] : [paint('yellow', `Estimate: ${estimateReason}`)]),
  ];
}
