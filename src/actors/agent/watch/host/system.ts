// The distribution and the kernel of this host, for the header of its page. They are no labels, because each upgrade would change those.
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { release } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { HostSystem } from '../../../../core/data/model/host-service.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { watchAddresses } from './addresses.ts';
import { platform } from '../../../base/stores/platform.ts';

function readBelow(root: string, path: string): string | undefined {
  try {
    // In a container, an absolute link would lead to the file of the image.
    const target = lstatSync(root + path).isSymbolicLink() ? resolve(dirname(path), readlinkSync(root + path)) : path;
    return readFileSync(root + target, 'utf8');
  } catch {
    return undefined;
  }
}

/** The fields of os-release(5); none if the host lacks the file. */
export function readOsRelease(root: string): Map<string, string> {
  const text = readBelow(root, '/etc/os-release') ?? readBelow(root, '/usr/lib/os-release') ?? '';
  const fields = new Map<string, string>();
  for (const line of text.split('\n')) {
    const [, name, , value = ''] = /^(\w+)=(["']?)(.*)\2$/.exec(line.trimEnd()) ?? [];
    if (name !== undefined) fields.set(name, value.replace(/\\(["'$`\\])/g, '$1'));
  }
  return fields;
}

/** '' if the host has none. During its first boot, the file says `uninitialized`. */
export const readMachineId = (root = ''): string =>
  /^[\da-f]{32}/.exec(readBelow(root, '/etc/machine-id') ?? '')?.[0] ?? '';

function readSystem(root: string): HostSystem {
  if (!platform.isLinux) return { distribution: platform.name, kernel: release() };
  const fields = readOsRelease(root);
  const field = (name: string) => fields.get(name) ?? '';
  const distribution = field('PRETTY_NAME') || `${field('NAME')} ${field('VERSION_ID')}`.trim();
  return { distribution, kernel: release() };
}

/** @param root the directory at which the host's / is mounted; '' outside of a container. */
export const hostFacts = (clock: Clock, root = '') => ({ addresses: watchAddresses(clock), system: readSystem(root) });
