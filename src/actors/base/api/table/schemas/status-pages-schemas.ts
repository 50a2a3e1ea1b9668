// The bodies and answers of status-pages.ts.
import { z } from 'zod';
import { completeness, count, labels, mayBeOld, text, time, version } from './common-schemas.ts';

const state = z.enum(['up', 'down', 'unknown', 'paused']);
const kind = z.enum(['incident', 'maintenance']);
const checks = labels.describe('The names of the checks by their public names.');
const moment = z.union([text, z.number()]).exactOptional();
const shares = {
  up: z.number().nullable().describe('The share of the known time in which it was up; null if no time is known.'),
  known: z.number().describe('The share of the time in which it was up or down.'),
};

const StatusNote = z.object({ id: text, kind, text, startMs: time, endMs: time.nullable() });

const StatusPage = z.object({
  name: text,
  version,
  title: text,
  checks,
  states: z.record(text, state).describe('By the public names.'),
  createdMs: z.record(text, time).exactOptional().describe('When each check was created, by its name.'),
  notes: z.array(StatusNote),
  warnings: z.array(text).describe('Names the checks that do not exist.'),
  ...mayBeOld,
});

const PublicStatus = z.object({
  title: text,
  state: z
    .enum(['up', 'partial', 'down', 'unknown'])
    .describe('`partial` if only some checks are down. Paused ones do not count.'),
  updatedMs: time.describe('When the brokers gave the states.'),
  stale: z
    .boolean()
    .describe(
      'True if the brokers do not answer. Then `state` is unknown, and the checks have their last known states.',
    ),
  complete: z.boolean().describe('False if some of the history has not been read.'),
  startMs: time.describe('The start of the first day. Days are those of UTC.'),
  checks: z.array(z.object({ name: text, state, ...shares, days: z.array(z.object(shares)) })),
  outages: z
    .array(z.object({ name: text, startMs: time, endMs: time.nullable(), downMs: count }))
    .describe('Newest first, in whole minutes. `endMs` is null while it lasts.'),
  moreOutages: z.boolean().describe('True if older outages are left out.'),
  notes: z.array(StatusNote),
});

export const statusPageSchemas = {
  StatusPage,
  StatusPageList: z.object({ 'status-pages': z.array(StatusPage), ...completeness }),
  NewStatusPage: z.strictObject({ title: text.exactOptional(), checks, version: version.exactOptional() }),
  StatusNote,
  NewStatusNote: z.strictObject({
    id: text.exactOptional().describe('Replaces the note with this id, if there is one. By default, a new number.'),
    text,
    kind: kind.exactOptional().describe('By default, `incident`.'),
    start: moment.describe('Milliseconds, or a time such as 2026-01-31T12:00Z. By default, now.'),
    end: moment.describe('Without it, the note is current until somebody ends it.'),
  }),
  PublicStatus,
};
