// Turns the panels of earlier versions of Grafana into those of today, as Grafana does when it opens them. A bar chart becomes a type that we draw.
import { readPattern } from '../patterns.ts';
import { isSet, type Json, lacks, numberIn, objectAt, objectsIn, textIn, textsIn } from './json.ts';
import { escapeRegExp } from '../../../base/text/escapes.ts';

const property = (id: string, value: unknown) =>
  value === undefined || value === null || value === '' ? [] : [{ id, value }];
const matcherOf = (pattern: unknown) => ({
  id: readPattern(textIn(pattern)).hasSlashes ? 'byRegexp' : 'byName',
  options: pattern,
});
const stackingOf = (stack: unknown, mode = 'normal') => ({ mode: stack ? mode : 'none', group: textIn(stack) || 'A' });

/** Each colour but the first begins at a level. */
const stepsOf = (levels: unknown, colors: unknown) => {
  const values = textsIn(levels).join(',').split(',').map(numberIn);
  const steps = textsIn(colors).map((color, at) => ({ color, value: values[at - 1] }));
  return { steps: values[0] === undefined ? [] : steps.filter(({ value }, at) => at === 0 || value !== undefined) };
};

const mappingsOf = ({ mappingType, valueMaps, rangeMaps }: Json) =>
  numberIn(mappingType) === 2
    ? objectsIn(rangeMaps).map((one) => ({ ...one, type: 2 }))
    : objectsIn(valueMaps).map((one) => ({ ...one, type: 1 }));

function legendOf(legend: Json): Json {
  return {
    showLegend: legend['show'],
    calcs: legend['values'] ? ['min', 'max', 'avg', 'current', 'total'].filter((id) => legend[id]) : [],
    sortBy: legend['sort'],
    sortDesc: legend['sortDesc'],
  };
}

function graph(panel: Json): Json {
  const [left = {}, right = {}] = objectsIn(panel['yaxes']);
  const [config, xaxis] = [objectAt(panel, 'fieldConfig'), objectAt(panel, 'xaxis')];
  const defaults = objectAt(config, 'defaults');
  const [leftUnit, rightUnit] = textsIn(panel['y_formats']);
  const axisUnit = textIn(left['format']) || leftUnit || 'short';
  const unit = axisUnit === 'short' ? textIn(defaults['unit']) || axisUnit : axisUnit;
  const onRight = [
    ...property('unit', textIn(right['format']) || rightUnit || 'short'),
    ...['min', 'max'].flatMap((end) => property(end, right[end])),
    ...property('decimals', panel['decimals'] ?? right['decimals']),
    ...property('ownAxis', true),
  ];
  const overrides = objectsIn(panel['seriesOverrides'])
    .filter(({ alias }) => isSet(alias))
    .map(({ alias, transform, stack, hiddenSeries, yaxis }) => ({
      matcher: matcherOf(alias),
      properties: [
        ...property('custom.transform', transform),
        ...property('custom.stacking', stack === undefined ? stack : stackingOf(stack)),
        ...property('custom.hidden', hiddenSeries),
        ...(numberIn(yaxis) === 2 ? onRight : []),
      ],
    }));
  const lines = objectsIn(panel['thresholds']).map(({ value, colorMode }) => ({
    value,
    color: colorMode === 'critical' ? 'red' : colorMode === 'ok' ? 'green' : 'orange',
  }));
  const custom = {
    stacking: stackingOf(panel['stack'] === true, panel['percentage'] ? 'percent' : 'normal'),
    thresholdsStyle: { mode: 'line' },
    scaleDistribution: { type: (numberIn(left['logBase']) ?? 1) > 1 ? 'log' : 'linear' },
  };
  const mode = textIn(xaxis['mode']) || 'time';
  if (mode !== 'time' && mode !== 'series') lacks(`an x-axis of the mode "${mode}"`);
  return {
    type: mode === 'time' ? 'timeseries' : 'bargauge',
    options:
      mode === 'time'
        ? { legend: legendOf(objectAt(panel, 'legend')) }
        : { reduceOptions: { calcs: textsIn(xaxis['values'] ?? 'total') } },
    fieldConfig: {
      defaults: {
        ...{ displayName: defaults['displayName'], unit, min: left['min'], max: left['max'] },
        ...{
          decimals: panel['decimals'] ?? left['decimals'],
          thresholds: { steps: lines.length > 0 ? [{}, ...lines] : [] },
          custom,
        },
        nullValueMode: panel['nullPointMode'],
      },
      overrides: [...objectsIn(config['overrides']), ...overrides],
    },
  };
}

function singlestat(panel: Json): Json {
  const { format, valueName, tableColumn, decimals, colorValue, colorBackground, prefix, postfix } = panel;
  const gauge = objectAt(panel, 'gauge');
  const isTable = objectsIn(panel['targets']).some((target) => target['format'] === 'table');
  const own = {
    ...{ unit: format || objectAt(panel, 'fieldConfig', 'defaults')['unit'], decimals },
    ...(gauge['show'] === true && { min: gauge['minValue'], max: gauge['maxValue'] }),
    ...{
      thresholds: stepsOf(panel['thresholds'], panel['colors']),
      mappings: mappingsOf(panel),
      noValue: panel['nullText'],
      nullValueMode: panel['nullPointMode'],
    },
  };
  return {
    type: gauge['show'] === true ? 'gauge' : 'stat',
    fieldConfig: { defaults: own },
    options: {
      reduceOptions: {
        calcs: [valueName === 'name' ? 'current' : textIn(valueName) || 'avg'],
        fields: isTable && textIn(tableColumn) !== '' ? escapeRegExp(textIn(tableColumn)) : '',
      },
      prefix,
      // This makes a plural of Grafana's "day". Our units of time are abbreviations.
      suffix: format === 's' && postfix === 's' ? undefined : postfix,
      textMode: valueName === 'name' ? 'name' : 'auto',
      colorMode: colorValue || colorBackground ? 'value' : 'none',
      graphMode: objectAt(panel, 'sparkline')['show'] ? 'area' : 'none',
    },
  };
}

const TABLE_STEPS = new Map([
  ['table', 'merge'],
  ['timeseries_to_columns', 'joinByField'],
  ['timeseries_to_rows', 'seriesToRows'],
  ['timeseries_aggregations', 'reduce'],
]);

function table(panel: Json): Json {
  const isTable = objectsIn(panel['targets']).some(({ format }) => format === 'table');
  const transform = isTable ? 'table' : textIn(panel['transform']) || 'timeseries_to_columns';
  const reducers = objectsIn(panel['columns']).map(({ value }) => value);
  const id = TABLE_STEPS.get(transform) ?? lacks(`the table transform "${transform}"`);
  const styles = objectsIn(panel['styles']);
  const rest = styles.find(({ pattern }) => pattern === '/.*/') ?? {};
  // The first style that matches a column counts, and of overrides the last.
  const overrides = styles
    .filter((style) => style !== rest)
    .reverse()
    .map((style) => ({
      matcher: matcherOf(style['pattern']),
      properties: [
        ...property('displayName', style['alias']),
        ...property('custom.hidden', style['type'] === 'hidden'),
        ...property(
          'unit',
          style['type'] === 'date' ? 'dateTimeAsIso' : style['type'] === 'number' ? style['unit'] : 'string',
        ),
        ...property('decimals', style['type'] === 'number' ? style['decimals'] : null),
        ...property('mappings', style['type'] === 'string' ? mappingsOf(style) : null),
        ...property('thresholds', style['colorMode'] ? stepsOf(style['thresholds'], style['colors']) : null),
        ...property('custom.displayMode', style['colorMode'] ? 'color-text' : null),
      ],
    }));
  return {
    ...{ type: 'table', options: {} },
    fieldConfig: {
      defaults:
        rest['type'] === 'number'
          ? { unit: rest['unit'], decimals: rest['decimals'] }
          : { custom: { hidden: rest['type'] === 'hidden' } },
      overrides,
    },
    transformations: [...objectsIn(panel['transformations']), { id, options: id === 'reduce' ? { reducers } : {} }],
  };
}

/** Until version 7, these kept their field settings among their options. */
function withFieldOptions(panel: Json): Json {
  const { fieldOptions, valueOptions, thresholds, valueMappings, minValue, maxValue, ...options } = objectAt(
    panel,
    'options',
  );
  if (isSet(options['reduceOptions'])) return { options };
  const [field, value] = [objectAt(fieldOptions), objectAt(valueOptions)];
  const { title, ...defaults } = objectAt(field, 'defaults');
  const steps = defaults['thresholds'] ?? field['thresholds'] ?? thresholds;
  const own = {
    ...{ unit: value['unit'], decimals: value['decimals'], min: minValue, max: maxValue, displayName: title },
    ...{
      mappings: field['mappings'] ?? valueMappings,
      ...defaults,
      thresholds: Array.isArray(steps) ? { steps } : steps,
    },
  };
  return {
    options: {
      ...options,
      prefix: value['prefix'],
      suffix: value['suffix'],
      reduceOptions: { calcs: field['calcs'] ?? value['stat'], values: field['values'] },
    },
    fieldConfig: {
      defaults: { ...own, ...objectAt(panel, 'fieldConfig', 'defaults') },
      overrides: objectAt(panel, 'fieldConfig')['overrides'] ?? field['overrides'],
    },
  };
}

const BUCKET_BOUNDS = new Map([
  ['lower', 'ge'],
  ['middle', 'unknown'],
]);

/** After these, the rows of a bar chart are no longer times. */
const TO_ROWS = ['reduce', 'groupBy', 'groupingToMatrix', 'seriesToRows', 'labelsToFields'];

/** A bar chart over time becomes a chart. Any other gets a bar for each figure of each row. */
function barChart(panel: Json): Json {
  const { xField, stacking, legend } = objectAt(panel, 'options');
  const config = objectAt(panel, 'fieldConfig');
  const defaults = objectAt(config, 'defaults');
  const targets = objectsIn(panel['targets']).filter(({ hide }) => hide !== true);
  const hasRows =
    targets.some(({ format }) => format === 'table') ||
    targets.every(({ instant, range }) => instant === true && range !== true) ||
    objectsIn(panel['transformations']).some(({ id, disabled }) => !disabled && TO_ROWS.includes(textIn(id)));
  const withDefaults = (more: Json) => ({ ...config, defaults: { ...defaults, ...more } });
  if (!hasRows) {
    const custom = { ...objectAt(defaults, 'custom'), stacking: { mode: stacking } };
    return { type: 'timeseries', options: { legend }, fieldConfig: withDefaults({ custom }) };
  }
  if (stacking === 'percent') lacks('bars that are stacked to 100 %');
  return {
    type: 'bargauge',
    options: { reduceOptions: { values: true }, xField: textIn(xField) },
    fieldConfig: withDefaults({ color: defaults['color'] ?? { mode: 'palette-classic' } }),
  };
}

function changesOf(panel: Json, schemaVersion: number): Json {
  const { type, options, format, decimals } = panel;
  const { fieldOptions, valueOptions, calculate } = objectAt(options);
  if (type === 'graph') return graph(panel);
  if (type === 'barchart') return barChart(panel);
  if (type === 'singlestat' || type === 'grafana-singlestat-panel') return singlestat(panel);
  if (type === 'table-old' || (type === 'table' && isSet(panel['styles']) && schemaVersion < 24)) return table(panel);
  if (type === 'grafana-piechart-panel') {
    const reduceOptions = { calcs: [textIn(panel['valueName']) || 'current'] };
    return {
      type: 'piechart',
      options: { reduceOptions },
      fieldConfig: { defaults: { unit: format ?? 'short', decimals } },
    };
  }
  if (type === 'heatmap' && calculate === undefined && (isSet(panel['dataFormat']) || isSet(panel['yAxis'])))
    return {
      options: {
        calculate: panel['dataFormat'] !== 'tsbuckets',
        yAxis: { unit: objectAt(panel, 'yAxis')['format'] },
        rowsFrame: { layout: BUCKET_BOUNDS.get(textIn(panel['yBucketBound'])) },
      },
    };
  if (type === 'text' && objectAt(options)['content'] === undefined)
    return { options: { content: panel['content'], mode: panel['mode'] } };
  return fieldOptions === undefined && valueOptions === undefined ? {} : withFieldOptions(panel);
}

/** Until schema 31, turning labels into columns also merged the tables. */
function withMerges(panel: Json, schemaVersion: number): Json {
  if (schemaVersion >= 31 || !isSet(panel['transformations'])) return panel;
  const transformations = objectsIn(panel['transformations']).flatMap((step) =>
    step['id'] === 'labelsToFields' ? [step, { id: 'merge' }] : step,
  );
  return { ...panel, transformations };
}

export const modernPanel = (panel: Json, schemaVersion: number): Json =>
  withMerges({ ...panel, ...changesOf(panel, schemaVersion) }, schemaVersion || Number.POSITIVE_INFINITY);
