// `vedette uninstall`: undoes `vedette install`, but keeps the data, the certificates and the system user.
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { isSystemdRunning } from '../../actors/transports/systemd.ts';
import { VedetteError } from '../../core/errors.ts';
import type { Command } from '../common/flags.ts';
import { installedRoles, installedSettings, isArchiveInstalled } from './installed.ts';
import {
  COMMAND_LINK,
  CONFIG_DIRECTORY,
  configFile,
  PROGRAM_DIRECTORY,
  tokenFileOf,
  unitFile,
  unitName,
} from './plan.ts';
import { removeRelays } from './relays.ts';
import { checkRoot, CHOICES, isRole, noRole, type Role, SERVER } from './roles.ts';
import { run } from './systemd.ts';
import { serviceUser } from './unit.ts';
import { SUMMARIES } from '../summaries.ts';

export const uninstallCommand: Command = {
  name: 'uninstall',
  summary: SUMMARIES.uninstall,
  words: CHOICES.join('|'),
  flags: {},
  run({ words: [choice, extra] }) {
    if ((choice !== SERVER && !isRole(choice)) || extra !== undefined) throw noRole(choice);
    // The agent stops first, so that the broker still takes its last rows.
    const roles = installedRoles().filter((role) => choice === SERVER || role === choice);
    if (roles.length === 0) {
      const unit = unitFile(choice === SERVER ? 'broker' : choice);
      throw new VedetteError('NOT_FOUND', `no ${choice} is installed here: ${unit} does not exist`);
    }
    checkRoot();
    roles.forEach(uninstall);
    return Promise.resolve(0);
  },
};

function uninstall(role: Role): void {
  const { data, certs } = installedSettings([role])[0] ?? {};
  if (isSystemdRunning()) run('systemctl', ['disable', '--now', '--quiet', unitName(role)]);
  const relays = role === 'agent' ? removeRelays() : [];
  const removed = [unitFile(role), configFile(role), tokenFileOf(role)];
  // The program is removed with the last service, unless it came from npm or a checkout.
  const isLast = installedRoles().length === 1;
  if (isLast && isArchiveInstalled()) removed.push(PROGRAM_DIRECTORY, COMMAND_LINK);
  const existing = removed.filter((path) => existsSync(path));
  for (const path of existing) rmSync(path, { recursive: true });
  if (isLast && existsSync(CONFIG_DIRECTORY) && readdirSync(CONFIG_DIRECTORY).length === 0) rmdirSync(CONFIG_DIRECTORY);
  if (isSystemdRunning()) run('systemctl', ['daemon-reload']);
  const kept = [`the user ${serviceUser(role)}`, data, certs].filter((each) => each !== undefined);
  process.stdout.write(`removed ${[...existing, ...relays].join(', ')}\nkept ${kept.join(', ')}\n`);
}
