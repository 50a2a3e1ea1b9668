// The bodies and answers of alerts.ts. The parsers in src/core check the bodies, because they also read the stored documents.
import { z } from 'zod';
import { hold } from './alert-fate-schemas.ts';
import { MEANS } from '../../../../../core/alerts/rules/meaning.ts';
import { RECEIVER_KINDS } from '../../../../../core/alerts/receivers/all.ts';
import { DAYS } from '../../../../../core/alerts/send/weekly.ts';
import { limits } from '../../../../../core/base/limits.ts';
import { acceptanceSchemas } from './acceptance-schemas.ts';
import { alertmanagerSchemas, grouping } from './alertmanager-schemas.ts';
import {
  Change,
  completeness,
  count,
  labels,
  listChanges,
  mayBeOld,
  text,
  texts,
  time,
  value,
  version,
} from './common-schemas.ts';
import { answeredOnCall, onCallSchemas, writtenOnCall } from './on-call-schemas.ts';

const duration = text.describe('A duration such as 30s, 2m or 6h.');
const replaced = version.exactOptional().describe('The version to replace. Without it, any version is replaced.');

const prometheus = z
  .object({
    name: text.describe('`alert` or `record`, as written.'),
    file: text.exactOptional(),
    group: text.exactOptional(),
    place: count.exactOptional().describe('The position in the group, from 0.'),
    interval: duration.exactOptional(),
    queryOffset: duration.exactOptional(),
    limit: count.exactOptional(),
    keepFiringFor: duration.exactOptional(),
    labels: labels.exactOptional().describe('Of an alert rule. The values are Go templates.'),
    annotations: labels.exactOptional(),
  })
  .exactOptional()
  .describe('Present if the rule comes from a rule file of Prometheus. Then it works as it does there.');

const Rule = z.object({
  name: text,
  promql: text.exactOptional().describe('A query that takes the place of `metric` and `fn`.'),
  metric: text,
  fn: text.describe('The function that reduces the samples in the window to one value.'),
  window: duration,
  hosts: texts.describe('Names or globs. Empty selects all.'),
  labels,
  together: z.boolean().describe('True to compute one value for all hosts, instead of one for each.'),
  each: z
    .enum(['host', 'series'])
    .exactOptional()
    .describe('One alert for each host, which is the default, or for each series.'),
  when: z.enum(['above', 'below']).exactOptional(),
  threshold: z.number().exactOptional().describe('Without it, there is an alert for whatever `promql` returns.'),
  recover: z.number().exactOptional().describe('The alert ends when the value returns to this level.'),
  for: duration,
  ahead: duration.exactOptional().describe('Compares the value that the trend predicts this far ahead.'),
  message: text,
  related: labels
    .exactOptional()
    .describe('Metrics by name. `{related.NAME}` in the message is the last value of one.'),
  why: text,
  severity: text.describe('Any word; `warning` by default.'),
  to: texts.describe('The receivers to notify. Empty notifies all.'),
  off: z.boolean(),
  prometheus,
  replaces: texts.exactOptional().describe('The built-in rules whose alerts give way to those of this rule.'),
  service: text.exactOptional().describe('The kind of server that the rule is about, such as `mysql`.'),
  means: text.exactOptional().describe(`What is wrong with that server: ${MEANS.join(', ')}.`),
  holdsBack: texts.exactOptional().describe('The built-in rules whose alerts about the same server this one explains.'),
  usedUpAt: z
    .number()
    .exactOptional()
    .describe('From this value on, the alert waits at most 15s, or 70s for a server.'),
  needsSeenUp: z.boolean().exactOptional().describe('True if a series that has always been 0 raises no alert.'),
  words: text.exactOptional().describe('The condition as a sentence. `{n}`, `{share}` or `{size}` is the threshold.'),
});

const level = z.union([z.number(), text]).describe('A number, a share such as "90 %", or a size such as "4 GiB".');
const writtenRule = z.strictObject({ ...Rule.shape, threshold: level, recover: level, usedUpAt: level }).partial();

const health = {
  error: text.exactOptional().describe('Present while the evaluation of the rule fails.'),
  errorUnknown: text.exactOptional().describe('Present if this broker cannot tell whether the rule fails. Says why.'),
};

const RuleAnswer = z.object({
  name: text,
  version: version.describe('0 for a built-in rule that has not been replaced.'),
  builtIn: z.boolean(),
  description: text
    .exactOptional()
    .describe('The condition of a built-in rule in words, also if its threshold was changed.'),
  idle: z.boolean().exactOptional().describe('True for a built-in rule about a service that no host runs.'),
  rule: Rule,
  warnings: texts,
  ...health,
  ...mayBeOld,
});

const RuleTest = z.object({
  fired: z.array(z.object({ hostId: text, firedMs: time, endedMs: time.nullable() })),
  hosts: count.describe('The number of hosts, or other subjects, for which there were values.'),
  series: count.exactOptional().describe('For a rule with `promql`, the number of series that had values.'),
  coveredMs: count.describe('The length of the steps in which there were values, together.'),
  complete: z.boolean(),
  warnings: texts,
});

const Alert = z.object({
  id: text,
  hostId: text.describe('The subject of the alert: a host, a broker, a receiver, a set of labels, or `cluster`.'),
  host: text.describe('The host that the alert is about; empty if there is none.'),
  rule: text,
  severity: text,
  annotations: labels,
  state: z.enum(['pending', 'firing', 'recovering', 'silenced', 'ended']),
  beganMs: time.describe('The time at which the condition was first met.'),
  sinceMs: time.describe('The time at which the alert entered its current state.'),
  firedMs: time.describe('The time at which the alert fired; 0 if it has not.'),
  value,
  text,
  unknown: text.exactOptional().describe('The reason why nobody knows whether its problem lasts.'),
  hold: hold.exactOptional().describe('Why it stays pending, or has stayed so, and until when at the latest.'),
  textNow: text.exactOptional().describe('The text with the current reason, if `text` has an earlier one.'),
  endNote: text.exactOptional().describe('The reason why it has ended although its problem lasts.'),
  checkHost: text.exactOptional().describe('The host that its check, its exporter or its label `host` stands for.'),
  labels: labels.describe('The labels of the series. Empty for a rule with `metric` and one alert for each host.'),
  to: texts.describe('The receivers that must be notified.'),
  notified: texts,
  notifiedOfEnd: texts,
  refusedBy: texts.describe('Those of `notified` that refused the message for good, wholly or in part.'),
  deliveries: z
    .array(z.object({ receiver: text, atMs: time }))
    .optional()
    .describe('The last message to each receiver while the alert fired.'),
  acknowledged: z
    .object({ by: text, atMs: time, note: text.exactOptional(), noteBy: text.exactOptional() })
    .nullable()
    .describe('An acknowledged alert keeps its `state`.'),
  unacknowledged: z.object({ by: text, atMs: time }).exactOptional().describe('The last undo of an acknowledgement.'),
  worseMs: time.exactOptional().describe('The last time at which it got worse.'),
  changes: z
    .array(Change)
    .describe('The notable changes on its host when it fired. Programs that use more come first.'),
  explanation: z
    .object({ text, startMs: time, endMs: time })
    .nullable()
    .describe(
      'The sentence about `changes`, and the range that was compared. Null if nothing stood out but the series of the rule.',
    ),
  waitsFor: z
    .array(z.object({ host: text, program: text, address: text.describe('`ADDRESS:PORT`.') }))
    .exactOptional()
    .describe(
      'The sides that were waited for when it fired, from `agent --connections`. The last is the likely cause.',
    ),
  cause: z
    .object({ kind: text, text, alert: text.exactOptional(), line: text.exactOptional() })
    .nullable()
    .exactOptional()
    .describe('In lists, the likely cause, or null. docs/explain.md has its kinds. `line` comes with `logLines`.'),
  logLineCount: count.exactOptional().describe('The number of its `logLines`, if it has some.'),
  logLines: z
    .array(z.object({ atMs: time, unit: text.describe('`kernel` for an OOM kill.'), text }))
    .exactOptional()
    .describe(
      "The journal's lines about the failure, oldest first. Present only if an admin or an operator asks for them.",
    ),
  escalations: z
    .array(z.object({ receiver: text, atMs: time }))
    .describe('The receivers that will get the alert unless somebody acknowledges it.'),
  nextOnDuty: z
    .object({ receivers: texts, atMs: time })
    .exactOptional()
    .describe('Present while the alert waits, because nobody is on duty for it and no fallback takes it.'),
  heldBy: text.describe('The id of the alert that holds this one back, so that it is not sent; or empty.'),
  replacedBy: texts
    .optional()
    .describe('The rules whose alerts tell the same as this one. Their receivers do not get it.'),
  silencedBy: texts.describe('The ids of the silences that select the alert, and are in effect.'),
  why: text,
  service: text.exactOptional().describe('The kind of server that its rule is about, such as `mysql`.'),
  serviceDown: z.boolean().exactOptional().describe('True if the alert says that this server is down.'),
  metrics: texts.exactOptional().describe('The metrics in the query of its rule, if that has `promql`.'),
  ruleNow: Rule.nullable().describe('The rule as it is now; null if it was deleted.'),
});

const AlertList = z.object({
  alerts: z.array(Alert).describe('Newest first.'),
  past: z.array(Alert),
  ...listChanges,
  ...completeness,
});

const AlertToUnacknowledge = z.strictObject({
  id: text.describe('The id of an alert that has fired.'),
  by: text.max(100).exactOptional().describe('Your name. It counts only if the request has no token.'),
});

const AlertToAcknowledge = AlertToUnacknowledge.extend({
  also: z
    .array(text)
    .max(limits.alerts.acknowledgedMax)
    .exactOptional()
    .describe('The ids of further alerts. Those that have ended or have not fired are skipped.'),
  note: text
    .max(limits.alerts.textMax)
    .exactOptional()
    .describe('A note for the others. It replaces an earlier one; empty removes that.'),
});

const AlertToEnd = z.strictObject({ id: text.describe('The id of an alert that has fired.') });

const matchers = texts.describe('In the syntax of Alertmanager, such as `team=~"shop|pay"`. An alert must fit all.');

const Matching = z
  .object({
    count: count.describe('The active alerts that it selects.'),
    of: count.describe('All active alerts.'),
    alerts: z.array(z.object({ id: text, text })).describe('The first 100 that it selects.'),
  })
  .describe('The alerts that a silence or a receiver selects now.');

const routing = {
  match: z
    .strictObject({
      severity: texts.exactOptional(),
      hosts: texts.exactOptional().describe('Names or globs.'),
      labels: labels.exactOptional().describe('Labels of the alert or of its host. Values may be globs.'),
      matchers: matchers.exactOptional(),
    })
    .exactOptional()
    .describe('The receiver gets only the alerts that fit every field.'),
  fallback: z
    .boolean()
    .exactOptional()
    .describe('True if the receiver gets only the alerts that go to no other receiver.'),
  after: duration.exactOptional().describe('The receiver gets an alert if nobody has acknowledged it for this time.'),
  repeat: duration
    .exactOptional()
    .describe('The receiver gets an alert again at this interval, until it is acknowledged.'),
};

const logLines = z
  .boolean()
  .exactOptional()
  .describe("True if messages have the journal's lines, which may hold secrets.");

const Mail = z.strictObject({
  server: text,
  port: count.exactOptional().describe('587 by default, or 465 with `tls`.'),
  security: z
    .enum(['starttls', 'tls', 'none'])
    .exactOptional()
    .describe('`tls` is TLS from the start. Only `none` lets mail go to another host in the clear.'),
  user: text.exactOptional(),
  password: text.exactOptional().describe('`…` in answers. Leave it out to keep it for the same server.'),
  from: text,
  to: texts,
});

const Receiver = z.object({
  name: text,
  version,
  kind: z.enum(RECEIVER_KINDS),
  url: text.describe('The URL, with its secret part masked. Empty for a rotation.'),
  mail: Mail.exactOptional().describe('The parts of the URL of an e-mail receiver.'),
  secret: text.exactOptional().describe('`…` if it has one.'),
  ca: text.exactOptional().describe('`…` if it has certificates of its own to trust.'),
  dashboard: text,
  ...routing,
  ...answeredOnCall,
  ...grouping,
  logLines,
  proxy: text.exactOptional().describe('The proxy, without its user and password.'),
  warnings: texts,
  ...mayBeOld,
});

const NewReceiver = z.strictObject({
  url: text.exactOptional().describe('Leave it out to keep the URL and the secrets of an existing receiver.'),
  mail: Mail.exactOptional().describe('For e-mail, instead of `url`.'),
  version: replaced,
  ...routing,
  ...writtenOnCall,
  ...grouping,
  logLines,
  kind: z.enum(RECEIVER_KINDS).exactOptional().describe('By default, the URL decides.'),
  secret: text
    .exactOptional()
    .describe('The key with which DingTalk and Feishu sign, the integration key of PagerDuty, or a bearer token.'),
  proxy: text
    .exactOptional()
    .describe('The URL of an HTTP proxy, or `none`. By default, HTTPS_PROXY, HTTP_PROXY and NO_PROXY decide.'),
  ca: text.exactOptional().describe('The certificates to trust instead of the usual ones, as PEM.'),
  dashboard: text.exactOptional().describe('The address of the dashboard, for links in messages.'),
  name: text.exactOptional().describe('Ignored: the path names the receiver.'),
});

const weekly = z
  .strictObject({
    days: z.array(z.enum(DAYS)),
    from: text.describe('A time of day such as 02:00.'),
    to: text.describe('If it is before `from`, it is on the next day.'),
    zone: text.describe('A time zone such as Europe/Berlin.'),
  })
  .describe('The silence is in effect only at these times. It needs no end.');

const Silence = z.object({
  id: text,
  version,
  hosts: texts,
  rules: texts,
  labels: labels.exactOptional(),
  matchers: matchers.exactOptional(),
  from: time.exactOptional(),
  until: time.describe('In the year 9999 for a weekly silence without an end.'),
  weekly: weekly.exactOptional(),
  why: text,
  by: text.describe('The owner of the token that saved it last.').exactOptional(),
  active: z.boolean().describe('True if the silence is in effect now.'),
  window: z
    .object({ from: time, until: time })
    .nullable()
    .describe('The current or next time in which it is in effect.'),
  ...mayBeOld,
});

const NewSilence = z
  .strictObject({
    id: text,
    version: replaced,
    hosts: texts.describe('Names or globs. A silence needs `hosts`, `rules`, `labels` or `matchers`.'),
    rules: texts,
    labels: labels.describe('Labels of the alert or of its host. Values may be globs.'),
    matchers,
    from: z
      .union([z.number(), text])
      .describe('The beginning: like `until`, or a duration from now. `for` counts from it.'),
    weekly: weekly.extend({
      days: z.array(z.union([z.enum(DAYS), text])).describe('Days such as `sat`, or ranges such as `mon-fri`.'),
    }),
    for: duration,
    until: z.union([z.number(), text]).describe('Instead of `for`: milliseconds since 1970, or an RFC 3339 time.'),
    why: text,
  })
  .partial();

const sides = {
  source: matchers.describe('Selects the alerts that hold others back. In the syntax of Alertmanager.'),
  target: matchers.describe('Selects the alerts that are held back.'),
  equal: texts.describe('The labels in which both must agree. A label that both lack is equal.'),
};

const Inhibition = z.object({
  name: text,
  version: version.describe('0 for a built-in one.'),
  builtIn: z.boolean(),
  description: text.exactOptional().describe('What a built-in one does. Its `source` and `target` are words.'),
  ...sides,
  ...mayBeOld,
});

const RecordingRule = z.object({
  name: text,
  version,
  promql: text,
  every: duration,
  labels: labels.exactOptional(),
  prometheus,
  ...health,
  ...mayBeOld,
});

export const alertSchemas = {
  ...onCallSchemas,
  ...alertmanagerSchemas,
  ...acceptanceSchemas,
  Rule,
  NewRule: writtenRule.extend({ version: replaced }),
  RuleAnswer,
  RuleList: z.object({ rules: z.array(RuleAnswer), ...completeness }),
  RuleToTest: writtenRule.extend({ since: duration.exactOptional().describe('The time to look back; 1d by default.') }),
  RuleTest,
  Alert,
  AlertList,
  AlertToAcknowledge,
  AlertToUnacknowledge,
  AlertToEnd,
  Receiver,
  NewReceiver,
  ReceiverList: z.object({ receivers: z.array(Receiver), ...completeness }),
  ReceiverTest: z.object({ name: text, sent: z.literal(true) }),
  Silence,
  NewSilence,
  SavedSilence: Silence.extend({ warnings: texts.describe('Points out what selects nothing.'), matching: Matching }),
  SavedReceiver: Receiver.extend({ matching: Matching }),
  Matching,
  SilenceList: z.object({ silences: z.array(Silence.extend({ warnings: texts.exactOptional() })), ...completeness }),
  Inhibition,
  NewInhibition: z.strictObject({ ...sides, equal: sides.equal.exactOptional(), version: replaced }),
  SavedInhibition: Inhibition.extend({ warnings: texts.describe('Points out what selects nothing.') }),
  InhibitionList: z.object({ inhibitions: z.array(Inhibition), ...completeness }),
  RecordingRule,
  NewRecordingRule: z.strictObject({
    version: replaced,
    promql: text,
    every: duration.exactOptional(),
    labels: labels.exactOptional(),
    prometheus,
  }),
  SavedRecordingRule: RecordingRule.extend({ warnings: texts }),
  RecordingRuleList: z.object({ rules: z.array(RecordingRule), ...completeness }),
  DeletedName: z.object({ name: text, warnings: texts.exactOptional().describe('What still names it.') }),
  DeletedId: z.object({ id: text }),
  Empty: z.object({}),
};
