// The cost of --count-logs, --certificates and --connections for an installed agent beside nginx. The broker has another copy of Node.js, and shares no memory.
//
// A flood in the journal is left out, because journald limits its rate.
//
//   sudo vedette bench log-counts [--seconds=60] [--json]
import { benchFlags } from './flags.ts';
import { bootSystemd } from './machines/systemd.ts';
import { sleep } from './support/children.ts';
import { createReport, now } from './support/figures.ts';

const SITE = `server { listen 80;
  location /file { return 200; }
  location /journal { access_log syslog:server=unix:/dev/log,nohostname; return 200; } }`;
const visits = (path: string) => `curl -s --rate 100/s 'http://127.0.0.1/${path}/[1-9999999]'`;
const FLOOD = 'while sleep 0.1; do yes "$(head -1 /var/log/nginx/access.log)" | head -1000; done';
const CASES = [
  { name: 'off, and without --connections', signs: 'off', connections: 'off', load: visits('file') },
  { name: 'off', signs: 'off', load: visits('file') },
  { name: '100 requests a second, in a file', signs: 'on', load: visits('file') },
  { name: '100 requests a second, in the journal', signs: 'on', load: visits('journal') },
  { name: '10,000 lines a second, in a file', signs: 'on', load: `${FLOOD} >>/var/log/nginx/access.log` },
  { name: '10,000 lines a second, in the journal', signs: 'on', load: FLOOD },
];
const SERVERS = ['postgresql', 'mariadb-server', 'redis-server'];

const flags = benchFlags('log-counts', { seconds: 60 });
const report = createReport('log-counts', flags);
const host = await bootSystemd({
  packages: [...SERVERS, 'nginx', 'procps', 'iproute2'],
  masked: ['postgresql.service', 'postgresql@15-main.service', 'mariadb.service', 'redis-server.service'],
});

/** @param unit a glob. */
async function usageOf(unit: string) {
  const group = `/sys/fs/cgroup/system.slice/${unit}.service`;
  const sum = async (name: string, files: string) =>
    Number(await host.run(`{ cat ${files} </dev/null || true; } | awk '/^${name}/ { n += $2 } END { print n + 0 }'`));
  const cpuMs = (await sum('usage_usec', `${group}/cpu.stat`)) / 1000;
  return { cpuMs, pssBytes: 1024 * (await sum('Pss:', `$(sed 's#.*#/proc/&/smaps_rollup#' ${group}/cgroup.procs)`)) };
}

const vedette = await host.copyProgram();
await host.write('/etc/nginx/sites-available/default', SITE);
await host.run('systemctl restart nginx');
await host.run(
  `systemd-run ${vedette} broker --id b1 --peers b1=127.0.0.1:7411 --shards 1 --replicas 1 --data /srv/b1`,
);
report.heading('', 'PSS of both, MB   % of a core: both, the service');
for (const { name, signs, connections = 'on', load } of CASES) {
  const watched = `--count-logs ${signs} --certificates ${signs} --connections ${connections}`;
  await host.run(`${vedette} install agent --brokers 127.0.0.1:7411 ${watched}`);
  await host.write('/srv/load.sh', load);
  await host.run('systemd-run --unit=load --property=IgnoreSIGPIPE=no sh /srv/load.sh');
  await sleep(500 * flags.seconds);
  const beganMs = now();
  const before = { both: await usageOf('vedette-*'), service: await usageOf('vedette-logs') };
  await sleep(1000 * flags.seconds);
  const { cpuMs, pssBytes } = await usageOf('vedette-*');
  const cores = (cpuMs - before.both.cpuMs) / (now() - beganMs);
  const serviceCores = ((await usageOf('vedette-logs')).cpuMs - before.service.cpuMs) / (now() - beganMs);
  const columns = [pssBytes / 2 ** 20, 100 * cores, 100 * serviceCores].map((one) => one.toFixed(2).padStart(16));
  report.row(name, columns.join(''), { pssBytes, cores, serviceCores });
  await host.run('systemctl stop load');
}
report.end();
await host.stop();
