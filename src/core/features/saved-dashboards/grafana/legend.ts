// Translates the figures in the legend of a chart.
import { REDUCERS } from '../units.ts';
import { type Json, type Note, objectAt, textIn, textsIn } from './json.ts';
import { currentReducer, titleOf } from './reducers.ts';

/** A figure that we do not have costs only itself. */
export function legendOf(panel: Json, note: Note): object {
  const { calcs, showLegend, displayMode, sortBy, sortDesc } = objectAt(panel, 'options', 'legend');
  if (showLegend === false || displayMode === 'hidden') return {};
  const asked = [...new Set(textsIn(calcs).map(currentReducer))];
  const legend = asked.filter((id) => REDUCERS.some((known) => known === id));
  const lost = asked.filter((id) => !legend.includes(id));
  if (lost.length > 0) note(`Its legend lacks the calculation "${lost.join('", "').slice(0, 100)}".`);
  if (legend.includes('sum') || legend.includes('count'))
    note('Its legend adds up the points, so that figure depends on the step, as in Grafana.');
  const column = legend.find((id) => titleOf(id) === sortBy || id === currentReducer(textIn(sortBy)));
  return {
    legend,
    gapsAsZero: legend.length > 0 && objectAt(panel, 'fieldConfig', 'defaults')['nullValueMode'] === 'null as zero',
    sortBy: column && { column, descending: sortDesc === true },
  };
}
