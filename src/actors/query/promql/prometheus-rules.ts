// Alert rules, recording rules and alerts in the shapes of Prometheus's HTTP API. Grafana lists them under Alerting.
import { type AgreedAlert, type AlertState, isFromPrometheus } from '../../../core/alerts/alert-log.ts';
import { groupKey, type PrometheusFields } from '../../../core/alerts/rules/prometheus-fields.ts';
import { parseStoredRule, recoveryMs, type Rule, type RuleJson } from '../../../core/alerts/rules/rule.ts';
import { ruleQuery } from '../../../core/alerts/rules/rule-query.ts';
import { defaultIntervalMs } from '../../../core/alerts/judge/schedule.ts';
import { cached } from '../../../core/base/cached.ts';
import { filterValues, groupBy } from '../../../core/base/collections.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { numberText } from '../../../core/data/promql/literals.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { RecordingRules } from './recording-rules.ts';
import type { RuleRun, RuleRuns } from './rule-runs.ts';

interface ActiveAlert
  extends Pick<AgreedAlert, 'rule' | 'labels' | 'annotations' | 'text' | 'state' | 'beganMs' | 'value'> {
  readonly id: string;
  readonly why: string;
}

export interface RuleSources {
  readonly alerts: {
    completeness(): Promise<{ readonly incompleteReason?: string }>;
    list(): { readonly alerts: readonly ActiveAlert[] };
    promqlLabels(id: string): ActiveAlert['labels'] | undefined;
    rules(): readonly { readonly name: string; readonly rule: RuleJson }[];
    readonly runs: RuleRuns;
  };
  readonly recordingRules: Pick<RecordingRules, 'all' | 'runs'>;
}

export interface PrometheusRules {
  /** @throws VedetteError INVALID_ARGUMENT */
  rules(parameters: URLSearchParams): object;
  alerts(): object;
}

const STATES: Readonly<Record<AlertState, string>> = {
  pending: 'pending',
  firing: 'firing',
  recovering: 'firing',
  silenced: 'firing',
  ended: 'inactive',
};

/** The time that Prometheus reports for rules that have not been evaluated yet. */
const NEVER = '0001-01-01T00:00:00Z';

interface Listed {
  readonly prometheus: PrometheusFields | null;
  /** The group, if the rule does not come from a file of Prometheus. */
  readonly otherwise: Pick<PrometheusFields, 'file' | 'group'>;
  readonly everyMs: Millis;
  readonly shape: ReturnType<typeof healthOf> & { readonly name: string; readonly type: string };
}

function alertingRule(rule: Rule, active: readonly AlertShape[], runs: RuleRuns, isIdle: boolean) {
  return {
    state: ['firing', 'pending'].find((wanted) => active.some(({ state }) => state === wanted)) ?? 'inactive',
    name: rule.prometheus?.name ?? rule.name,
    query: ruleQuery(rule),
    duration: rule.forMs / 1000,
    keepFiringFor: recoveryMs(rule) / 1000,
    labels: rule.prometheus?.labels ?? {},
    annotations: rule.prometheus?.annotations ?? annotationsOf(rule.message, rule.why),
    alerts: active,
    ...healthOf(runs.get(rule.name)),
    ...(isIdle && { health: 'ok' }),
    type: 'alerting',
  };
}

function listedRules({ alerts, recordingRules }: RuleSources): Listed[] {
  const active = groupBy(alerts.list().alerts, (alert) => alert.rule);
  const idle = new Set(alerts.runs.idle());
  const rules = alerts
    .rules()
    .map(({ name, rule }) => parseStoredRule(name, rule))
    .filter(({ off }) => !off);
  const usualMs = defaultIntervalMs(rules.filter(({ prometheus }) => prometheus !== null).length);
  const alerting = rules.map((rule) => ({
    prometheus: rule.prometheus,
    otherwise: { file: 'alert rules', group: 'alerts' },
    everyMs: rule.prometheus === null ? limits.alerts.everyMs : rule.prometheus.intervalMs || usualMs,
    shape: alertingRule(rule, alertShapes(alerts, active.get(rule.name) ?? []), alerts.runs, idle.has(rule.name)),
  }));
  const recording = recordingRules.all().map(({ name, promql, labels, everyMs, prometheus }) => ({
    ...{ prometheus, everyMs, otherwise: { file: 'recording rules', group: `every ${durationText(everyMs)}` } },
    shape: {
      name: prometheus?.name ?? name,
      query: promql,
      labels,
      ...healthOf(recordingRules.runs.get(name)),
      type: 'recording',
    },
  }));
  return [...alerting, ...recording];
}

export function createPrometheusRules(sources: () => RuleSources): PrometheusRules {
  function groups() {
    const byKey = new Map<string, { readonly first: Listed; readonly all: Listed[] }>();
    for (const rule of listedRules(sources()))
      cached(byKey, groupKey(rule.prometheus ?? rule.otherwise), () => ({ first: rule, all: [] })).all.push(rule);
    return [...byKey.values()].map(({ first, all }) => {
      const { file, group } = first.prometheus ?? first.otherwise;
      // Its alert rules may run more often, but only the interval of its recording rules shows in the data.
      const { everyMs } = all.find(({ shape }) => shape.type === 'recording') ?? first;
      const rules = all
        .sort((a, b) => (a.prometheus?.place ?? 0) - (b.prometheus?.place ?? 0))
        .map(({ shape }) => shape);
      return {
        ...{ name: group, file, interval: everyMs / 1000, limit: first.prometheus?.limit ?? 0, rules },
        evaluationTime: rules.reduce((sum, rule) => sum + rule.evaluationTime, 0),
        lastEvaluation: rules.reduce((last, rule) => (rule.lastEvaluation > last ? rule.lastEvaluation : last), NEVER),
      };
    });
  }

  return {
    rules(parameters) {
      const type = parameters.get('type') ?? '';
      if (!['', 'alert', 'record'].includes(type))
        throw invalidArgument('type', `invalid parameter "type": not supported value ${JSON.stringify(type)}`);
      const isWanted = (field: string, value: string): boolean => {
        const allowed = parameters.getAll(field);
        return allowed.length === 0 || allowed.includes(value);
      };
      const found = groups()
        .filter(({ name, file }) => isWanted('rule_group[]', name) && isWanted('file[]', file))
        .map((group) => ({
          ...group,
          rules: group.rules
            .filter((rule) => rule.type.startsWith(type) && isWanted('rule_name[]', rule.name))
            .map((rule) =>
              parameters.get('exclude_alerts') === 'true' && 'alerts' in rule ? { ...rule, alerts: [] } : rule,
            ),
        }));
      return { groups: found.filter(({ rules }) => rules.length > 0) };
    },
    alerts: () => ({ alerts: alertShapes(sources().alerts) }),
  };
}

/** The health is unknown until this broker has evaluated the rule. */
function healthOf(run: RuleRun | undefined) {
  if (run === undefined) return { health: 'unknown', evaluationTime: 0, lastEvaluation: NEVER };
  return {
    health: run.error === '' ? 'ok' : 'err',
    ...(run.error === '' ? {} : { lastError: run.error }),
    evaluationTime: run.tookMs / 1000,
    lastEvaluation: new Date(run.atMs).toISOString(),
  };
}

function alertShapes(source: RuleSources['alerts'], alerts = source.list().alerts) {
  return alerts.map(({ id, labels, annotations, text, why, state, beganMs, value }) => ({
    labels: source.promqlLabels(id) ?? labels,
    annotations: isFromPrometheus({ labels }) ? annotations : annotationsOf(text, why),
    state: STATES[state],
    activeAt: new Date(beganMs).toISOString(),
    value: Number.isFinite(value) ? value.toExponential().replace(/([+-])(\d)$/, '$10$2') : numberText(value),
  }));
}

type AlertShape = ReturnType<typeof alertShapes>[number];

const annotationsOf = (summary: string, description: string): Readonly<Record<string, string>> =>
  filterValues({ summary, description }, (text) => text !== '');
