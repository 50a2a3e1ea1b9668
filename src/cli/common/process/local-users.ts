// Says which users of this host a broker or a dashboard serves without a login.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { release } from 'node:os';
import { platform } from '../../../actors/base/stores/platform.ts';
import type { LocalUsers } from '../../../actors/transports/access.ts';
import { socketUser } from '../../../actors/transports/host/socket-user.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Flag, Values } from '../flags.ts';

export const allowUserFlag: Flag = {
  value: 'NAME,…',
  repeats: true,
  help: 'without certificates, on Linux: further users of this host who may do everything without a login',
};

/** The users of installed services, which must reach each other. Only root can create them. */
const SERVICE_USER = /^vedette-(?:broker|dashboard|agent)$/;

/** Under WSL, the owner's browser runs in Windows, so Linux knows no user for it. */
const knowsUsers = platform.isLinux && !/microsoft/i.test(release());

/** `id` also knows the users of a directory, such as LDAP. @throws VedetteError INVALID_ARGUMENT */
function uidOf(user: string): number {
  if (/^\d+$/.test(user)) return Number(user);
  const { status, stdout } = spawnSync('id', ['-u', '--', user], { encoding: 'utf8' });
  if (status === 0) return Number(stdout);
  throw invalidArgument(
    'allow-user',
    `--allow-user: this host has no user ${JSON.stringify(user)}; give a name or a uid`,
  );
}

/** The file is read each time, because a service may be installed later. */
function nameOf(uid: number): string {
  try {
    return new RegExp(`^([^:\n]+):[^:\n]*:${uid}:`, 'm').exec(readFileSync('/etc/passwd', 'utf8'))?.[1] ?? `${uid}`;
  } catch {
    return `${uid}`;
  }
}

/** Returns undefined if the system does not tell who calls. @throws VedetteError INVALID_ARGUMENT */
export function localUsersOf(values: Values, admitsProxies = false): LocalUsers | undefined {
  if (!knowsUsers) return undefined;
  const named = (values.optional('allow-user') ?? '').split(',').filter((user) => user.trim() !== '');
  const allowed = new Set([0, ...named.map((user) => uidOf(user.trim()))]);
  return {
    admitsEverybody: values.switch('insecure'),
    admitsProxies,
    async strangerAt(ends) {
      const uid = await socketUser(ends);
      if (uid === null) return { user: null };
      if (allowed.has(uid) || uid === process.geteuid?.()) return null;
      const user = nameOf(uid);
      return SERVICE_USER.test(user) ? null : { user };
    },
  };
}
