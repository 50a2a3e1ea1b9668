// The routes for alerts, their rules, receivers and silences, and for recording rules.
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const change = { at: 'forwarded', access: 'admin' } as const;
const save = { ...change, isParsedByHandler: true } as const;
const ofRule = { params: { name: 'The name of the rule.' } } as const;
const ofReceiver = { params: { name: 'The name of the receiver.' } } as const;
const ofSilence = { params: { id: 'The id of the silence.' } } as const;
const ofRecording = { params: { name: 'The name of the rule: usually the metric that it records.' } } as const;

export const alerts = {
  'GET /api/v1/alerts': { summary: 'Lists the active and the latest past alerts.', ...read, answer: 'AlertList' },
  'POST /api/v1/alerts/acknowledge': {
    summary: 'Acknowledges an alert, which stops its escalations and reminders until it ends.',
    ...change,
    body: 'AlertToAcknowledge',
    answer: 'Alert',
  },
  'POST /api/v1/alerts/test': {
    summary: 'Finds when a rule would have fired.',
    ...save,
    body: 'RuleToTest',
    answer: 'RuleTest',
  },
  'GET /api/v1/alerts/rules': { summary: 'Lists the alert rules.', ...read, answer: 'RuleList' },
  'PUT /api/v1/alerts/rules': {
    summary: 'Saves an alert rule under the `name` in the body.',
    ...save,
    body: 'NewRule',
    answer: 'RuleAnswer',
  },
  'GET /api/v1/alerts/rules/{name}': { summary: 'Returns an alert rule.', ...read, ...ofRule, answer: 'RuleAnswer' },
  'PUT /api/v1/alerts/rules/{name}': {
    summary: 'Saves an alert rule.',
    ...save,
    ...ofRule,
    body: 'NewRule',
    answer: 'RuleAnswer',
  },
  'DELETE /api/v1/alerts/rules/{name}': {
    summary: 'Deletes an alert rule. If it replaced a built-in rule, that one comes back.',
    ...change,
    ...ofRule,
    answer: 'DeletedName',
  },

  'GET /api/v1/alerts/receivers': { summary: 'Lists the receivers of alerts.', ...read, answer: 'ReceiverList' },
  'PUT /api/v1/alerts/receivers/{name}': {
    summary: 'Saves a receiver.',
    ...save,
    ...ofReceiver,
    body: 'NewReceiver',
    answer: 'Receiver',
  },
  'DELETE /api/v1/alerts/receivers/{name}': {
    summary: 'Deletes a receiver.',
    ...change,
    ...ofReceiver,
    answer: 'DeletedName',
  },
  'POST /api/v1/alerts/receivers/{name}/test': {
    summary: 'Sends a test message to a receiver.',
    ...save,
    ...ofReceiver,
    body: 'Empty',
    answer: 'ReceiverTest',
    ifOutcomeUnknown: 'Check whether the receiver got the message',
  },

  'GET /api/v1/silences': { summary: 'Lists the silences that are not over.', ...read, answer: 'SilenceList' },
  'POST /api/v1/silences': {
    summary: 'Creates a silence.',
    ...save,
    body: 'NewSilence',
    answer: 'SavedSilence',
    ifOutcomeUnknown: '"vedette alerts silences" shows whether the silence was created',
  },
  'PUT /api/v1/silences/{id}': {
    summary: 'Saves a silence under an id.',
    ...save,
    ...ofSilence,
    body: 'NewSilence',
    answer: 'SavedSilence',
  },
  'DELETE /api/v1/silences/{id}': { summary: 'Ends a silence.', ...change, ...ofSilence, answer: 'DeletedId' },

  'GET /api/v1/recording-rules': { summary: 'Lists the recording rules.', ...read, answer: 'RecordingRuleList' },
  'GET /api/v1/recording-rules/{name}': {
    summary: 'Returns a recording rule.',
    ...read,
    ...ofRecording,
    answer: 'RecordingRule',
  },
  'PUT /api/v1/recording-rules/{name}': {
    summary: 'Saves a recording rule.',
    ...save,
    ...ofRecording,
    body: 'NewRecordingRule',
    answer: 'SavedRecordingRule',
  },
  'DELETE /api/v1/recording-rules/{name}': {
    summary: 'Deletes a recording rule.',
    ...change,
    ...ofRecording,
    answer: 'DeletedName',
  },
} as const satisfies Entries;
