// Alert rules, recording rules and alerts in the shapes of Prometheus's HTTP API. Grafana lists them under Alerting.
import { type AgreedAlert, type AlertState, alertLabels } from '../../core/alerts/alert-log.ts';
import { parseStoredRule, type Rule, type RuleJson } from '../../core/alerts/rule.ts';
import { ruleQuery } from '../../core/alerts/rule-query.ts';
import { invalidArgument } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { durationText } from '../../core/units.ts';
import type { RecordingRules } from './recording-rules.ts';
import type { RuleRun, RuleRuns } from './rule-runs.ts';

interface ActiveAlert extends Pick<AgreedAlert, 'rule' | 'labels' | 'text' | 'state' | 'beganMs' | 'value'> {
  readonly hostId: string;
  readonly why: string;
}

export interface RuleSources {
  readonly alerts: {
    list(): { readonly alerts: readonly ActiveAlert[] };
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

export function createPrometheusRules(sources: () => RuleSources): PrometheusRules {
  function alertingRule(rule: Rule, alerts: readonly ActiveAlert[], runs: RuleRuns) {
    const active = alerts.filter((alert) => alert.rule === rule.name).map(alertShape);
    const states = active.map(({ state }) => state);
    return {
      state: ['firing', 'pending'].find((state) => states.includes(state)) ?? 'inactive',
      name: rule.name,
      query: ruleQuery(rule),
      duration: rule.forMs / 1000,
      keepFiringFor: rule.forMs / 1000,
      labels: {},
      annotations: annotationsOf(rule.message, rule.why),
      alerts: active,
      ...healthOf(runs.get(rule.name)),
      type: 'alerting',
    };
  }

  function groups() {
    const { alerts, recordingRules } = sources();
    const active = alerts.list().alerts;
    const { everyMs } = limits.alerts;
    const recorded = recordingRules.all();
    const alerting = alerts.rules().map(({ name, rule }) => parseStoredRule(name, rule));
    return [
      {
        name: 'alerts',
        file: 'alert rules',
        interval: everyMs / 1000,
        limit: 0,
        rules: alerting.filter(({ off }) => !off).map((rule) => alertingRule(rule, active, alerts.runs)),
      },
      ...[...new Set(recorded.map((rule) => rule.everyMs))].map((every) => ({
        name: `every ${durationText(every)}`,
        file: 'recording rules',
        interval: every / 1000,
        limit: 0,
        rules: recorded
          .filter((rule) => rule.everyMs === every)
          .map(({ name, promql, labels }) => {
            const health = healthOf(recordingRules.runs.get(name));
            return { name, query: promql, labels, ...health, type: 'recording' };
          }),
      })),
    ].map((group) => ({
      ...group,
      evaluationTime: group.rules.reduce((sum, rule) => sum + rule.evaluationTime, 0),
      lastEvaluation: group.rules.reduce(
        (last, rule) => (rule.lastEvaluation > last ? rule.lastEvaluation : last),
        NEVER,
      ),
    }));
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
    alerts: () => ({ alerts: sources().alerts.list().alerts.map(alertShape) }),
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

function alertShape({ rule, hostId, labels, text, why, state, beganMs, value }: ActiveAlert) {
  return {
    labels: alertLabels({ rule, subject: hostId, labels }),
    annotations: annotationsOf(text, why),
    state: STATES[state],
    activeAt: new Date(beganMs).toISOString(),
    value: value.toExponential().replace(/([+-])(\d)$/, '$10$2'),
  };
}

const annotationsOf = (summary: string, description: string): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries({ summary, description }).filter(([, text]) => text !== ''));
