// `npm test`: sets up what is missing, and runs the tests with test/run.ts, which explains the arguments. Must run on old versions of
// Node, like setup.mjs.
//
// A slow test file lists the programs that it needs in a comment: `// needs: chromium redis-server`. They are installed if they are missing.
// `--install` does only that.
import { spawn, spawnSync } from 'child_process';
import { accessSync, constants, existsSync } from 'fs';
import { delimiter, dirname, join } from 'path';
import { fileURLToPath } from 'url';
import { LIBRARIES, provideLibraries } from './npm-libraries.mjs';
import { CONDA_PROGRAMS, provideProgram } from './conda-programs.mjs';
import { provideKubernetes } from './kubernetes-programs.mjs';
import { checkNode, setUp } from './setup.mjs';
import { checkArguments, chooseTests } from './test-files.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const words = process.argv.slice(2);

/** For each program: its possible names, its Debian package, and the environment variable for its path. */
const NEEDS = {
  chromium: {
    // The shell is Chromium without its own windows and menus, and takes half the processor time.
    programs: ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'],
    debian: 'chromium-headless-shell',
    variable: 'VEDETTE_CHROMIUM',
  },
  curl: { programs: ['curl'], debian: 'curl', variable: 'VEDETTE_CURL' },
  ping: { programs: ['ping'], debian: 'iputils-ping', variable: 'VEDETTE_PING' },
  'gnutls-serv': { programs: ['gnutls-serv'], debian: 'gnutls-bin', variable: 'VEDETTE_GNUTLS_SERV' },
  nginx: { programs: ['nginx'], debian: 'nginx', variable: 'VEDETTE_NGINX' },
  'redis-server': { programs: ['redis-server'], debian: 'redis-server', variable: 'VEDETTE_REDIS_SERVER' },
  postgresql: { programs: ['pg_createcluster'], debian: 'postgresql', variable: 'VEDETTE_PG_CREATECLUSTER' },
  mariadb: { programs: ['mariadbd'], debian: 'mariadb-server', variable: 'VEDETTE_MARIADBD' },
  'mysqld-exporter': {
    programs: ['prometheus-mysqld-exporter'],
    debian: 'prometheus-mysqld-exporter',
    variable: 'VEDETTE_MYSQLD_EXPORTER',
  },
  'nagios-plugins': {
    // They are not on PATH. This leads to them from /usr/sbin.
    programs: ['../lib/nagios/plugins/check_tcp'],
    debian: 'monitoring-plugins-basic',
    variable: 'VEDETTE_CHECK_TCP',
  },
  sqlite3: { programs: ['sqlite3'], debian: 'sqlite3', variable: 'VEDETTE_SQLITE3' },
  ip: { programs: ['ip'], debian: 'iproute2', variable: 'VEDETTE_IP' },
  'postgres-exporter': {
    programs: ['prometheus-postgres-exporter'],
    debian: 'prometheus-postgres-exporter',
    variable: 'VEDETTE_POSTGRES_EXPORTER',
  },
  'redis-exporter': {
    programs: ['prometheus-redis-exporter'],
    debian: 'prometheus-redis-exporter',
    variable: 'VEDETTE_REDIS_EXPORTER',
  },
  'nginx-exporter': {
    programs: ['prometheus-nginx-exporter'],
    debian: 'prometheus-nginx-exporter',
    variable: 'VEDETTE_NGINX_EXPORTER',
  },
  journalctl: { programs: ['journalctl'], debian: 'systemd', variable: 'VEDETTE_JOURNALCTL' },
  pebble: { programs: ['pebble'], debian: 'pebble', variable: 'VEDETTE_PEBBLE' },
  lintian: { programs: ['lintian'], debian: 'lintian', variable: 'VEDETTE_LINTIAN' },
  mmdebstrap: { programs: ['mmdebstrap'], debian: 'mmdebstrap', variable: 'VEDETTE_MMDEBSTRAP' },
  'systemd-nspawn': { programs: ['systemd-nspawn'], debian: 'systemd-container', variable: 'VEDETTE_SYSTEMD_NSPAWN' },
  dockerd: { programs: ['dockerd'], debian: 'docker.io', variable: 'VEDETTE_DOCKERD' },
  podman: { programs: ['podman'], debian: 'podman', variable: 'VEDETTE_PODMAN' },
  busybox: { programs: ['busybox'], debian: 'busybox-static', variable: 'VEDETTE_BUSYBOX' },
  wine: { programs: ['wine'], debian: 'wine', variable: 'VEDETTE_WINE' },
  zsh: { programs: ['zsh'], debian: 'zsh', variable: 'VEDETTE_ZSH' },
  fish: { programs: ['fish'], debian: 'fish', variable: 'VEDETTE_FISH' },
  'blackbox-exporter': {
    programs: ['prometheus-blackbox-exporter', 'blackbox_exporter'],
    debian: 'prometheus-blackbox-exporter',
    variable: 'VEDETTE_BLACKBOX_EXPORTER',
  },
  'node-exporter': {
    programs: ['prometheus-node-exporter', 'node_exporter'],
    debian: 'prometheus-node-exporter',
    variable: 'VEDETTE_NODE_EXPORTER',
  },
};

/** These come from scripts/peers.mjs, and never from PATH, where they may be years old. */
const PEERS = ['prometheus', 'promtool', 'alertmanager', 'amtool', 'victoria-metrics'];

/** Sets the variable of a peer, unless it names a copy of the user's. */
function providePeer(name) {
  const variable = 'VEDETTE_' + name.toUpperCase().replace('-', '_');
  if (process.env[variable]) return;
  const options = { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] };
  const result = spawnSync(process.execPath, [join(root, 'scripts/peers.mjs')], options);
  if (result.status !== 0) {
    process.stderr.write('  The tests need a current ' + name + '. You can name your own in ' + variable + '.\n');
    process.exit(1);
  }
  process.env[variable] = join(result.stdout.trim(), name);
}

/** nginx is in /usr/sbin, which only root has in PATH. */
function findOnPath(programs) {
  for (const directory of (process.env.PATH || '').split(delimiter).concat('/usr/sbin')) {
    for (const program of programs) {
      try {
        accessSync(join(directory, program), constants.X_OK);
        return join(directory, program);
      } catch {
        // Try the next directory.
      }
    }
  }
  return undefined;
}

/** True if its variable names the program, or now does because it is in PATH. */
function locate(name) {
  const need = NEEDS[name];
  if (need === undefined) {
    process.stderr.write('✘ a test needs ' + name + ', which scripts/test.mjs does not know\n');
    process.exit(1);
  }
  const named = process.env[need.variable];
  if (named && named.includes('/') && !existsSync(named)) {
    process.stderr.write('✘ ' + need.variable + ' names ' + named + ', which does not exist\n');
    process.exit(1);
  }
  const path = named || findOnPath(need.programs);
  if (path !== undefined) process.env[need.variable] = path;
  return path !== undefined;
}

/** Installs all programs at once. If that fails, prints the command to install them. */
function install(names) {
  const packages = Array.from(new Set(names.map((name) => NEEDS[name].debian))).join(' ');
  const command = 'apt-get update && apt-get install -y --no-install-recommends ' + packages;
  if (process.getuid && process.getuid() === 0 && findOnPath(['apt-get']) !== undefined) {
    process.stderr.write('  installing ' + packages + ' …\n');
    const env = Object.assign({}, process.env, { DEBIAN_FRONTEND: 'noninteractive' });
    const result = spawnSync('sh', ['-c', command], { encoding: 'utf8', env, maxBuffer: 64 * 1024 * 1024 });
    if (result.status === 0 && names.every(locate)) return;
    process.stderr.write(result.stdout + result.stderr);
  }
  process.stderr.write('✘ The tests need programs that are not on PATH: ' + names.join(', ') + '. Type:\n');
  process.stderr.write("  sudo sh -c '" + command + "'\n");
  process.exit(1);
}

checkNode();
checkArguments(root, join(root, 'test'), words);
const files = chooseTests(root, join(root, 'test'), words).filter((file) => file.isForThisSystem);
const onlyInstalls = words.includes('--install');
if (!onlyInstalls) setUp('tests', files.some((file) => file.level === 'slow') ? 'all' : 'start');
const needed = new Set(files.flatMap((file) => file.needs));
needed.delete('registry');
if (process.platform === 'win32') for (const need of ['wine', 'windows-node']) needed.delete(need);
for (const need of Object.keys(CONDA_PROGRAMS))
  if (needed.delete(need)) process.env[CONDA_PROGRAMS[need].variable] = provideProgram(root, need);
for (const name of PEERS) if (needed.delete(name)) providePeer(name);
if (needed.delete('kubernetes')) process.env.VEDETTE_KUBERNETES = provideKubernetes(root);
for (const name of Object.keys(LIBRARIES)) if (needed.delete(name)) provideLibraries(root, name);
const missing = Array.from(needed).filter((name) => !locate(name));
if (missing.length > 0) install(missing);
if (onlyInstalls) process.exit(0);

const runner = spawn(process.execPath, [join(root, 'dist/tests/run.js')].concat(words), {
  cwd: root,
  stdio: ['ignore', 'inherit', 'inherit'],
});
// The child handles signals: it ends its own children, and then itself.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => runner.kill(signal));
runner.on('exit', (code) => process.exit(code === null ? 1 : code));
