// The answers of processes.ts.
import { z } from 'zod';
import { count, text, texts, time } from './common-schemas.ts';

const Install = z.object({
  brokers: texts.describe('gRPC addresses, for agents.'),
  processors: texts.describe('The processor architectures for which /download has an archive.'),
  authority: text
    .nullable()
    .describe('The certificate of the authority, which agents need; null if connections are not encrypted.'),
});

const WebTransportOffer = z.union([
  z.object({
    available: z.literal(true),
    port: count,
    path: text.describe('The path for one session. It includes a ticket.'),
    certificateHash: text.describe("The SHA-256 of the server's certificate, in hexadecimal."),
  }),
  z.object({ available: z.literal(false), reason: text }),
]);

const message = <Op extends z.ZodType>(op: Op) =>
  z.looseObject({ op, id: text.exactOptional() }).describe('A message of the WebSocket, as in docs/protocol.md.');

const Pulled = z.object({
  messages: z.array(message(z.enum(['data', 'gap', 'topk', 'aggregate', 'promql', 'alerts', 'problem', 'pong']))),
  more: z.boolean().describe('True if more rows are waiting: pull again at once, with the last cursor.'),
});

export const processSchemas = {
  Alive: z.object({ status: z.literal('alive') }),
  Version: z.object({ version: text, nowMs: time }),
  OpenApi: z.record(text, z.unknown()),
  Install,
  Pull: message(z.enum(['subscribe', 'ping'])),
  Pulled,
  WebTransportOffer,
};
