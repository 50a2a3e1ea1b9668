// `vedette checks history`.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { lengthText, outagesNote, runsNote } from '../../../core/features/checks/history-words.ts';
import { ageText } from '../../../core/base/text/units.ts';
import { print, timeText } from '../../common/print/output.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';

export function showHistory(history: Json<'CheckHistory'>): void {
  const outages = history.outages.map(({ startMs, endMs, downMs, reason }) => [
    cell(timeText(startMs).slice(0, -3)),
    cell(lengthText(downMs) + (endMs === null ? ', so far' : '')),
    cell(reason || '–'),
  ]);
  const runs = history.runs.map(({ atMs, durationMs, failure }) => [
    cell(timeText(atMs)),
    cell(durationMs === undefined ? '–' : `about ${ageText(durationMs)}`),
    failure === undefined ? cell('success', 'green') : cell(failure, 'red'),
  ]);
  if (outages.length > 0) print(table(['outage began', 'down for', 'reason'], outages));
  hint(outagesNote(history));
  if (runs.length === 0) return;
  print(`\n${table(['run ended', 'duration', 'result'], runs)}`);
  hint(runsNote(history));
}
