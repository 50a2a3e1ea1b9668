// The bodies and answers of sign-on.ts.
import { z } from 'zod';
import { isHttp } from '../../../../../core/base/net/http-url.ts';
import { CLIENT_AUTHS } from '../../../../../core/features/sign-on/provider.ts';
import { PERSON_ROLES } from '../../caller.ts';
import { completeness, count, mayBeOld, text, texts, version } from './common-schemas.ts';

const role = z.enum(PERSON_ROLES);
const clientSecret = text.describe(
  'Empty if the client has none. Answers have `…` in its place. That or a missing field keeps the stored secret, unless `issuer`, `clientId`, `ca` or `proxy` changes.',
);
const groupsClaim = text.describe('The claim with the groups; by default `groups`. Dots lead into nested claims.');

const provider = {
  issuer: text.describe('A URL with https; with http only on the loopback.'),
  clientId: text,
  clientSecret,
  roles: z
    .record(text, role)
    .describe('The keys are groups, `email:ADDRESS` or `domain:NAME`. The highest role counts.'),
  groupsClaim,
  scopes: texts
    .exactOptional()
    .describe('By default, those of `profile`, `email` and `groups` that the provider lists.'),
  clientAuth: z.enum(CLIENT_AUTHS).exactOptional().describe('How the secret is sent. By default, both ways are tried.'),
  expires: text.exactOptional().describe('How long a login lasts, such as `12h`.'),
  ca: text.exactOptional().describe("The certificates to trust instead of the host's, in PEM."),
  proxy: text.exactOptional().describe('The HTTP proxy through which brokers reach the provider, or `none`.'),
};

const maxRole = role.describe('The highest role that a dashboard can get for somebody; by default `operator`.');
const proxyLogin = {
  roles: z
    .record(text, role)
    .describe('The keys are groups, `user:NAME`, or `*` for everybody. The highest role counts.'),
  maxRole,
};

const redirectUri = text
  .refine(isHttp, 'a URL')
  .meta({ format: 'uri', description: 'The address of /login/done, as the browser sees it.' });
const verifier = text.describe('The secret of the attempt, which the browser keeps.');
const lineWarnings = texts.exactOptional().describe('The lines of `roles` that cannot match, or are unlikely to.');

export const signOnSchemas = {
  Provider: z.object({ ...provider, version, warnings: lineWarnings, ...mayBeOld }),
  NewProvider: z.object({
    ...provider,
    clientSecret: clientSecret.exactOptional(),
    groupsClaim: groupsClaim.exactOptional(),
    version: version.exactOptional(),
  }),
  SavedProvider: z.object({ ...provider, version, warnings: texts }),
  ProxyLogin: z.object({ ...proxyLogin, version, warnings: lineWarnings, ...mayBeOld }),
  NewProxyLogin: z.object({ ...proxyLogin, maxRole: maxRole.exactOptional(), version: version.exactOptional() }),
  SavedProxyLogin: z.object({ ...proxyLogin, version, warnings: texts }),
  EndedLogins: z.object({ endedLogins: count }),
  LoginOptions: z.object({ hasProvider: z.boolean(), ...completeness }),
  LoginStart: z.object({ redirectUri }),
  LoginAttempt: z.object({ url: text, state: text, verifier }),
  LoginDone: z.object({ redirectUri, verifier, query: text.describe('The parameters that the provider has sent.') }),
  ProxyUser: z.object({ user: text.min(1), groups: texts }),
};
