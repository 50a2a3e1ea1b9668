// Finds the lines of `roles` that a way of login can never match, or is unlikely to.
import { invalidArgument } from '../../base/errors.ts';
import type { Roles } from './roles.ts';

/** A pattern of keys, and what to tell their author. */
type Mistake = readonly [keys: RegExp, why: string];

const CONTROL: Mistake = [/\p{Cc}/u, 'it has a control character, such as a line break'];

const NEVER = {
  proxy: [
    CONTROL,
    [/^(?:email|domain):/, 'a proxy sends only a name and groups. Write user:NAME, or a group'],
    [/^user:(?: |$|\(null\)$)/, 'write the name right after user:, as the proxy sends it'],
    [
      /^(?!user:)[^,]*,/,
      'commas separate the groups in the header. Give each group a line of its own, and let the proxy send names without commas',
    ],
  ],
  provider: [
    CONTROL,
    [/^email:(?![^\s@*,<>]+@[^\s@*,;<>]+$)/, 'write one whole address, such as email:anna@example.com'],
    [/^domain:(?![^\s@*,;/:.][^\s@*,;/:]*$)/, 'write one whole domain, such as domain:example.com'],
  ],
} satisfies Record<string, readonly Mistake[]>;

type Way = keyof typeof NEVER;

const GROUP = /^(?!(?:email|domain|user):)/;
const EMAIL = /^email:/;
const UNLIKELY: readonly Mistake[] = [
  [/.\*|\*./s, '* is no wildcard within a name'],
  [
    /^(?!email:|domain:|user:)(?:[Ee]-?[Mm]ail|Domain|User|EMAIL|DOMAIN|USER) ?:/,
    'it counts as the name of a group. Write user:, email: or domain: in lower case',
  ],
];

function linesWith(roles: Roles, mistakes: readonly Mistake[], verdict: string): string[] {
  return Object.keys(roles).flatMap((key) => {
    const why = mistakes.find(([keys]) => keys.test(key))?.[1];
    return why === undefined ? [] : `roles has ${JSON.stringify(key)}, which ${verdict}: ${why}`;
  });
}

const deadLines = (roles: Roles, way: Way): string[] => linesWith(roles, NEVER[way], 'can never match');

/** For new settings only: stored ones keep working. @throws VedetteError INVALID_ARGUMENT */
export function refuseDeadLines<Settings extends { readonly roles: Roles }>(settings: Settings, way: Way): Settings {
  const [message] = deadLines(settings.roles, way);
  if (message !== undefined) throw invalidArgument('roles', message);
  return settings;
}

const warningsAbout = (roles: Roles, way: Way, unlikely: readonly Mistake[]): string[] => [
  ...deadLines(roles, way),
  ...linesWith(roles, [...UNLIKELY, ...unlikely], 'may never match'),
];

export const proxyLineWarnings = ({ roles }: { readonly roles: Roles }): string[] =>
  warningsAbout(roles, 'proxy', [[/^(?!user:)[^|]*\|/, 'a dashboard splits it if its --login-groups-separator is |']]);

export function providerLineWarnings(provider: {
  readonly roles: Roles;
  readonly issuer: string;
  readonly scopes?: readonly string[];
}): string[] {
  const { roles, issuer, scopes } = provider;
  const isGoogle = /^https:\/\/accounts\.google\.com\/?$/.test(issuer);
  const isEntra = issuer.startsWith('https://login.microsoftonline.com/');
  const unlikely: Mistake[] = [];
  if (isGoogle) unlikely.push([GROUP, 'Google sends no groups. Write email:ADDRESS or domain:NAME']);
  else unlikely.push([/^domain:/, 'it needs the claim hd, which only Google sends by itself']);
  if (isEntra) unlikely.push([EMAIL, 'it needs the claim email_verified, which Entra does not send']);
  if (scopes?.includes('email') === false) unlikely.push([EMAIL, 'scopes lacks email']);
  return warningsAbout(roles, 'provider', unlikely);
}
