// The bodies and answers of upkeep.ts.
import { z } from 'zod';
import { completeness, text, time } from './common-schemas.ts';

const problem = text.describe('Empty if nobody must act.');
const directory = text.max(4_096);

const DashboardReport = z.object({
  version: text.max(100),
  certificate: z
    .object({
      name: text.max(300).describe('The name of `--domain`, or the file.'),
      expiresMs: time.nullable().describe('Null while there is none.'),
      problem,
    })
    .exactOptional(),
});

export const upkeepSchemas = {
  DashboardReport,
  BackupReport: z.object({
    event: z.enum(['scheduled', 'started', 'ended']),
    directory,
    problem: text.exactOptional().describe('With `ended`: why it has failed.'),
    lacks: z
      .array(text.max(20))
      .max(4_096)
      .exactOptional()
      .describe('With `ended`: the shards that its broker does not have.'),
  }),
  Noted: z.object({}),
  Upkeep: z.object({
    dashboards: z.array(DashboardReport.extend({ name: text, seenMs: time, answers: z.boolean() })),
    backups: z.array(
      z.object({
        broker: text,
        directory,
        dueMs: time.describe('The next one must have begun by this time.'),
        savedMs: time.nullable().describe('The end of the last one that has succeeded.'),
        problem,
      }),
    ),
    lastOutage: z.object({ fromMs: time, toMs: time }).nullable().describe('The last time in which no broker ran.'),
    holdsMessages: z
      .boolean()
      .exactOptional()
      .describe('True while a restored cluster holds its messages, and all else that it writes to other systems.'),
    losses: z
      .array(z.object({ shards: z.array(z.number()), fromMs: time, toMs: time }))
      .exactOptional()
      .describe('The samples that a restore or a recovery went on without. `fromMs` is 0 for all up to `toMs`.'),
    ...completeness,
  }),
};
