// The flags --services and --service. The code that reads services is loaded only with --services auto.
import { existsSync } from 'node:fs';
import { hostname, networkInterfaces, userInfo } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KNOWN_SERVICES } from '../../../actors/agent/watch/services/known-services.ts';
import type { RunningServicePorts } from '../../../actors/agent/watch/services/running-service.ts';
import {
  type Services,
  type ServicesPorts,
  watchServices,
} from '../../../actors/agent/watch/services/watch-services.ts';
import { packageRoot } from '../../../actors/base/stores/package-root.ts';
import { ss } from '../../../actors/transports/host/systemd.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { isLoopbackHost } from '../../../core/host/services/listeners.ts';
import { parseServiceSettings } from '../../../core/host/services/settings.ts';
import { shellWord } from '../../../core/host/services/shell.ts';
import type { Flag, Flags, Values } from '../../common/flags.ts';

const servicesFlag: Flag = {
  value: 'find|auto|off',
  default: 'find',
  defaultHelp: 'auto; find with --watch basic',
  help: 'find lists services such as PostgreSQL, Redis and nginx, and connects to none; auto also watches them',
};

export const serviceFlags: Flags = {
  services: servicesFlag,
  service: {
    value: 'KEY=VALUE',
    repeats: true,
    help: 'a setting of one service: NAME=off, or NAME.address, .user, .password-file or .database; NAME may end in :PORT',
  },
};

/** The file that `vedette install agent` writes. */
const INSTALLED_CONFIG = '/etc/vedette/agent.yaml';

function ownAddresses(): string[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return all.map(({ address }) => (address.includes(':') ? `[${address}]` : address));
  } catch {
    // A sandbox may forbid the call.
    return [];
  }
}

/** @throws VedetteError INVALID_ARGUMENT */
function choiceOf(values: Values) {
  const text = values.text('services');
  // Tools that know YAML 1.1 write `off` in a configuration file as `false`.
  const mode = text === 'false' ? 'off' : text;
  if (!['find', 'auto', 'off'].includes(mode))
    throw invalidArgument('services', `--services must be find, auto or off, not ${JSON.stringify(text)}`);
  const isOwn = (host: string) => isLoopbackHost(host) || ownAddresses().includes(host);
  return { mode, settings: parseServiceSettings(values.optional('service') ?? '', KNOWN_SERVICES, isOwn) };
}

/** Checks the flags, and passes them to the agent of `vedette up`. */
export function passServices(values: Values): void {
  const { mode } = choiceOf(values);
  if (values.isSet('services')) process.env['VEDETTE_SERVICES'] = mode;
  process.env['VEDETTE_SERVICE'] = values.optional('service') ?? '';
}

function consentOf(values: Values): ServicesPorts['consent'] {
  if (values.optional('config') !== INSTALLED_CONFIG)
    return { reason: 'The agent connects to no service until you start it with this flag.', remedy: '--services auto' };
  // A checkout is not on the path.
  const program = existsSync('/usr/local/bin/vedette') ? 'vedette' : fileURLToPath(new URL('bin/vedette', packageRoot));
  const remedy = `sudo ${shellWord(program)} install agent --services auto`;
  return { reason: 'The agent connects to no service until you allow it.', remedy };
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `#${process.getuid?.()}`;
  }
}

type Ports = Pick<RunningServicePorts, 'hostId' | 'clock' | 'warn' | 'intervalMs' | 'inspector' | 'isChangeUnheard'> &
  Pick<ServicesPorts, 'listContainers'>;

async function loadReading(directory: string): Promise<(ports: Ports) => ServicesPorts['reading']> {
  const { RunningService } = await import('../../../actors/agent/watch/services/running-service.ts');
  const { rememberedIn } = await import('../../../actors/agent/watch/services/remembered.ts');
  const { fetchPage } = await import('../../../actors/transports/fetch-page.ts');
  const { openLocalSocket: connect } = await import('../../../actors/transports/host/local-socket.ts');
  const remembered = rememberedIn(directory);
  const more = { root: '', directory, remembered, fetchPage, connect, user: userName() };
  return (ports) => ({
    remembered,
    start: (plan, changed) => new RunningService(plan, { ...ports, ...more, changed }),
  });
}

/** `start` returns undefined with --services off. @throws VedetteError INVALID_ARGUMENT */
export async function servicesOf(
  values: Values,
): Promise<{ isReading: boolean; start(ports: Ports): Services | undefined }> {
  const { mode, settings } = choiceOf(values);
  const reading = mode === 'auto' ? await loadReading(resolve(values.text('data'), 'services')) : null;
  function start(ports: Ports): Services {
    const names = [hostname(), ports.hostId].map((name) => name.toLowerCase());
    const own = new Set([...names, ...ownAddresses(), '0.0.0.0', '[::]', '']);
    const isOwnHost = (host: string) =>
      isLoopbackHost(host) || own.has(host) || names.includes(host.split('.')[0] ?? '');
    return watchServices({
      ...{ ...ports, root: '', services: KNOWN_SERVICES, settings, isOwnHost, ss },
      ...{ consent: consentOf(values), reading: reading?.(ports) ?? null },
    });
  }
  return { isReading: reading !== null, start: (ports) => (mode === 'off' ? undefined : start(ports)) };
}
