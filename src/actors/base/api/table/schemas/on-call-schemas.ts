// The hours and rotations of receivers, and the drill (docs/on-call.md).
import { z } from 'zod';
import { DAYS } from '../../../../../core/alerts/send/weekly.ts';
import { count, labels, text, texts, time } from './common-schemas.ts';

const window = z.strictObject({
  days: z.array(z.enum(DAYS)),
  from: text.describe('A time of day such as 09:00.'),
  to: text.describe('If it is before `from`, it is on the next day.'),
  zone: text.describe('A time zone such as Europe/Berlin.'),
});

const writtenWindow = window.extend({
  days: z.array(z.union([z.enum(DAYS), text])).describe('Days such as `sat`, or ranges such as `mon-fri`.'),
  from: window.shape.from.exactOptional(),
  to: window.shape.to.exactOptional(),
});

const moment = z
  .union([z.number(), text])
  .describe('A time in `zone` such as 2027-01-04T09:00, a time in RFC 3339, or milliseconds since 1970.');

const rotation = z
  .strictObject({
    receivers: texts.describe('In the order of their shifts.'),
    start: moment,
    shift: text.describe('A duration such as 12h or 7d.'),
    zone: text.exactOptional().describe('Shifts follow the clocks of this time zone; by default UTC.'),
    overrides: z
      .array(z.strictObject({ receiver: text, from: moment, until: moment }))
      .exactOptional()
      .describe('Times in which another receiver is on duty. The last one that fits counts.'),
  })
  .exactOptional()
  .describe('In place of `url`: the alerts go to the receiver whose shift it is.');

const DURING = 'The receiver gets alerts only at these times.';

export const writtenOnCall = { during: z.array(writtenWindow).exactOptional().describe(DURING), rotation };

export const answeredOnCall = {
  during: z.array(window).exactOptional().describe(DURING),
  rotation,
  duty: z
    .object({
      now: text.describe('The receiver that is on duty; empty for nobody.'),
      untilMs: time.nullable().describe('Null if no change is in sight.'),
      next: text.describe('The receiver that is on duty then; empty for nobody.'),
    })
    .exactOptional()
    .describe('Present if it has `during` or `rotation`.'),
  memberOf: texts.exactOptional().describe('The rotations that name this receiver.'),
  routeTimes: texts.exactOptional().describe('The time intervals of its routes in alertmanager.yml, in words.'),
};

const told = z.object({
  name: text,
  afterMs: count.describe('The time after the firing, without the seconds in which a message waits for others.'),
  via: texts.describe('The rotations for which it is on duty.'),
  repeatMs: count.describe('The interval of its reminders; 0 for none.'),
  integrations: texts
    .exactOptional()
    .describe('For a receiver of alertmanager.yml: the receivers that send for it. It may have none.'),
});

export const onCallSchemas = {
  NewDrill: z
    .strictObject({
      host: text.max(1_000).describe('A host or a check. The alert gets the labels of the host.'),
      rule: text.max(200).describe('It need not exist. By default, `host-offline` or `check-down`.'),
      labels: labels.describe('Labels of the alert. `severity` replaces that of the rule.'),
      at: z
        .union([z.number(), text.max(100)])
        .describe('When it fires: `sun 03:00`, `+2h`, a date and a time, or milliseconds since 1970. By default, now.'),
      zone: text.max(100).describe('The time zone of `at`; by default UTC.'),
    })
    .partial(),
  Drill: z.object({
    atMs: time,
    alert: z.object({ rule: text, host: text, severity: text, labels, hostLabels: labels }),
    receivers: z.array(told).describe('Those who are told when it fires, or as an escalation, in that order.'),
    later: z.array(told).describe('The next who are told, because their hours or shifts begin, or a silence ends.'),
    others: z.array(z.object({ name: text, why: text })).describe('Why each other receiver is not in `receivers`.'),
    why: text.describe('The reason why `receivers` is empty, if it is.'),
    warnings: texts,
  }),
};
