// Rules, silences, receivers and the like. Each list is an answer of its own, so one that fails costs only its tab.
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import type { Json } from '../../parts/api.ts';

export type RuleAnswer = Json<'RuleAnswer'>;
export type Silence = Json<'Silence'>;
export type Inhibition = Json<'Inhibition'>;
export type Receiver = Json<'Receiver'>;

const EVERY_MS = 5_000;
/** The wait grows by this for each rule, because a thousand rules are a megabyte. */
const PER_RULE_MS = 20;

export const paceOfRules = (last: { readonly rules: readonly unknown[] } | undefined): number =>
  EVERY_MS + (last?.rules.length ?? 0) * PER_RULE_MS;

export const createSilences = () => createRouteAnswer('GET /api/v1/silences', { everyMs: EVERY_MS, rowKey: 'id' });

/** The lists beside `answers` are the last known ones, and empty if there are none. They must not be drawn as "none". */
export function createAlertsData() {
  const answers = {
    rules: createRouteAnswer('GET /api/v1/alerts/rules', { everyMs: paceOfRules, rowKey: 'name' }),
    silences: createSilences(),
    receivers: createRouteAnswer('GET /api/v1/alerts/receivers', { everyMs: EVERY_MS, rowKey: 'name' }),
    inhibitions: createRouteAnswer('GET /api/v1/alerts/inhibitions', { everyMs: EVERY_MS, rowKey: 'name' }),
    accepted: createRouteAnswer('GET /api/v1/alerts/accepted', { everyMs: EVERY_MS, rowKey: 'id' }),
  };
  return {
    answers,
    rules: () => lastValue(answers.rules())?.rules ?? [],
    silences: () => lastValue(answers.silences())?.silences ?? [],
    receivers: () => lastValue(answers.receivers())?.receivers ?? [],
    inhibitions: () => lastValue(answers.inhibitions())?.inhibitions ?? [],
    accepted: () => lastValue(answers.accepted())?.accepted ?? [],
  };
}

export type AlertsData = ReturnType<typeof createAlertsData>;
