// Unpacks current versions of Prometheus, promtool, Alertmanager, VictoriaMetrics and etcd into `~/.cache/vedette/peers`, and prints the
// folder of the programs. Those of a stable Debian are years old, so they come from the suite forky. This needs apt, but no root, and
// installs nothing. `versions.json` there has the version of each package.
//
// Tests and benchmarks use these programs. They are downloaded only once: delete the folder to get newer versions.
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

const SUITE = 'forky';
const PACKAGES = ['prometheus', 'promtool', 'prometheus-alertmanager', 'victoria-metrics', 'etcd-server'];
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
/** bench/peers/programs.ts looks here. */
const FOLDER = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'vedette/peers');
const ALERTMANAGER = join(FOLDER, 'usr/bin/alertmanager');

const run = (program, args, cwd) =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

/** The archive from which this machine gets its own suite. Suites such as `bookworm-security` may be in another one. */
function findMirror() {
  const sources = run('apt-get', ['indextargets', '--no-release-info', '--format', '$(RELEASE) $(REPO_URI)']);
  const mirror = /^[a-z]+ (\S+)$/m.exec(sources)?.[1];
  if (mirror === undefined) throw new Error("apt's sources name no mirror of Debian");
  return mirror;
}

/** Keeps the machine's settings, such as a proxy, but none of its sources, lists and hooks. */
function download(directory) {
  for (const name of ['lists/partial', 'sources']) mkdirSync(join(directory, name), { recursive: true });
  writeFileSync(join(directory, 'sources/peers.list'), `deb [signed-by=${KEYRING}] ${findMirror()} ${SUITE} main\n`);
  const settings = {
    'Dir::Etc::SourceList': '/dev/null',
    'Dir::Etc::SourceParts': join(directory, 'sources'),
    'Dir::State::Lists': join(directory, 'lists'),
    'Dir::State::Status': '/dev/null',
    'Dir::Cache': directory,
    'Acquire::Languages': 'none',
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} "${value}";\n`);
  writeFileSync(join(directory, 'apt.conf'), `${lines.join('')}#clear APT::Update;\n`);
  const apt = (...args) => run('apt-get', ['--config-file=apt.conf', '-qq', ...args], directory);
  apt('update', '--error-on=any');
  apt('download', ...PACKAGES);
  return readdirSync(directory).filter((name) => name.endsWith('.deb'));
}

/** The folder gets its name last, so it never holds a part of the programs. */
function unpack() {
  mkdirSync(dirname(FOLDER), { recursive: true });
  const draft = mkdtempSync(`${FOLDER}-`);
  try {
    console.error(`downloading ${PACKAGES.join(', ')} of Debian ${SUITE} …`);
    const versions = {};
    for (const file of download(draft)) {
      const [name, version] = run('dpkg-deb', ['--show', file], draft).trim().split('\t');
      console.error(`unpacking ${name} ${version}`);
      run('dpkg-deb', ['--extract', file, 'root'], draft);
      versions[name] = version;
    }
    writeFileSync(join(draft, 'root/versions.json'), JSON.stringify(versions));
    // Another run may have been quicker.
    if (!existsSync(FOLDER)) renameSync(join(draft, 'root'), FOLDER);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/**
 * Debian's Alertmanager reads its templates from a fixed folder, which is missing or belongs to an older version. So `alertmanager` runs a copy
 * in which that path leads to a file descriptor, and opens the unpacked folder there. The two paths must have the same length.
 */
function relocateAlertmanager() {
  const templates = '/usr/share/prometheus/alertmanager';
  const program = readFileSync(join(FOLDER, 'usr/bin/prometheus-alertmanager'));
  for (let at = program.indexOf(templates); at >= 0; at = program.indexOf(templates, at))
    program.write('/proc/self/fd/9'.padEnd(templates.length, '/'), at);
  const script = `#!/bin/sh\nexec "$0-relocated" "$@" 9<"\${0%/usr/bin/*}${templates}"\n`;
  for (const [path, content] of [
    [`${ALERTMANAGER}-relocated`, program],
    [ALERTMANAGER, script],
  ]) {
    writeFileSync(`${path}.${process.pid}`, content, { mode: 0o755 });
    renameSync(`${path}.${process.pid}`, path);
  }
}

try {
  if (!existsSync(FOLDER)) unpack();
  if (!existsSync(ALERTMANAGER)) relocateAlertmanager();
  console.log(join(FOLDER, 'usr/bin'));
} catch (error) {
  console.error(`✘ Cannot get the peers: ${error.message}`);
  process.exit(1);
}
