// Takes the id of one run out of the name of a unit, so that all runs of a job are one program.

const UUID = '[0-9a-f]{8}(?:[-_][0-9a-f]{4}){3}[-_][0-9a-f]{12}';
const LONG_ID = `(?:${UUID}|[0-9a-f]{32,})`;

/** Each applies in turn to the name without its type. An instance such as `user@1000` or `ceph-osd@3` lasts, so it stays. */
const RUN_IDS: readonly (readonly [pattern: RegExp, rest: string])[] = [
  // systemd-run: a random id, a name on the bus, or a PID. Podman's health checks have only ids.
  [/^(?:run-(?:r[0-9a-f]+|u?\d+|p\d+-i\d+)|[0-9a-f]{64}(?:-[0-9a-f]+)?)$/, 'run'],
  [/^session-c?\d+$/, 'session'],
  // A socket's connection: its number, and then two addresses, or the PID and the user of the peer.
  [/@\d+(?:-unknown|(?:-[0-9a-f.:_]+(?:%[\w.]+)?){2,})$/, '@'],
  // The programs of a desktop, and those that D-Bus starts.
  [/^(app-.+@)[0-9a-f]+$/, '$1'],
  [/^dbus-:[\d.]+(-.+@)\d+$/, 'dbus$1'],
  [new RegExp(`(?:[-_.]|(?<=@))${LONG_ID}$`), ''],
];
/** A scope is always made for one run, so the numbers at its end are PIDs or random. */
const SCOPE_IDS = new RegExp(`^${LONG_ID}[-_.]|[-_.]${LONG_ID}(?=[-_.])|(?:-(?:\\d{1,7}|[0-9a-f]{8,}))+$`, 'g');

/** `session-4711.scope` → `session.scope`. */
export function lastingUnit(unit: string): string {
  const dot = unit.lastIndexOf('.');
  const type = unit.slice(dot);
  if (type !== '.scope' && type !== '.service') return unit;
  const name = RUN_IDS.reduce((text, [pattern, rest]) => text.replace(pattern, rest), unit.slice(0, dot));
  return `${(type === '.scope' ? name.replaceAll(SCOPE_IDS, '') : name) || 'run'}${type}`;
}

/**
 * The unit of the system's manager that has this cgroup, as systemctl spells it; '' if there is none. All units of a user are within
 * `user@UID.service`. systemd puts `_` before a name that the kernel may use, such as `cpu.service`.
 */
export const systemUnitOf = (cgroupPath: string): string =>
  /\/_?([^/]+\.(?:service|scope|socket|mount|swap))(?:\/|$)/.exec(cgroupPath)?.[1] ?? '';
