// The bodies and answers of access.ts.
import { z } from 'zod';
import {
  PERSON_ROLES,
  TOKEN_HOST_LENGTH_MAX,
  TOKEN_HOSTS_MAX,
  TOKEN_NAME_LENGTH_MAX,
  TOKEN_ROLES,
} from '../../caller.ts';
import { completeness, count, mayBeOld, text, texts, time } from './common-schemas.ts';

const role = z.enum(TOKEN_ROLES);

/** Counts UTF-16 units, as `parseToken` does for a stored token. zod's `max` counts code points. */
const shortText = (maxLength: number) =>
  text.refine(({ length }) => length <= maxLength, `a text of at most ${maxLength} characters`).meta({ maxLength });

const labels = z
  .record(text, text)
  .describe('The only labels of an agent that count for the `from` of checks. Values are names or globs.');

const runsChecks = z.boolean().describe('Whether an agent gets checks, with their secrets.');

const StoredToken = z.object({
  id: text,
  role,
  name: text.describe('Says who has the token; may be empty.'),
  hosts: texts.describe("The hosts that an agent may report for: names and globs. Empty: all but the brokers' own."),
  labels: labels.exactOptional(),
  runsChecks: runsChecks.exactOptional(),
  createdMs: time,
  expiresMs: time.exactOptional(),
  person: z.object({ issuer: text, subject: text }).describe('Set for a login.').exactOptional(),
});

const Token = StoredToken.extend({
  lastUsedMs: time.describe('It may be a quarter of an hour behind. Missing if no use is recorded.').exactOptional(),
  isLink: z.boolean().describe('Set for a link that nobody has used yet.').exactOptional(),
});

const NewToken = z
  .strictObject({
    role,
    name: shortText(TOKEN_NAME_LENGTH_MAX).exactOptional(),
    hosts: z.array(shortText(TOKEN_HOST_LENGTH_MAX).min(1)).max(TOKEN_HOSTS_MAX).exactOptional(),
    labels: labels.exactOptional(),
    runsChecks: runsChecks
      .describe(
        'Whether an agent gets checks, with their secrets. By default, a token with `hosts` does only if it has `labels`.',
      )
      .exactOptional(),
    expires: text.describe('A duration such as `30d`. By default, the token does not expire.').exactOptional(),
  })
  .refine(({ role, hosts = [] }) => role === 'agent' || hosts.length === 0, {
    path: ['hosts'],
    error: 'left out, because only tokens of agents can name hosts',
  })
  .refine(({ role, labels = {} }) => role === 'agent' || Object.keys(labels).length === 0, {
    path: ['labels'],
    error: 'left out, because only tokens of agents can be bound to labels',
  })
  .refine(({ role, runsChecks }) => role === 'agent' || runsChecks === undefined, {
    path: ['runsChecks'],
    error: 'left out, because only agents run checks',
  });

const KnownTokens = z.object({
  version: text.describe('A new value whenever the tokens change. Empty if the broker does not know them yet.'),
  tokens: z
    .array(StoredToken.extend({ hash: text.describe('SHA-256 of the whole token, in hex.') }))
    .describe('Empty if the dashboard already has this version.'),
  isCurrent: z
    .boolean()
    .describe(
      'False if the broker is cut off from the others, or its links are slow, so that it may lack the latest changes.',
    ),
  index: z.number().optional().describe('The last entry of the control group that the tokens include.'),
});

export const accessSchemas = {
  Token,
  TokenList: z.object({ tokens: z.array(Token), ...completeness }),
  NewToken,
  CreatedToken: z.object({ id: text, token: text, expiresMs: time.exactOptional() }),
  UsedTokens: z.strictObject({ ids: texts }),
  NewLoginLink: z.strictObject({
    role: z.enum(PERSON_ROLES),
    name: shortText(TOKEN_NAME_LENGTH_MAX),
    expires: text.describe('The life of the login, such as `30d`; by default `7d`.').exactOptional(),
  }),
  LoginLink: z.object({
    id: text,
    path: text.describe("The link is a dashboard's address, followed by this."),
    expiresMs: time.describe('The link must be used before this time.'),
  }),
  LinkCode: z.strictObject({ code: text }),
  Login: z.object({
    id: text,
    token: text,
    expiresMs: time,
    warning: text.exactOptional().describe('Why the person may have a lower role than intended.'),
  }),
  KnownTokens,
  AuditLog: z.object({
    changes: z.array(
      z.object({
        index: count,
        atMs: time,
        who: text,
        what: text,
        isLogin: z.boolean().describe('Set for a login or a logout.').exactOptional(),
      }),
    ),
    ...mayBeOld,
  }),
  Session: z.object({
    token: z
      .object({ id: text, role: text, name: text.exactOptional() })
      .nullable()
      .describe('Null if the caller needs no token.'),
    needsAuthority: z.boolean().exactOptional().describe('True if clients need ca.crt to trust this address.'),
  }),
};
