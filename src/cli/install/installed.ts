// The services that `vedette install` has created on this host.
import { existsSync } from 'node:fs';
import { localAddress } from '../../core/units.ts';
import type { Command } from '../common/flags.ts';
import { readTextFile } from '../common/read-file.ts';
import { readYaml } from '../common/yaml.ts';
import { configFile, PROGRAM_DIRECTORY, unitFile } from './plan.ts';
import { type Role, ROLES } from './roles.ts';

export type Settings = Readonly<Record<string, string>>;

export const installedRoles = (): Role[] => ROLES.filter((role) => existsSync(unitFile(role)));

/** True if PROGRAM_DIRECTORY has the program with its own Node.js, as in an archive from `npm run package`. False for a checkout. */
export const isArchiveInstalled = (): boolean => existsSync(`${PROGRAM_DIRECTORY}/node/node`);

/** The flags of the installed services. Only root and the services themselves may read them. */
export function installedSettings(roles: readonly Role[] = ROLES): Settings[] {
  const paths = roles.map(configFile).filter((path) => existsSync(path));
  return paths.map((path) => readYaml(readTextFile(path, 'config', { keepsWrongBytes: true })) as Settings);
}

/** On the host of a broker, commands ask that broker by default, with its certificates. */
export function withInstalledBroker(command: Command): Command {
  const { brokers, certs } = command.flags;
  if (brokers === undefined || certs === undefined) return command;
  try {
    const [broker] = installedSettings(['broker']);
    if (broker?.['grpc'] === undefined) return command;
    const own = broker['certs'] === undefined ? {} : { certs: { ...certs, default: broker['certs'] } };
    return {
      ...command,
      flags: { ...command.flags, brokers: { ...brokers, default: localAddress(broker['grpc']) }, ...own },
    };
  } catch {
    // Ordinary users cannot read the settings. They pass --brokers and --token.
    return command;
  }
}
