// A local name, such as `localhost:9100`, means something else on each machine (docs/decisions/0025-a-name-is-not-an-identity.md).
// These functions take names as senders write them, not ids.

const THIS_MACHINE =
  /^(?:localhost(?:\.localdomain)?\.?|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]|::1|(?:host|gateway)\.(?:docker|containers)\.internal|(?=:))(:(?:\d+|\*))?$/i;
const ON_LOOPBACK = /^(?:[\w.-]+\.localhost\.?|127(?:\.\d+){3}|\[::ffff:127(?:\.\d+){3}\])(?::(?:\d+|\*))?$/i;
/** The blackbox exporter's `instance` is often a URL. */
const IN_URL = /^[a-z][a-z\d+]{0,15}:\/\/([^/?#]*)/i;

/** True if the spelling alone shows that the name is local. An agent may know of more, such as the addresses of its containers. */
export function isLocalName(name: string): boolean {
  const address = IN_URL.exec(name)?.[1] ?? name;
  return THIS_MACHINE.test(address) || ON_LOOPBACK.test(address);
}

/** The name under which a machine's samples are stored if their local name belongs to another machine. Stored data depends on it. */
export function ownNameOf(machine: string, localName: string): string {
  const [whole, port = ''] = THIS_MACHINE.exec(localName) ?? [];
  // One machine may have several of the other names with the same port.
  return whole === undefined ? `${machine}:${localName}` : machine + port;
}

export const isOwnName = (machine: string, name: string): boolean => name === machine || name.startsWith(`${machine}:`);

/** True if the name, as this machine sends it, may be another machine's, too. @param isDeclared true if its agent says so. */
export const isLocalFor = (machine: string, name: string, isDeclared: boolean): boolean =>
  name !== machine && (isLocalName(name) || (isDeclared && !isOwnName(machine, name)));
