// The keys of services/NAME.yaml. docs/recipes.md has the recipe.
import { z } from 'zod';
import { MEANS } from '../../src/core/alerts/rules/meaning.ts';
import { FEATURES, REQUIRED_FEATURES } from '../../src/core/features/control/features.ts';
import { AGENT_KEYS } from './agent-keys.ts';

const text = z.string().trim().min(1);
const texts = z.array(text).default([]);
const metric = text.regex(/^[a-zA-Z]\w*$/, 'it must be the name of a metric, without labels');
const level = z.union([z.number(), text]);
export const NAME = /^[a-z][a-z\d-]*$/;

const SAMPLES = /^(?:(?:stale|_(?:x\d{1,3})?|-?[\d.e]+(?:(?:[-+][\d.e]+)?x\d{1,3})?)(?: +|$))+$/;
const samples = z.coerce.string().regex(SAMPLES, 'it must be a number, or samples such as 0+10x30 or 1x4 _ 0 stale');
const example = z.record(text, samples);
const examples = z.preprocess((given) => [given].flat(), z.array(example).min(1));

/** No release has this format yet. */
const COMING = FEATURES.slice(REQUIRED_FEATURES.length);

/** Most are the fields of any rule (src/core/alerts/rules/rule.ts), or of its meaning (meaning.ts there). */
const rule = z
  .strictObject({
    /** A set of fields in rules.ts. */
    like: z.enum(['refuses', 'restarts', 'nearly-full', 'is-zero']),
    promql: text,
    metric: text,
    fn: text,
    window: text,
    when: text,
    threshold: level,
    recover: level,
    for: text,
    severity: z.enum(['critical', 'warning', 'info']),
    unit: z.enum(['share', 's', 'By']),
    means: z.enum(MEANS),
    about: z.enum(['replica', 'upstream']),
    holdsBack: z.array(text),
    usedUpAt: z.number(),
    needsSeenUp: z.boolean(),
    knowsCause: z.boolean(),
    needsDisk: z.boolean(),
    stopsWork: z.boolean(),
    needsWatching: z.boolean(),
    isPast: z.boolean(),
    words: text,
    message: text.regex(/\{service\}/, 'it must have {service}, which names the server and its host'),
    why: text,
    /** For the reference: what `words` leaves out. */
    note: text,
    /** For the reference: no exporter has the series. */
    needsAgent: z.boolean(),
    /** For the reference: the real program was not broken in this way. */
    tried: z.literal(false),
    fires: examples,
    quiet: examples,
    since: z.enum(COMING, `only a new rule has it, with the format that no release has: ${COMING.join()}`),
  })
  .partial();

const chart = z.strictObject({
  unit: z.enum(['none', 'share', 'By', 'By/s', 's', '/s']).default('none'),
  lines: z.record(text, text),
  onAxis: texts,
  rules: texts,
});

export const serviceFile = z.strictObject({
  title: text,
  /** The titles of programs that count as this service. */
  forks: texts,
  tried: z.union([text, z.literal(false)], 'it must name the real programs that were broken, or be false'),
  /** For the reference. */
  note: text.optional(),
  kind: z.enum(['database', 'proxy', 'other']).default('other'),
  speaksFirst: z.boolean().default(false),
  /** The first words of its packages and units, besides those of its name and its prefix. */
  family: z.array(text.regex(/^[a-z]+$/, 'it must have only the letters a to z')).default([]),
  ...AGENT_KEYS,
  prefix: metric,
  up: metric,
  /** Titles for "What changed?", which also uses the next four keys. */
  metrics: z.record(metric, text).default({}),
  /** Patterns for counters whose names do not show it. */
  counters: texts,
  /** Patterns for gauges that look like counters, by their names or by `counters`. */
  gauges: texts,
  /** Patterns for metrics that always change, and so are not compared. */
  clocks: texts,
  /** Labels whose values tell a reader nothing. */
  hiddenLabels: texts,
  define: z.record(text, text).default({}),
  rules: z.record(text.regex(NAME), rule),
  charts: z.record(text, chart).default({}),
});

export type ServiceFile = z.output<typeof serviceFile> & { readonly name: string };
export type WrittenRule = z.output<typeof rule>;
export type WrittenChart = z.output<typeof chart>;
/** The samples of each series, 15 s apart, in the notation of Prometheus's tests of rules. */
export type Example = z.output<typeof example>;
