// The answer of GET /api/v1/batch-steps.
import { z } from 'zod';
import { count, text, texts, time } from './common-schemas.ts';

const BatchStep = z.object({
  step: text.describe(
    'Of a session: `received`, `stored`. Of a replica: `proposed`, `appended`, `synced`, `confirmed`, `committed`, `applied`, ' +
      '`written` (to Redis). Of a subscription: `relayed`, `published`. Of a dashboard: `passed`.',
  ),
  at: time.describe('By the clock of this process.'),
  rows: z.array(time).exactOptional().describe("The times of the host's rows."),
  entry: z.object({ index: count, term: count }).exactOptional().describe("An entry in the log of the host's shard."),
  peer: text.exactOptional().describe('The broker whose message has caused the step.'),
  mark: text.exactOptional().describe("The name among the subscription's metrics that begins with `vedette.follow.`."),
});

const ProcessSteps = z.object({
  name: text.describe('The id of a broker; empty for the dashboard.'),
  steps: z.array(BatchStep),
  problem: text.exactOptional().describe('The reason why its steps are not known.'),
  replicas: texts.exactOptional().describe("The brokers that have the host's shard."),
  redisProblem: text.exactOptional().describe('Empty if its Redis works; missing if it has none.'),
});

export const followSchemas = { BatchStep, ProcessSteps, BatchSteps: z.object({ processes: z.array(ProcessSteps) }) };
