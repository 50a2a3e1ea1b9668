// Tells which systemd unit listens on which port. /proc shows that only to root, but `ss` gives everybody the cgroup of a socket, with cgroup v2
// and since Linux 5.8.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { systemUnitOf } from '../programs/units.ts';
import type { PortUnits } from '../../data/model/host-service.ts';

export const SS_ARGUMENTS = ['--no-header', '--listening', '--tcp', '--numeric', '--cgroup'];

const LINE = /^LISTEN +\d+ +\d+ +\S+:(\d+) (?:.* cgroup:(\S+))?/gm;
/** These listen for programs that have nothing to do with each other. */
const OF_OTHERS = /^(?:docker|containerd|podman|snap\.docker\.dockerd|user@\d+)\.service$/;
const { closedPortMs, portsMax } = limits.services;

/** Has '' for a port of no service, or of several. @param output that of `ss`. */
export function parsePortUnits(output: string): Map<string, string> {
  const units = new Map<string, string>();
  for (const [, port = '', cgroup = ''] of output.matchAll(LINE)) {
    const unit = systemUnitOf(cgroup);
    const isOwn = unit.endsWith('.service') && !OF_OTHERS.test(unit) && (units.get(port) ?? unit) === unit;
    units.set(port, isOwn ? unit : '');
  }
  return units;
}

/** Returns a function that takes the open ports, and adds those that were closed lately: the alert about a unit comes after its end. */
export function keepClosedPorts(): (open: ReadonlyMap<string, string>, now: Millis) => PortUnits {
  const seen = new Map<string, { readonly unit: string; readonly at: Millis }>();
  return (open, now) => {
    for (const [port, unit] of open) seen.set(port, { unit, at: now });
    for (const [port, { unit, at }] of seen) if (unit === '' || now - at > closedPortMs) seen.delete(port);
    const lowest = [...seen].sort(([a], [b]) => Number(a) - Number(b)).slice(0, portsMax);
    return Object.fromEntries(lowest.map(([port, { unit }]) => [port, unit]));
  };
}
