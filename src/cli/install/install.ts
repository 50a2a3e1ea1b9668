// `vedette install`: makes an agent, a broker or a dashboard a service of this host.
//
//   vedette install agent FLAGS   ──▶  /etc/vedette/agent.yaml                    the flags
//                                      /etc/systemd/system/vedette-agent.service
//                                      /opt/vedette                               the program, if it has its own Node.js
//
// Running it again changes the flags that are given and keeps the others. With a newer program, that is an upgrade.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../actors/stores/package-root.ts';
import { VedetteError } from '../../core/errors.ts';
import { checkFree } from '../common/check-free.ts';
import type { Command, Flags, Values } from '../common/flags.ts';
import { carryOut } from './carry-out.ts';
import { checkAgentToken } from './check-token.ts';
import { installedSettings } from './installed.ts';
import { configFile, LISTEN_FLAGS, type Plan, planInstall, type Program, PROGRAM_DIRECTORY } from './plan.ts';
import { checkRoot, isRole, noRole, type Role, ROLES } from './roles.ts';
import { dataDirectoryOf } from './unit.ts';

const OWN_FLAGS: Flags = { print: { help: 'print the plan, but change nothing' } };

const COMMANDS: Readonly<Record<Role, () => Promise<Command>>> = {
  agent: async () => (await import('../agent.ts')).agentCommand,
  broker: async () => (await import('../broker.ts')).brokerCommand,
  dashboard: async () => (await import('../dashboard.ts')).dashboardCommand,
};

/** @param role the first argument. The command has the flags of that role. */
export async function installCommand(role: string | undefined): Promise<Command> {
  const about = { name: 'install', summary: 'run an agent, a broker or a dashboard as a service of this host' };
  if (!isRole(role))
    return { ...about, words: ROLES.join('|'), flags: OWN_FLAGS, run: () => Promise.reject(noRole(role)) };
  const command = await COMMANDS[role]();
  const { check: _, ...flags } = command.flags;
  const data: Flags = {
    data: { value: 'DIR', default: dataDirectoryOf(role), help: 'data directory; created if it does not exist' },
  };
  return {
    ...about,
    name: `install ${role}`,
    words: '',
    flags: { ...flags, ...('data' in flags ? data : {}), ...OWN_FLAGS },
    ...(existsSync(configFile(role)) ? { config: configFile(role) } : {}),
    run: (values) => install(role, { ...command, flags }, values),
  };
}

/** Flags with paths. They are made absolute, because services run in another directory. */
const PATHS = new Set(['data', 'certs', 'token-file', 'textfile']);

async function install(role: Role, { flags, run }: Command, values: Values): Promise<number> {
  const onlyPrint = values.switch('print');
  if (!onlyPrint) checkRoot();
  // Checks the flags first, so that wrong ones do not replace a working configuration.
  await run({ ...values, switch: (name) => name === 'check' || values.switch(name) });
  if (role === 'agent') await checkAgentToken(values);
  const settings = new Map<string, string>();
  for (const [name, { default: preset }] of Object.entries(flags)) {
    const value = values.optional(name);
    if (value !== undefined && value !== preset) settings.set(name, PATHS.has(name) ? resolve(value) : value);
  }
  const plan = planInstall(role, settings, runningProgram());
  if (onlyPrint) {
    process.stdout.write(describe(plan));
    return 0;
  }
  await checkAddresses(role, flags, values);
  await carryOut(role, plan);
  return 0;
}

/** @throws VedetteError if the service could not listen on one of its addresses. */
async function checkAddresses(role: Role, flags: Flags, values: Values): Promise<void> {
  const [installed] = installedSettings([role]);
  for (const flag of LISTEN_FLAGS) {
    const address = values.optional(flag);
    // The service that is already running uses its own addresses.
    const isOwn = installed !== undefined && (installed[flag] ?? flags[flag]?.default) === address;
    if (address !== undefined && !isOwn) await checkFree(address, flag);
  }
}

function runningProgram(): Program {
  const root = fileURLToPath(packageRoot).replace(/\/$/, '');
  const node = `${root}/node/node`;
  if (existsSync(node)) return { root, node };
  // Services cannot read home directories.
  if (/^\/(home|root)\//.test(`${root}/`))
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `services cannot run a program in ${root}. Install from an archive, which "npm run package" makes`,
    );
  return { root, node: null };
}

const withoutSecrets = (text: string): string =>
  text.replace(/^token: .*/m, 'token: (hidden)').replace(/:\/\/[^/\s]*@/g, '://(hidden)@');

function describe({ copyFrom, secrets, files }: Plan): string {
  const copies = Object.entries({ ...(copyFrom === null ? {} : { [PROGRAM_DIRECTORY]: copyFrom }), ...secrets });
  return [
    ...copies.filter(([to, from]) => to !== from).map(([to, from]) => `# ${to}: a copy of ${from}\n`),
    ...files.map(({ path, text }) => `# ${path}\n${withoutSecrets(text)}`),
  ].join('\n');
}
