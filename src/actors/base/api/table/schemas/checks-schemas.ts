// The bodies and answers of checks.ts. The parser in src/core/features/checks checks the body, because it also reads the stored documents.
import { z } from 'zod';
import { PHASES } from '../../../../../core/features/checks/probe.ts';
import { completeness, count, labels, mayBeOld, text, time, version } from './common-schemas.ts';

const duration = text.describe('A duration such as 30s, 2m or 6h.');
const state = z.enum(['up', 'down', 'unknown']);
const share = z.number().describe('From 0 to 1.');
const status = z.union([count, text.describe('A range such as `200-399` or `4xx`.')]);
const renewal = z
  .object({ endMs: time, unseenMs: count.describe('The time since it was last seen; 0 if the last run saw it.') })
  .exactOptional()
  .describe('The certificate that counts for alerts. One with a short life counts only near its end.');

const definition = z
  .strictObject({
    title: text.describe(
      'What pages and messages call it, instead of its name. Send only this field to keep all others; empty for none.',
    ),
    every: duration.describe('The interval: 30s by default, and at least 1s.'),
    timeout: duration.describe('10s by default.'),
    retries: count.describe('How often a failed run is repeated before it counts: 1 by default, and at most 10.'),
    from: labels.describe('Labels of the agents that may run it. Values may be globs.'),
    expect: z.strictObject({
      status: z
        .union([...status.options, z.array(status)])
        .exactOptional()
        .describe('By default, 200 to 299.'),
      text: text.exactOptional().describe('The body, or one answer of DNS, must contain it.'),
      absent: text.exactOptional().describe('Neither the body nor any answer of DNS may contain it.'),
    }),
    method: text.describe('GET by default, or POST with a body.'),
    body: text.describe('Answers show it as `…`. Send that to keep it.'),
    headers: labels.describe('Answers show each value as `…`. Send that to keep the value.'),
    ca: text.describe('The certificates to trust instead of the usual ones, as PEM.'),
    insecure: z.boolean().describe('True if the service is up even with an invalid certificate.'),
    heartbeat: duration.describe('Makes it the check of a scheduled job, which must call `ping` within this time.'),
    cron: text.describe('Makes it the check of a scheduled job that starts at these times, such as `0 3 * * *`.'),
    zone: text.describe('The time zone of `cron`; UTC by default.'),
    grace: duration.describe('The time that the scheduled job has for its call after each start; 1h by default.'),
    host: text.describe('The host that it belongs to; empty for none. By default, the known host that `url` names.'),
    dependsOn: z.array(text).describe('While one of these checks is down, its alerts are held back.'),
    paused: z
      .boolean()
      .describe('A paused check is `unknown`, and has no alerts. Send only this field to keep all others.'),
  })
  .partial();

const CheckAgent = z.object({
  hostId: text,
  zone: text.describe('Its label `zone`, or else `region`; empty if it has neither.'),
  state: state.describe('`unknown` if it has no vote now.'),
  reason: text.describe('Empty if it is up.'),
  atMs: time.nullable().describe('The end of its last run.'),
  durationMs: z.number().nullable(),
  phases: z.partialRecord(z.enum(PHASES), z.number()).describe('Milliseconds.'),
  certificateEndMs: time.nullable(),
  renewal,
  slow: text.exactOptional().describe('Set while it is slower than usual: `2.4 s instead of 200 ms`.'),
  slowMs: z.number().exactOptional().describe('With `slow`: the median of its last three slow runs.'),
});

const Check = z.object({
  name: text,
  version,
  url: text.describe('The URL, with `…` for its secret parts. Empty for a scheduled job.'),
  ...definition.shape,
  state,
  reason: text.describe('Says why it is down or unknown. If it is up, this names the agents that fail, or is empty.'),
  agents: z.array(CheckAgent).describe('The agents that run it. Empty for a scheduled job.'),
  durationMs: z.number().nullable().describe('The median response time of the agents for which it is up.'),
  certificateEndMs: time.nullable().describe('The earliest expiry that its agents see.'),
  renewal,
  belongsTo: text.exactOptional().describe('The id of its host, by `host` or by `url`. Missing if it has none.'),
  createdMs: time
    .exactOptional()
    .describe('Its history begins then. Earlier samples with its name are of a deleted check.'),
  lastPingMs: time.nullable().describe('The last call of a scheduled job.'),
  dueMs: time.exactOptional().describe('A scheduled job is late after this time.'),
  pingUrl: text
    .exactOptional()
    .describe('The secret URL of a scheduled job, at the server that was asked. Only admins get it.'),
  warnings: z
    .array(text)
    .exactOptional()
    .describe('Present if a field may not mean what it seems to, or names a host or a check that does not exist.'),
  ...mayBeOld,
});

const Availability = z.object({
  startMs: time.describe('The start of the first step. Steps are whole hours or days of UTC.'),
  stepMs: count,
  checks: z.array(
    z.object({
      name: text,
      up: share.nullable().describe('The share of the known time in which it was up; null if no time is known.'),
      known: share.describe(
        'The share of the range in which it was up or down. Below 1, `up` is about only a part of the range.',
      ),
      steps: z.array(share.nullable()).describe('Like `up`, for each step.'),
    }),
  ),
  ...completeness,
});

const CheckHistory = z.object({
  startMs: time.describe('Earlier outages are not listed.'),
  knownMs: count.describe('The time since `startMs` in which it was up or down.'),
  outages: z
    .array(
      z.object({
        startMs: time.describe('To the minute, like `endMs`.'),
        endMs: time.nullable().describe('Null while it lasts.'),
        downMs: count.describe('Estimated from a sample every 10 seconds.'),
        reason: text.describe('Empty if its alert is no longer kept, or if it had none.'),
      }),
    )
    .describe('Newest first. Failures less than five minutes apart are one outage.'),
  moreOutages: z.boolean().describe('True if the list is cut.'),
  runs: z
    .array(
      z.object({
        atMs: time.describe('The time of the call.'),
        durationMs: count
          .exactOptional()
          .describe('An estimate: the time since the start by `cron`. Missing if that is unclear.'),
        failure: text.exactOptional().describe('The reason. Missing after a success.'),
      }),
    )
    .describe('The calls of a scheduled job, newest first.'),
  moreRuns: z.boolean().describe('True if the scheduled job may have had earlier runs.'),
  ...completeness,
});

export const checkSchemas = {
  Check,
  CheckAgent,
  CheckHistory,
  NewCheck: definition.extend({
    url: text
      .exactOptional()
      .describe(
        'http://, https://, tcp://, tls://, dns://, ping://, smtp://, imap://, pop3://, smtps://, imaps:// or pop3s://. Leave it out, or send it as GET shows it, to keep the stored one.',
      ),
    version: version
      .exactOptional()
      .describe('The version to replace; 0 to create a check. Without it, any version is replaced.'),
  }),
  CheckList: z.object({ checks: z.array(Check), ...completeness }),
  Ping: z.object({ name: text, atMs: time }),
  PingUrl: z.object({ name: text, pingUrl: text }),
  Availability,
};
