// A host with Debian's PostgreSQL, Redis and nginx in their default configuration. It has its own network, processes and mounts, so its agent
// finds no other servers, and nothing of the real host changes.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { NODE_LIBRARIES } from '../../bench/machines/program-files.ts';
import { shellWord } from '../../src/core/host/services/shell.ts';

const NAMESPACES = ['--net', '--pid', '--fork', '--mount-proc', '--kill-child'];

export const mayMakeHost = process.getuid?.() === 0 && spawnSync('unshare', [...NAMESPACES, 'true']).status === 0;

/**
 * The program is mounted, because other users may not be able to enter the checkout. `sudo` may not be installed. The host ends with its
 * standard input, so also if the test is killed. The control groups are hidden, or an agent would list the containers of other tests.
 */
const setUp = (servers: string) => `set -e
ip link set lo up
for d in /run /dev/shm /var/log /sys/fs/cgroup; do mount -t tmpfs -o mode=755 tmpfs $d; done
chmod 1777 /dev/shm
mkdir -p /run/bin/lib /run/vedette; touch /run/bin/node
mount --bind "$0" /run/bin/node; mount --bind "$1" /run/bin/lib; mount --bind . /run/vedette; cd /
printf '#!/bin/sh\\nif [ "$1" = -u ]; then u=$2; shift 2; exec runuser -u "$u" -- "$@"; fi\\nexec "$@"\\n' >/run/bin/sudo
printf '#!/bin/sh\\nexec /run/bin/node /run/vedette/bin/vedette.mjs "$@"\\n' >/run/bin/vedette
chmod +x /run/bin/sudo /run/bin/vedette
install -d -o nobody -m 700 /run/agent
${servers}
echo ready
cat; exit`;

const USUAL_SERVERS = `for d in /etc/postgresql /var/lib/postgresql /var/lib/redis /var/lib/nginx; do mount -t tmpfs -o mode=755 tmpfs $d; done
cp -a /etc/nginx /run/etc-nginx; mount --bind /run/etc-nginx /etc/nginx; mkdir /var/log/nginx
install -d -o postgres -g postgres /run/postgresql /var/log/postgresql /etc/postgresql /var/lib/postgresql
install -d -o redis -g redis /run/redis /var/log/redis /var/lib/redis
pg_createcluster --start $(ls /usr/lib/postgresql | tail -1) main -- --no-sync >&2
runuser -u redis -- redis-server /etc/redis/redis.conf
nginx`;

export interface ServiceHost {
  /** Runs a command of bash there, as root. Rejects if it fails. */
  run(command: string): Promise<string>;
  /** Starts a command in the background. Its output goes to /var/log/NAME.log. */
  start(name: string, command: string): Promise<void>;
  /** Ends a command of `start`, and waits for that. */
  stop(name: string): Promise<void>;
  /** Ends all of its processes. */
  close(): void;
}

/** @param servers a script that starts other servers in place of those three. */
export async function startServiceHost(servers = USUAL_SERVERS): Promise<ServiceHost> {
  const env = { PATH: '/run/bin:/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };
  const holder = spawn('unshare', [...NAMESPACES, 'bash', '-c', setUp(servers), process.execPath, NODE_LIBRARIES], {
    env,
  });
  const close = () => void holder.kill('SIGKILL');
  process.on('exit', close);
  let errors = '';
  holder.stderr.on('data', (piece: Buffer) => (errors += piece.toString()));
  const [first] = (await Promise.race([once(holder.stdout, 'data'), once(holder, 'close')])) as unknown[];
  if (String(first) !== 'ready\n') throw new Error(`the host did not start: ${errors}`);
  const pid = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim();
  const enter = ['--target', pid, '--net', '--mount', '--pid', 'bash', '-c'];
  const run = async (command: string) =>
    (await promisify(execFile)('nsenter', [...enter, command], { env, maxBuffer: 2 ** 26 })).stdout;
  return {
    run,
    start: async (name, command) =>
      void (await run(`${command} >>/var/log/${name}.log 2>&1 & echo $! >/run/${name}.job`)),
    stop: async (name) => void (await run(`p=$(cat /run/${name}.job); kill $p; tail --pid $p -s 0.1 -f /dev/null`)),
    close,
  };
}

/** Asks the broker that runs on the host. */
export async function queryAt(host: ServiceHost, promql: string) {
  const text = await host.run(
    `curl -s 127.0.0.1:7511/prometheus/api/v1/query --data-urlencode ${shellWord(`query=${promql}`)}`,
  );
  const { data } = JSON.parse(text) as {
    data: { result: { metric: Record<string, string>; value: [number, string] }[] };
  };
  return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
}
