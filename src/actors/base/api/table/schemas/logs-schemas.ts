// The answer of logs.ts.
import { z } from 'zod';
import { completeness, count, text, texts, time } from './common-schemas.ts';

const FoundLine = z.object({
  atMs: time.describe("Milliseconds since 1970, by the host's clock."),
  host: text,
  unit: text.describe('Empty for a line of a container, and for one without a unit. `kernel` for the kernel.'),
  container: text.describe('Empty for a line of a unit.'),
  priority: count.describe('From 0 (`emerg`) to 7 (`debug`).'),
  text: text.describe('Without colours and control characters.'),
});

export const logSchemas = {
  FoundLine,
  LogLines: z.object({
    lines: z.array(FoundLine).describe('Oldest first.'),
    ...completeness,
    hasMore: z.boolean().describe('True if earlier lines match, too.'),
    missingHosts: texts.describe('The first 100 hosts that were not searched.'),
    problems: z
      .array(z.object({ host: text, reason: text }))
      .describe('The reason for each missing host, and for each that was searched in part.'),
    warnings: texts.describe('The problems as sentences, one for each reason.'),
    next: text.exactOptional().describe('With `follow`: its value for the next request.'),
  }),
};
