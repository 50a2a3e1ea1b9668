// A switch between machines. It has no route to this host, or to the outside.
import { createCommands } from './commands.ts';
import { openSandbox, type Sandbox } from './sandbox.ts';

export interface Network {
  /** Gives the machine an interface eth0, which outlasts its reboots. Resolves to its address: 10.77.0.1, 10.77.0.2, and so on. */
  connect(machine: Pick<Sandbox, 'pid'>): Promise<string>;
  stop(): Promise<void>;
}

/** These commands see the processes of this host, so `ip` finds a machine by its pid. */
const networkOf = ({ pid }: Pick<Sandbox, 'pid'>) => createCommands(() => [`--target=${pid}`, '--net']);

export async function createNetwork(): Promise<Network> {
  const sandbox = await openSandbox({ script: 'exec sleep infinity' });
  const { run } = networkOf(sandbox);
  await run('ip link add switch up type bridge');
  let count = 0;
  return {
    async connect(machine) {
      const number = ++count;
      const address = `10.77.0.${number}`;
      await run(`ip link add port${number} up master switch type veth peer name eth0 netns ${machine.pid}`);
      await networkOf(machine).run(`ip address add ${address}/24 dev eth0 && ip link set eth0 up`);
      return address;
    },
    stop: sandbox.stop,
  };
}
