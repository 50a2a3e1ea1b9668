// `vedette install`: makes an agent, a broker or a dashboard a service of this host. server.ts installs all three.
//
//   vedette install agent FLAGS   ──▶  /etc/vedette/agent.yaml                    the flags
//                                      /etc/systemd/system/vedette-agent.service
//                                      /opt/vedette                               the program, if it has its own Node.js
//
// Running it again changes the flags that are given and keeps the others. With a newer program, that is an upgrade.
import { type Command, type Flag, parseFlags, type Values, withDefaults } from '../common/flags.ts';
import { followFlags } from './agent-token.ts';
import { carryOut, report } from './carry-out.ts';
import { checkAgentToken } from './check-token.ts';
import { reportCertificate } from './domain-wait.ts';
import { installedRoles, installedSettings, readSettings } from './installed.ts';
import { describePlan } from './plan.ts';
import { warnOfRetention } from './retention-warnings.ts';
import { checkRoot, CHOICES, isRole, noRole, type Role, SERVER } from './roles.ts';
import { openService, printFlag, type Service } from './service.ts';
import { choicesComment, watchedText } from './watched.ts';
import { SUMMARIES } from '../summaries.ts';

const keepStoppedFlag: Flag = {
  help: 'do not enable the service, and restart it only if it runs; the Debian package uses this',
};

/** @param role the first argument. The command has the flags of that role. */
export async function installCommand(role: string | undefined): Promise<Command> {
  if (role === SERVER) return (await import('./server.ts')).serverCommand();
  if (role === 'backup') return (await import('./backup-timer.ts')).backupTimerCommand();
  if (!isRole(role))
    return {
      name: 'install',
      summary: SUMMARIES.install,
      words: CHOICES.join('|'),
      flags: { print: printFlag },
      run: () => Promise.reject(noRole(role)),
    };
  const service = await openService(role);
  const { flags, removedFlags = [], config } = service.command;
  return {
    name: `install ${role}`,
    summary: `run ${role === 'agent' ? 'an' : 'a'} ${role} as a service of this host`,
    words: '',
    flags: { ...flags, 'keep-stopped': keepStoppedFlag, print: printFlag },
    removedFlags,
    ...(config === undefined ? {} : { config }),
    run: (values) =>
      install(role, service, role === 'agent' ? withDefaults(values, { watch: watchOf(config) }) : values),
  };
}

/** An agent keeps its choice, even if --config replaces its flags. @param config has its earlier flags. */
function watchOf(config: string | undefined): string {
  if (config === undefined) return 'all';
  try {
    return readSettings(config)['watch'] ?? 'all';
  } catch {
    // --config may replace a damaged file.
    return 'all';
  }
}

/** The flags of the installed agent, if a broker is installed beside it. */
function flagsOnServer({ command }: Service): Values | undefined {
  if (!installedRoles().includes('agent') || !installedRoles().includes('broker')) return undefined;
  try {
    return parseFlags(command, [], {});
  } catch {
    // --config may replace a damaged file.
    return undefined;
  }
}

/** The new token is bound to the agent's name, so that name is stored like a given one. */
const withToken = (values: Values, token: string): Values => ({
  ...values,
  isSet: (name) => name === 'host-id' || values.isSet(name),
  optional: (name) => (name === 'token' ? token : name === 'token-file' ? undefined : values.optional(name)),
});

async function install(role: Role, service: Service, values: Values): Promise<number> {
  const onlyPrint = values.switch('print');
  if (!onlyPrint) checkRoot();
  await service.check(values);
  const before = role === 'agent' ? flagsOnServer(service) : undefined;
  if (role === 'agent') await checkAgentToken(values, before !== undefined);
  const plan = service.plan(values);
  if (role === 'broker') await warnOfRetention(values, !onlyPrint);
  if (onlyPrint) {
    process.stdout.write(describePlan(plan) + (role === 'agent' ? choicesComment(values) : ''));
    return 0;
  }
  await service.checkAddresses(values);
  const others = installedRoles().filter((other) => other !== role);
  const renewal = before && (await followFlags(before, values, installedSettings(['broker'])[0]));
  const token = renewal?.flags['token'];
  await carryOut(role, token ? service.plan(withToken(values, token)) : plan, others, values.switch('keep-stopped'));
  await renewal?.revokeOld();
  await reportCertificate(values);
  if (role === 'agent') report(await watchedText());
  return 0;
}
