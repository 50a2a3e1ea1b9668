// Lists the fields of Grafana's JSON, and what becomes of each. A field that is set gets a note, unless it is `read` or `harmless`.
//
// The options of a panel (panel.ts), its field settings (fields.ts) and the options of its transformations (transformations.ts) have lists
// of their own. Those are stricter: a panel with an unknown one is not drawn.
import { cached } from '../../../base/cached.ts';
import { shortList } from '../../../base/text/units.ts';
import type { Dashboard } from '../model.ts';
import { isSet, type Json, objectAt, objectsIn, shortened, textIn, words } from './json.ts';

interface Part {
  /** The translation follows these, or says why it cannot. */
  readonly read: string;
  /** These change no figure: they are about looks or the editor, or Grafana itself ignores them. */
  readonly harmless: string;
  /** These can change a figure, and are not translated. Each has what happens instead. */
  readonly noted?: Readonly<Record<string, string>>;
}

const PARTS = {
  'the dashboard': {
    read: '__elements __inputs annotations description panels rows schemaVersion templating time timepicker title uid',
    harmless: `__requires editable fiscalYearStartMonth gnetId graphTooltip hideControls id iteration links liveNow originalTitle preload refresh
      revision sharedCrosshair style tags version folderName folderTitle folderId folderUid`,
    noted: {
      snapshot: 'it asks for its data again',
      timezone: 'days begin at midnight in the browser',
      weekStart: 'weeks begin as in the browser',
    },
  },
  'the time picker': {
    read: '',
    harmless: 'collapse enable hidden notice now quick_ranges refresh_intervals status time_options type',
    noted: { nowDelay: 'the range ends now' },
  },
  'an input': { read: 'label name pluginId type value', harmless: 'description pluginName usage' },
  'a variable': {
    read: `allValue auto auto_count auto_min current datasource definition filters hide includeAll label multi name options query regex sort type
      valuesFormat`,
    // The text of a choice from Prometheus is its value, so `regexApplyTo` makes no difference.
    harmless: `allFormat allowCustomValue baseFilters defaultKeys description enableGroupBy error global hideLabel id index multiFormat
      originalQuery queryValue refresh refresh_on_load regexApplyTo rootStateKey skipUrlSync state staticOptionsOrder tagValuesQuery tags
      tagsQuery useTags`,
    noted: { staticOptions: 'it has only the choices of its query' },
  },
  'a panel': {
    // The lines after the second are those of the old graph, single stat, table, pie chart and heat map.
    read: `alert datasource description fieldConfig gridPos height interval libraryPanel maxDataPoints maxPerRow options repeat repeatDirection
      span targets timeFrom timeShift title transformations type
      decimals legend nullPointMode percentage seriesOverrides stack thresholds xaxis y_formats yaxes
      colorBackground colorValue colors format gauge mappingType nullText postfix prefix rangeMaps sparkline tableColumn valueMaps valueName
      columns styles transform dataFormat yAxis yBucketBound`,
    harmless: `autoMigrateFrom cacheTimeout editable error h hideTimeOverride id isNew key links minSpan pluginVersion queryCachingTTL
      repeatIteration repeatedByRow scopedVars snapshotData transparent w x y
      aliasColors annotate bars dashLength dashes fill fillGradient grid hiddenSeries leftYAxisLabel lines linewidth paceLength pointradius
      points renderer resolution rightYAxisLabel scale spaceLength spyable steppedLine timeRegions timezone tooltip x-axis y-axis yaxis zerofill
      colorPostfix colorPrefix mappingTypes postfixFontSize prefixFontSize valueFontSize
      filterNull fontSize pageSize scroll showHeader sort breakPoint combine legendType pieType strokeWidth
      cards color heatmap hideZeroBuckets highlightCards reverseYBuckets tooltipDecimals xAxis`,
    noted: {
      timeCompare: 'it shows no earlier range',
      ...Object.fromEntries(
        ['xBucketNumber', 'xBucketSize', 'yBucketNumber', 'yBucketSize'].map((field) => [
          field,
          'its cells have other bounds',
        ]),
      ),
    },
  },
  'a query': {
    read: 'datasource expr format hide instant interval intervalFactor legendFormat panelId range refId withTransforms',
    // Grafana overwrites `intervalMs`, `maxDataPoints` and `utcOffsetSec`. The last two lines are left over from other data sources.
    harmless: `calculatedInterval datasourceErrors datasourceId disableTextWrap editorMode errors exemplar fromExploreMetrics fullMetaSearch
      hinting includeNullMetadata intervalMs key legendLink logBase maxDataPoints metric prometheusLink queryType refID requestId showingGraph
      showingTable step stepMode useBackend utcOffsetSec valueWithRefId
      alias application bucketAggs dsType functions group groupBy host item measurement metricColumn metrics mode options orderByTime policy
      query rawQuery rawSql resultFormat select tags target timeColumn timeField where`,
    noted: {
      adhocFilters: 'its series are not filtered',
      scopes: 'its series are not filtered',
      groupByKeys: 'its series are not grouped',
    },
  },
  'a calculation': { read: 'calcs fields limit values', harmless: '' },
  'a transformation': { read: 'disabled filter id options topic', harmless: '' },
} as const satisfies Record<string, Part>;

const KNOWN = new Map(Object.entries(PARTS).map(([part, { read, harmless }]) => [part, words(`${read} ${harmless}`)]));
const NOTES_MAX = 30;

/** The dashboard without its settings for a calendar, unless a figure depends on them. */
function withCalendar({ timezone, weekStart, ...rest }: Json, { panels }: Dashboard): Json {
  const text = JSON.stringify(panels);
  const hasDays = /"stepMin":"(?:[2-9]h|\d\d+h|\d+[dw])"|"pointsMax":\d\b|"(?:window|shift)":"[^"]*\/[dwMy]"/.test(
    text,
  );
  const isOwn = (setting: unknown): boolean => setting !== 'browser' && setting !== 'default';
  return {
    ...rest,
    timezone: hasDays && isOwn(timezone) && timezone,
    weekStart: /"(?:window|shift)":"[^"]*\/w"/.test(text) && isOwn(weekStart) && weekStart,
  };
}

/** Ends a sentence with the panels and variables that it is about. */
export function withPlaces(text: string, places: ReadonlySet<string>, most: number): string {
  const names = [...places].map((place) => shortened(place, 50)).filter(Boolean);
  return names.length === 0 ? `${text}.` : `${text} (${shortList(names, most)}).`;
}

/** Returns one note for each field, which names where it is. @param panels those that are drawn. */
export function fieldNotes(json: Json, panels: readonly Json[], dashboard: Dashboard): string[] {
  const found = new Map<string, Set<string>>();
  function check(part: keyof typeof PARTS, fields: Json, place = ''): void {
    const { noted = {} }: Part = PARTS[part];
    for (const [field, value] of Object.entries(fields)) {
      // Angular has left `$$hashKey` in old files.
      if (KNOWN.get(part)?.has(field) || !isSet(value) || field.startsWith('$$')) continue;
      const text = Object.hasOwn(noted, field)
        ? `The field "${field}" of ${part} is ignored: ${noted[field]}`
        : `vedette does not know the field "${shortened(field, 50)}" of ${part}, and ignores it`;
      cached(found, text, () => new Set()).add(place);
    }
  }
  check('the dashboard', withCalendar(json, dashboard));
  check('the time picker', objectAt(json, 'timepicker'));
  for (const input of objectsIn(json['__inputs'])) check('an input', input, textIn(input['name']));
  for (const variable of objectsIn(objectAt(json, 'templating')['list']))
    check('a variable', variable, `$${textIn(variable['name'])}`);
  for (const panel of panels) {
    const title = textIn(panel['title']);
    check('a panel', panel, title);
    check('a calculation', objectAt(panel, 'options', 'reduceOptions'), title);
    for (const target of objectsIn(panel['targets'])) if (target['hide'] !== true) check('a query', target, title);
    for (const step of objectsIn(panel['transformations'])) check('a transformation', step, title);
  }
  const notes = [...found].map(([text, places]) => withPlaces(text, places, 3));
  const more = notes.length - NOTES_MAX;
  return more > 0 ? [...notes.slice(0, NOTES_MAX), `${more} more fields are ignored.`] : notes;
}
