// Installs vedette as the README says.
import type { SystemdMachine } from '../machines/systemd.ts';

export const SERVER = 'monitor';
/** All machines share one copy of the program, at the place to which `install` would copy it. */
export const PROGRAM = '/opt/vedette';
export const VEDETTE = `${PROGRAM}/bin/vedette`;
const FLAGS = '--journal';

/** Resolves to a function that installs an agent of this server. */
export async function installServer(server: SystemdMachine): Promise<(machine: SystemdMachine) => Promise<void>> {
  await server.run(`${VEDETTE} install server --address ${SERVER} ${FLAGS}`);
  const authority = await server.run('cat /etc/vedette/certs/ca.crt');
  const [token = ''] = /vedette_\S+/.exec(await server.run(`${VEDETTE} tokens create --role agent`)) ?? [];
  const flags = `--brokers ${SERVER}:7411 --certs /root/certs --token-file /root/token ${FLAGS}`;
  return async (machine) => {
    await machine.write('/root/certs/ca.crt', authority);
    await machine.write('/root/token', token);
    await machine.run(`${VEDETTE} install agent ${flags}`);
  };
}

/** Otherwise vedette gets no more time than each of hundreds of failing programs. Linux may share the cores among sessions first. */
export async function raisePriority(machine: SystemdMachine, role: 'broker' | 'agent'): Promise<void> {
  await machine.run(`cd /proc/$(systemctl show -P MainPID vedette-${role})
renice -n -10 -p $(ls task)
[ ! -e autogroup ] || echo -10 >autogroup`);
}
