// The flags of one service, and the steps from them to the plan of its installation.
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../actors/base/stores/package-root.ts';
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { splitAddress } from '../../core/base/text/units.ts';
import { parseDomain } from '../manage/access/domain.ts';
import { checkFree } from '../common/process/check-free.ts';
import type { Command, Flag, Flags, Values } from '../common/flags.ts';
import { WATCHED_BY_ALL } from '../run/agent/watch.ts';
import { withNginxLines } from './beside-web-server.ts';
import { installedSettings } from './installed.ts';
import { earlierFlags } from './kept.ts';
import { PACKAGE_DIRECTORY, PROGRAM_DIRECTORY } from './paths.ts';
import { LISTEN_FLAGS, type Plan, planInstall, type Program } from './plan.ts';
import type { Role } from './roles.ts';
import { canRead } from './system.ts';
import { dataDirectoryOf, serviceUser } from './unit.ts';

export const printFlag: Flag = { help: 'print the plan, but change nothing' };

export interface Service {
  /** The command that runs the service, with the default data directory and the configuration file of an installed one. */
  readonly command: Command;
  /** Checks the flags and the files that they name, so that wrong ones do not replace a working configuration. */
  check(values: Values): Promise<void>;
  /** @throws VedetteError if the service could not listen on one of its addresses. */
  checkAddresses(values: Values): Promise<void>;
  /** The flags that go into the configuration file. */
  settings(values: Values): Map<string, string>;
  plan(values: Values): Plan;
}

const COMMANDS: Readonly<Record<Role, () => Promise<Command>>> = {
  agent: async () => (await import('../run/agent/agent.ts')).agentCommand,
  broker: async () => (await import('../run/broker/broker.ts')).brokerCommand,
  dashboard: async () => (await import('../run/dashboard.ts')).dashboardCommand,
};

/** Flags with paths. They are made absolute, because services run in another directory. */
const PATHS = new Set([
  'data',
  'certs',
  'token-file',
  'textfile',
  'scripts',
  'scrape-config',
  'log-patterns',
  'remote-write-filter',
]);

/** An empty value switches --scripts off. */
const isPath = (flag: string, value: string): boolean =>
  flag === 'disks' ? value.includes('/') : PATHS.has(flag) && (value !== '' || flag !== 'scripts');

/** Root may read the file of --scripts, but an agent that may not would fail to start. */
function checkReadable(scripts: string): void {
  if (scripts === '' || canRead('agent', resolve(scripts))) return;
  const remedy = `If it has passwords, install the agent without it first, and run: chgrp ${serviceUser('agent')} FILE; chmod 640 FILE`;
  throw invalidArgument(
    'scripts',
    `--scripts ${scripts}: the agent's user cannot read it. Move it to /etc, and let everybody read it. ${remedy}`,
  );
}

export async function openService(role: Role): Promise<Service> {
  const command = await COMMANDS[role]();
  const { check: _, ...flags } = command.flags;
  const data: Flags = {
    data: { value: 'DIR', default: dataDirectoryOf(role), help: 'data directory; created if it does not exist' },
  };
  function settings(values: Values): Map<string, string> {
    const chosen = new Map<string, string>();
    for (const [name, { default: preset }] of Object.entries(flags)) {
      const value = values.optional(name);
      // Such a flag overrides --watch or the stored retention, even with its default.
      const overrides =
        (WATCHED_BY_ALL.some(({ flag }) => flag === name) || name.startsWith('retention')) && values.isSet(name);
      if (value !== undefined && (value !== preset || overrides))
        chosen.set(name, isPath(name, value) ? resolve(value) : value);
    }
    // A token is bound to this id, so it must outlast a change of the hostname.
    if (role === 'agent' && values.isSet('host-id')) chosen.set('host-id', values.text('host-id'));
    return chosen;
  }
  return {
    command: {
      ...command,
      flags: { ...flags, ...('data' in flags ? data : {}) },
      ...earlierFlags(role),
    },
    async check(values) {
      await command.run({ ...values, switch: (name) => name === 'check' || values.switch(name) });
      if (role === 'agent') checkReadable(values.optional('scripts') ?? '');
    },
    async checkAddresses(values) {
      const [installed] = installedSettings([role]);
      for (const flag of LISTEN_FLAGS) {
        // Without a domain, nothing listens for the authority.
        const isUsed = (domain: unknown) => flag !== 'acme-listen' || domain !== undefined;
        const address = isUsed(values.optional('domain')) ? values.optional(flag) : undefined;
        const before = installed && isUsed(installed['domain']) ? (installed[flag] ?? flags[flag]?.default) : undefined;
        if (address === undefined || address === before) continue;
        const { port } = splitAddress(address);
        // The running service holds its own port, so only the host can be checked.
        const isOwnPort = before !== undefined && splitAddress(before).port === port;
        await checkFree(isOwnPort ? address.replace(/\d+$/, '0') : address, flag).catch(async (error: unknown) => {
          if (flag !== 'acme-listen') throw error;
          const listen = installed === undefined ? values.text('listen') : undefined;
          throw await withNginxLines(error, parseDomain(values.text('domain')), listen);
        });
      }
    },
    settings,
    plan: (values) => planInstall(role, settings(values), runningProgram()),
  };
}

export function runningProgram(): Program {
  const root = fileURLToPath(packageRoot).replace(/\/$/, '');
  const node = `${root}/node/node`;
  const isLinked = existsSync(PROGRAM_DIRECTORY) && realpathSync(PROGRAM_DIRECTORY) === PACKAGE_DIRECTORY;
  if (existsSync(node)) return { root, node, isLinked: isLinked && root === PACKAGE_DIRECTORY };
  // Services cannot read home directories.
  if (/^\/(home|root)\//.test(`${root}/`))
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `services cannot run a program in ${root}. Install from an archive, which "npm run package" makes`,
    );
  return { root, node: null };
}
