// The routes for alerts, their rules, receivers and silences, and for recording rules.
import { documentEntries } from './document-entries.ts';
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const change = { at: 'forwarded', access: 'admin' } as const;
const save = { ...change, isParsedByHandler: true } as const;
const ofReceiver = { params: { name: 'The name of the receiver.' } } as const;

export const alerts = {
  'GET /api/v1/alerts': {
    summary: 'Lists the active and the latest past alerts.',
    ...read,
    query: {
      id: { about: 'Lists only the alert with this id.' },
      since: { about: 'The `cursor` of an earlier answer.' },
      logLines: {
        about: "Adds the journal's lines to the alerts. Only admins and operators may ask for them.",
        type: 'boolean',
      },
    },
    answer: 'AlertList',
    // Thousands of alerts take seconds on a busy broker.
    waitMs: 8_000,
  },
  'GET /api/v1/alerts/explain': {
    summary: 'Says for each receiver what was sent of an alert, or which stage stops it and until when.',
    ...read,
    query: { id: { about: 'The id of an active or past alert.', isRequired: true } },
    answer: 'AlertFate',
  },
  'GET /api/v1/alerts/planned': {
    summary: 'Lists the reboots and installations that hosts have announced, while their alerts wait for them.',
    ...read,
    query: { host: { about: 'Lists only those of the host with this id.' } },
    answer: 'PlannedList',
  },
  'POST /api/v1/alerts/acknowledge': {
    summary: 'Acknowledges an alert, which stops its escalations and reminders until it ends.',
    ...change,
    access: 'operator',
    body: 'AlertToAcknowledge',
    answer: 'Alert',
  },
  'POST /api/v1/alerts/unacknowledge': {
    summary: 'Undoes the acknowledgement of an alert. Its escalations and reminders resume.',
    ...change,
    access: 'operator',
    body: 'AlertToUnacknowledge',
    answer: 'Alert',
  },
  'POST /api/v1/alerts/end': {
    summary: 'Ends an alert about a scrape job or a target that is gone on purpose.',
    ...change,
    body: 'AlertToEnd',
    answer: 'Alert',
  },
  'GET /api/v1/alerts/acceptable': {
    summary: 'Says whether an alert can be accepted as normal, and what that would cover.',
    ...read,
    query: { id: { about: 'The id of an active or past alert.', isRequired: true } },
    answer: 'Acceptable',
  },
  'POST /api/v1/alerts/accept': {
    summary: 'Accepts the present state of an alert as normal, and ends it. Anything else or much worse is still told.',
    ...change,
    access: 'operator',
    body: 'AlertToAccept',
    answer: 'Acceptance',
  },
  'GET /api/v1/alerts/accepted': {
    summary: 'Lists what is accepted as normal.',
    ...read,
    answer: 'AcceptanceList',
  },
  'DELETE /api/v1/alerts/accepted/{id}': {
    summary: 'Undoes an acceptance. If the problem lasts, its alert fires again.',
    ...change,
    access: 'operator',
    params: { id: 'The id of the acceptance.' },
    answer: 'DeletedId',
  },
  'POST /api/v1/alerts/drill': {
    summary: 'Says who would be told of an imagined alert, and when.',
    ...read,
    whyOpen: 'It sends and stores nothing.',
    body: 'NewDrill',
    answer: 'Drill',
  },
  'POST /api/v1/alerts/test': {
    summary: 'Finds when a rule would have fired.',
    ...save,
    body: 'RuleToTest',
    answer: 'RuleTest',
  },
  ...documentEntries(
    '/api/v1/alerts/rules/{name}',
    'an alert rule',
    { list: 'RuleList', one: 'RuleAnswer', body: 'NewRule', saved: 'RuleAnswer' },
    { delete: '. If it replaced a built-in rule, that one comes back', access: 'rules' },
  ),
  'PUT /api/v1/alerts/rules': {
    summary: 'Saves an alert rule under the `name` in the body.',
    ...save,
    body: 'NewRule',
    answer: 'RuleAnswer',
  },

  ...documentEntries('/api/v1/alerts/receivers/{name}', 'a receiver', {
    list: 'ReceiverList',
    one: 'Receiver',
    body: 'NewReceiver',
    saved: 'SavedReceiver',
  }),
  'POST /api/v1/alerts/receivers/{name}/test': {
    summary: 'Sends a test message to a receiver.',
    ...save,
    ...ofReceiver,
    body: 'Empty',
    answer: 'ReceiverTest',
    ifOutcomeUnknown: 'Check whether the receiver got the message',
  },
  'POST /api/v1/alerts/receivers/{name}/try': {
    summary: 'Sends a test message to the receiver that a PUT with this body would save. It saves nothing.',
    ...save,
    ...ofReceiver,
    body: 'NewReceiver',
    answer: 'ReceiverTest',
    ifOutcomeUnknown: 'Check whether the receiver got the message',
  },

  ...documentEntries('/api/v1/alerts/inhibitions/{name}', 'an inhibition', {
    list: 'InhibitionList',
    one: 'Inhibition',
    body: 'NewInhibition',
    saved: 'SavedInhibition',
  }),

  ...documentEntries('/api/v1/alerts/routes/{name}', 'a route tree', {
    list: 'RouteTreeList',
    one: 'RouteTree',
    body: 'NewRouteTree',
    saved: 'RouteTree',
  }),

  ...documentEntries(
    '/api/v1/silences/{id}',
    'a silence',
    { list: 'SilenceList', one: 'Silence', body: 'NewSilence', saved: 'SavedSilence' },
    { list: ' that are not over', access: 'operator' },
  ),
  'POST /api/v1/silences': {
    summary: 'Creates a silence.',
    ...save,
    access: 'operator',
    body: 'NewSilence',
    answer: 'SavedSilence',
    ifOutcomeUnknown: '"vedette alerts silences" shows whether the silence was created',
  },

  ...documentEntries(
    '/api/v1/recording-rules/{name}',
    'a recording rule',
    {
      list: 'RecordingRuleList',
      one: 'RecordingRule',
      body: 'NewRecordingRule',
      saved: 'SavedRecordingRule',
    },
    { access: 'rules' },
  ),
} as const satisfies Entries;
