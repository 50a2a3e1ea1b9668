// Ties the packages, units and programs of one piece of software together by their names.

/** The names that packages, units and programs of one server begin with. The first is the agent's name for it. */
const FAMILIES: readonly (readonly string[])[] = [
  ['mysql', 'mysqld', 'mariadb', 'mariadbd', 'percona', 'galera'],
  ['postgresql', 'postgres', 'postmaster', 'pg'],
  ['redis', 'valkey'],
  ['nginx', 'openresty'],
  ['apache', 'httpd'],
  ['docker', 'dockerd', 'containerd', 'moby', 'runc'],
  ['ssh', 'sshd', 'openssh'],
];

/** `mariadb-server`, `mariadb.service` and `mysqld` → `mysql`. */
export function familyOf(name: string): string {
  const word = /^[a-z]+/.exec(name.toLowerCase())?.[0] ?? name;
  return FAMILIES.find((names) => names.includes(word))?.[0] ?? word;
}

export const isServerFamily = (family: string): boolean => FAMILIES.some(([first]) => first === family);
