// Translates the type of a panel and its options. It knows which options change only the looks, and refuses unknown ones.
import type { Panel } from '../model.ts';
import { unitFromGrafana } from '../units.ts';
import {
  checkKnown,
  isSet,
  type Json,
  lacks,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  regexOf,
  textIn,
  textsIn,
  words,
} from './json.ts';
import { reducerOf } from './reducers.ts';
import { escapeRegExp } from '../../../base/text/escapes.ts';

export const KINDS = new Map<string, Panel['kind']>([
  ['timeseries', 'chart'],
  ['stat', 'number'],
  ['gauge', 'gauge'],
  ['bargauge', 'bars'],
  ['piechart', 'pie'],
  ['table', 'table'],
  ['heatmap', 'heatmap'],
  ['state-timeline', 'states'],
  ['status-history', 'states'],
]);

/** The options that are translated or checked, and after the first two lines those that change no figure, name or unit. */
const OPTIONS =
  words(`reduceOptions textMode graphMode colorMode sortBy calculate calculation yAxis footer showPercentChange frameIndex
  prefix suffix cellValues filterValues rowsFrame timezone xField
  alertThreshold annotations barShape barWidth barWidthFactor cellGap cellHeight cellRadius color dataLinks displayLabels displayMode
  effects enablePagination endpointMarker exemplars frozenColumns justifyMode legend maxRowHeight maxVizHeight minVizHeight
  minVizWidth namePlacement orientation percentChangeColorMode pieType segmentCount segmentSpacing selectionMode shape showHeader
  showThresholdLabels showThresholdMarkers showTypeIcons showUnfilled showValue sizing sort sparkline text tooltip tooltipOptions
  valueMode wideLayout alignValue colWidth mergeValues perPage rowHeight`);

function figuresOf(type: string, options: Json, note: Note): object {
  const { calcs = 'lastNotNull', values, fields, limit } = objectAt(options, 'reduceOptions');
  const [first = 'last', second] = textsIn(calcs);
  if (second !== undefined && values !== true) lacks('several calculations of one series');
  if (options['showPercentChange']) note('The change in percent is left out.');
  if (values === true && isSet(limit)) note(`It shows all rows, not only the first ${textIn(limit)}.`);
  const mode = type === 'stat' ? options['textMode'] : undefined;
  return {
    ...(values === true ? { eachRow: true } : { reduce: reducerOf(first) }),
    ...{ prefix: textIn(options['prefix']) || undefined, suffix: textIn(options['suffix']) || undefined },
    columns: isSet(fields) ? regexOf(fields) : undefined,
    namedBy:
      'xField' in options ? textIn(options['xField']) && `^${escapeRegExp(textIn(options['xField']))}$` : undefined,
    shows: mode === 'value_and_name' ? 'both' : mode === 'name' || mode === 'value' ? mode : undefined,
    sparkline: type === 'stat' && values !== true && options['graphMode'] !== 'none',
  };
}

function checkCells({ calculate, cellValues, rowsFrame, filterValues }: Json, note: Note): void {
  if (!['', 'none', 'short'].includes(textIn(objectAt(cellValues)['unit'])))
    lacks('a unit for the cells of a heat map');
  if (!calculate && !['', 'auto', 'le'].includes(textIn(objectAt(rowsFrame)['layout'])))
    lacks('rows that are not named by their upper bound');
  // By default, Grafana hides the cells up to 1e-9, which look empty here, too.
  const { le, ge } = objectAt(filterValues);
  if ((numberIn(le) ?? 0) > 1e-9 || numberIn(ge) !== undefined) note('It also shows the cells that Grafana hides.');
}

export function optionsOf(type: string, options: Json, targets: readonly Json[], note: Note): object {
  checkKnown(options, OPTIONS, 'the option');
  if (textsIn(options['timezone']).some((zone) => zone !== '' && zone !== 'browser'))
    note('Its times are in the time zone of the browser.');
  if (type === 'timeseries' || KINDS.get(type) === 'states') return {};
  if (type === 'heatmap') {
    const { calculate, calculation, yAxis } = options;
    checkCells(options, note);
    if (calculate && isSet(calculation)) note('Its rows have other bounds than in Grafana.');
    const seriesAsRows = !calculate && !targets.some(({ format }) => format === 'heatmap');
    return { seriesAsRows, unit: unitFromGrafana(textIn(objectAt(yAxis)['unit']) || 'short') };
  }
  if (type !== 'table') return figuresOf(type, options, note);
  if (objectAt(options, 'footer')['show']) note('The footer of the table is left out.');
  const [{ displayName, desc } = {}] = objectsIn(options['sortBy']);
  return isSet(displayName) ? { sortBy: { column: textIn(displayName), descending: desc === true } } : {};
}

const TAG =
  /<(\/?)(a|b|br|center|code|div|em|font|h[1-6]|hr|i|img|li|ol|p|small|span|strong|table|tbody|td|th|thead|tr|u|ul)(?:\s[^<>]*)?\/?>/gi;

/** The pages would show tags as they are written. */
export function textOf({ content, mode }: Json, note: Note): string {
  const written = textIn(content);
  if (mode === 'code') return `~~~~\n${written}\n~~~~`;
  const text = written.replace(TAG, (_, end: string, tag: string) => {
    if (/^li$/i.test(tag)) return end === '' ? '\n- ' : '';
    return /^(?:br|div|h.|p|tr|[ou]l)$/i.test(tag) ? '\n\n' : '';
  });
  if (text === written) return text;
  note('Its HTML is shown as plain text.');
  // Indented lines would be code in Markdown.
  return text
    .replace(/^[ \t]+/gm, '')
    .replace(/\n{3,}/g, '\n\n')
    .trim();
}
