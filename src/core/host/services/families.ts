// Ties the packages, units and programs of one piece of software together by their names.
import { SERVICES } from './catalog.ts';

/** The names that packages, units and programs of one server begin with. The first is the agent's name for it. */
const FAMILIES: readonly (readonly string[])[] = [
  ...SERVICES.map(({ family }) => family),
  ['docker', 'dockerd', 'containerd', 'moby', 'runc'],
  ['ssh', 'sshd', 'openssh'],
];

/** `mariadb-server`, `mariadb.service` and `mysqld` → `mysql`. */
export function familyOf(name: string): string {
  const word = /^[a-z]+/.exec(name.toLowerCase())?.[0] ?? name;
  return FAMILIES.find((names) => names.includes(word))?.[0] ?? word;
}

/** The packages that come with a server or a program, but are not it. */
export const MINOR_PACKAGE =
  /^(?:lib|python3?-|perl-|fonts-)|-(?:common|data|doc|dev|devel|libs?|client|tools|utils|plugin)\b/;
/** The packages that every program of a host depends on. */
export const BASE_PACKAGE = /^(?:linux-image|kernel(?:-core)?$|libc6$|glibc$|libssl|openssl)/;

const isServer = (name: string): boolean =>
  !name.includes('exporter') && FAMILIES.some(([first]) => first === familyOf(name));
const stemOf = (name: string): string => name.replace(/(?:@.*)?\.service$/, '').replace(/-(?:server|core|bin)$/, '');

/** Outside the known families, a common first word is no tie: `prometheus-node-exporter` is not `prometheus.service`. */
export function isPackageOf(name: string, program: string): boolean {
  if (stemOf(name) === stemOf(program)) return true;
  return isServer(name) && isServer(program) && familyOf(name) === familyOf(program) && !MINOR_PACKAGE.test(name);
}
