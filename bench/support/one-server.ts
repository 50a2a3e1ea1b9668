// Starts what `vedette install server` installs: the same plan, certificates, tokens, configuration files and launcher. Only the addresses
// and the directories differ, and this process takes the place of systemd.
import type { ChildProcess } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parseFlags } from '../../src/cli/common/flags.ts';
import type { Settings } from '../../src/cli/install/installed.ts';
import { yamlOf } from '../../src/cli/install/plan.ts';
import type { Role } from '../../src/cli/install/roles.ts';
import { planServer } from '../../src/cli/install/server-plan.ts';
import { serverCommand, valuesFrom } from '../../src/cli/install/server.ts';
import { openService } from '../../src/cli/install/service.ts';
import { setUpServer } from '../../src/cli/install/set-up-server.ts';
import { sleep, start } from './children.ts';
import { runtimeVariable, script } from './real-agent.ts';

export interface OneServer {
  readonly processes: ReadonlyMap<Role, ChildProcess>;
  /** The flags with which a command reaches the broker. */
  readonly access: readonly string[];
}

/** @param port the first of four. @param flags further flags of `vedette install server`. @param env variables for some processes. */
export async function startServer(
  directory: string,
  port: number,
  flags: readonly string[] = [],
  env: Partial<Record<Role, Readonly<Record<string, string>>>> = {},
): Promise<OneServer> {
  // An archive has a Node.js of its own. With the one of this process, other programs would bear a share of its pages.
  mkdirSync(`${directory}/node`, { recursive: true });
  copyFileSync(process.execPath, `${directory}/node/node`);
  // A service gets none of the user's variables. Some of them, such as NODE_EXTRA_CA_CERTS, change what Node.js costs.
  const usual = ['-i', `PATH=${directory}/node:${process.env['PATH']}`];
  const services = {
    broker: await openService('broker'),
    dashboard: await openService('dashboard'),
    agent: await openService('agent'),
  };
  const processes = new Map<Role, ChildProcess>();

  function valuesOf(role: Role, settings: Settings) {
    // A service that is installed on this host must not lend its flags.
    const { config: _, ...command } = services[role].command;
    return valuesFrom(command, { ...settings, ...(role === 'agent' ? { data: `${directory}/agent` } : {}) });
  }

  async function install(role: Role, settings: Settings): Promise<void> {
    const [config, log] = [`${directory}/${role}.yaml`, `${directory}/${role}.log`];
    writeFileSync(config, yamlOf(services[role].settings(valuesOf(role, settings))));
    const own = Object.entries(env[role] ?? {}).map(([name, value]) => `${name}=${value}`);
    if (role === 'agent') own.push(runtimeVariable());
    const child = start('env', [...usual, ...own, script, role, '--config', config], log);
    processes.set(role, child);
    while (!/ ready/.test(readFileSync(log, 'utf8'))) {
      if (child.exitCode !== null) throw new Error(`the ${role} has ended:\n${readFileSync(log, 'utf8')}`);
      await sleep(100);
    }
  }

  const [address, certs, data] = ['127.0.0.1', `${directory}/certs`, `${directory}/broker`];
  const ports = ['grpc', 'http', 'listen'].map((flag, at) => `--${flag}=${address}:${port + at}`);
  const given = parseFlags(await serverCommand(), [...ports, `--quic=${port + 3}`, `--data=${data}`, ...flags], {});
  const facts = { hostname: 'server', address, certificateDirectory: certs, installed: {}, data, identity: null };
  const plan = planServer(given, facts);
  await setUpServer(plan, facts, { valuesOf, install, report() {} });
  return { processes, access: ['--brokers', plan.local, '--certs', certs] };
}
