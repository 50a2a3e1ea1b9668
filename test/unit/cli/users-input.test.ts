// level: slow
// watchdog: 120s
// needs: zsh fish
// Files as people save them, commands as people type them, and the completion in real shells.
import { strict as assert } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { errorText } from '../../../src/actors/base/stores/error-text.ts';
import { openCertificates } from '../../../src/actors/transports/certificates.ts';
import { splitCredentials } from '../../../src/actors/transports/outgoing/url-parts.ts';
import { httpOptionsOf } from '../../../src/cli/common/http-flags.ts';
import { receiverKind } from '../../../src/core/alerts/kinds.ts';
import { checkKind } from '../../../src/core/features/checks/stored-check.ts';
import { openRemoteWriteTarget } from '../../../src/actors/transports/remote-write-target.ts';
import { createAuthority } from '../../../src/actors/transports/sign-certificates.ts';
import { agentCommand } from '../../../src/cli/run/agent/agent.ts';
import { scrapeTargets } from '../../../src/cli/run/agent/flags.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { loadDeclarations } from '../../../src/cli/commands.ts';
import { credentialsOf } from '../../../src/cli/common/connect.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { allPlaces } from '../../../src/cli/completion/places.ts';
import { SCRIPTS } from '../../../src/cli/completion/scripts.ts';
import { findCommand } from '../../../src/cli/find-command.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import { nearestMetric } from '../../../src/core/data/model/nearest-metric.ts';
import { parseAddress } from '../../../src/core/base/text/units.ts';
import { tempDirectory } from '../../support/temp.ts';

const folder = tempDirectory('input');

function saved(content: string | Buffer, name = 'file.yaml'): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

const windows = (text: string): string => text.replaceAll('\n', '\r\n');
const WAYS: Readonly<Record<string, (text: string) => Buffer>> = {
  plain: (text) => Buffer.from(text),
  'BOM and CRLF': (text) => Buffer.from(`\ufeff${windows(text)}`),
  CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-16': (text) => Buffer.from(`\ufeff${windows(text)}`, 'utf16le'),
  'UTF-16, big-endian': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
};

const TOKEN = 'vedette_1a2b3c4d_hunterHunterHunterHunterHunter00';
const agent = (args: string[], environment = {}) => parseFlags(agentCommand, ['--brokers=b:1', ...args], environment);
const config = (content: string | Buffer) => agent(['--config', saved(content)]);

/** The message that the user gets. */
async function refusal(action: () => unknown): Promise<string> {
  try {
    await action();
  } catch (error) {
    const text = errorText(error);
    assert.doesNotMatch(text, /\n|hunter|internal error/i);
    return text;
  }
  return assert.fail(`accepted: ${String(action)}`);
}

test('every kind of file means the same, however it was saved, and its texts stay as typed', async () => {
  const authority = await createAuthority();
  const { certificate, key } = await authority.sign('broker', ['localhost']);
  for (const [way, bytesOf] of Object.entries(WAYS)) {
    const values = config(bytesOf('host-id: 0042\nlabel:\n  a: 22.10\n  b: 1e3\n  c: no\n  d: 0x10\n  007: büro\n'));
    assert.equal(values.text('host-id'), '0042', way);
    assert.equal(values.text('label'), 'a=22.10,b=1e3,c=no,d=0x10,007=büro', way);

    const secret = saved(bytesOf(`${TOKEN}\n`));
    assert.equal(credentialsOf(agent(['--token-file', secret])).token, TOKEN, way);
    assert.equal(agent([], { VEDETTE_HOST_ID_FILE: secret }).text('host-id'), TOKEN, way);

    const rules = 'rules:\n  0042: { metric: system.uptime, threshold: 1e3, hosts: [0x10], labels: { v: 22.10 } }\n';
    const rule = { metric: 'system.uptime', threshold: 1000, hosts: ['0x10'], labels: { v: '22.10' } };
    assert.deepEqual([...readRuleFiles([saved(bytesOf(rules))]).rules], [['0042', rule]], way);

    const steps = 'steps:\n  - { at: 1s, fault: crash, target: broker-1, as: 1e3 }\n';
    const run = await loadScenario(
      saved(bytesOf(`name: 22.10\ncluster: { brokers: 3, zones: [01, 0x10, true] }\n${rules}${steps}`)),
    );
    assert.deepEqual(
      [run.name, run.cluster.zones, run.rules, run.steps[0]?.as],
      ['22.10', ['01', '0x10', 'true'], { '0042': rule }, '1e3'],
    );

    for (const [name, text] of Object.entries({ 'ca.crt': authority.certificate, 'broker.crt': certificate }))
      saved(bytesOf(text), name);
    saved(bytesOf(key), 'broker.key');
    const { current } = openCertificates({ directory: folder, role: 'broker', say() {}, warn() {} });
    assert.equal(String(current.own?.key), key, way);
  }
});

test('a file that cannot be read is refused in one line with the cause', async () => {
  assert.equal(config(Buffer.from('# Büro\nhost-id: a\n', 'latin1')).text('host-id'), 'a');
  assert.match(await refusal(() => config(Buffer.from('host-id: büro\n', 'latin1'))), /host-id is not UTF-8/);
  assert.match(await refusal(() => config(Buffer.from([0x1f, 0x8b, 8, 0, 0]))), /not a text file/);
  assert.match(await refusal(() => config(Buffer.from('host-id: a\n', 'utf16le'))), /:1: .*without a byte order mark/);
  const appended = Buffer.concat([Buffer.from('host-id: a\n'), Buffer.from('data: b\n', 'utf16le')]);
  assert.match(await refusal(() => config(appended)), /:2: .*UTF-16.*save the file as UTF-8/);
  assert.match(await refusal(() => config('```yaml\nhost-id: a\n```\n')), /line 1: .*Markdown/);
  assert.match(await refusal(() => config('host-id:\u00a0a\ndata: b\n')), /line 1: .*non-breaking space/);
  assert.match(await refusal(() => config('data: b\nhost-id：a\n')), /line 2: .*full-width colon/);
  assert.match(await refusal(() => config('label:\n  site:\n')), /label: site has no value/);
  assert.match(await refusal(() => agent(['--config', folder])), /--config: .* is a directory/);
  assert.match(await refusal(() => agent(['--config', '/dev/zero'])), /larger than 64 MiB/);
  assert.match(await refusal(() => loadScenario(saved(Buffer.from('\nname: ü', 'latin1')))), /:2: this is not UTF-8/);
});

test('an error in YAML names the line, but does not quote it', async () => {
  const texts = ['*hunter', '&hunter', '!hunter', '|hunter', '@hunter', '"\\Uhunter22"', '"a" hunter', 'a: hunter'];
  for (const text of [...texts, ']hunter', '!a!hunter']) {
    assert.match(await refusal(() => config(`host-id: a\ntoken: ${text}\n`)), /line 2: /);
    assert.match(await refusal(() => loadScenario(saved(`for: 1s\nname: ${text}\n`))), /line 2: /);
    const { problems } = readRuleFiles([saved(`receivers:\n  a:\n    secret: ${text}\n`)]);
    assert.match(problems.join('\n'), /^(?!.*hunter).*:3: .*$/);
  }
  for (const fields of ['secret: a,hunter', 'secret:hunter', 'secret: [hunter]', 'proxy: { a: hunter }']) {
    const { problems } = readRuleFiles([saved(`receivers:\n  a: { url: "https://a/", ${fields} }\n`)]);
    assert.match(problems.join('\n'), /^(?!.*hunter).*quotes$/);
  }
  assert.match(await refusal(() => config('{ token:hunter }')), /write a colon and a space after token/);
  assert.match(await refusal(() => loadScenario(saved('hunter'))), /must be an object/);
});

test('an error shows neither a token nor the password of a URL', async () => {
  const token = (text: string) => () => credentialsOf(agent(['--token-file', saved(text)]));
  assert.match(await refusal(token(`${TOKEN}\u200b`)), /the character U\+200B at position 50/);
  assert.match(await refusal(token(`"${TOKEN}"`)), /a quote at position 1/);
  assert.match(await refusal(token(`id: 1\n${TOKEN}`)), /several lines/);
  assert.match(await refusal(() => credentialsOf(agent(['--token-file', TOKEN]))), /vedette_1a2b3c4d_… does not exist/);
  assert.match(await refusal(() => agent(['--tokn=hunter'])), /did you mean --token\?/);
  for (const url of [
    'htp://u:hunter@h/',
    'u:hunter@h',
    'http://u:a/hunter@h',
    'h/?auth=hunter',
    'http://u:hunter,b@h:x',
  ]) {
    await refusal(() => scrapeTargets(agent(['--scrape', `db=${url}`])));
    await refusal(() => openRemoteWriteTarget(url));
    await refusal(() => parseAddress(url, 'brokers'));
    await refusal(() => agent([url.replace(/^[uh]\b.*/, 'redis://:hunter@h')]));
  }
  assert.deepEqual(splitCredentials('http://u:10%@h/').headers, { Authorization: `Basic ${btoa('u:10%')}` });
});

test('a password with # / or ? is refused wherever a URL is taken, but an @ in a path is not', async () => {
  const takers = [
    (url: string) => scrapeTargets(agent(['--scrape', `db=${url}`])),
    (url: string) => httpOptionsOf(agent(['--scrape', 'db=http://db/', '--scrape-proxy', url]), 'scrape'),
    (url: string) => openRemoteWriteTarget(url),
    (url: string) => checkKind.parse('db', { url }, { now: 0 }),
    (url: string) => receiverKind.parse('db', { url }, { now: 0 }),
    (proxy: string) => receiverKind.parse('db', { url: 'http://db/', proxy }, { now: 0 }),
  ];
  const passwords = ['2024#hunter', '2024/hunter', '2024?hunter', '/hunter', 'hunter#1', 'a@b#hunter', '1#hunter?a=b'];
  const wrong = [...passwords.map((password) => `ops:${password}@db.example.com/a`), 'ops:1/a/hunter@10.0.0.1:81'];
  const right = ['db:81/@scope/a', 'db:81/users/ann@example.com', 'db:81/probe?target=root@10.0.0.1:22'];
  for (const take of takers) {
    for (const url of wrong) assert.match(await refusal(() => take(`http://${url}`)), /%23/, url);
    for (const url of [...right, 'ops:1%23a@db/', '[::1]/a@b', 'db:81/#/ann@example.com']) take(`http://${url}`);
  }
  const mail = (start: string) => ({ url: `smtp://${start}/?from=a@example.com&to=b@example.com` });
  assert.match(await refusal(() => receiverKind.parse('mail', mail('ops:1/hunter@mail:587'), { now: 0 })), /%2F/);
  receiverKind.parse('mail', mail('mail:587'), { now: 0 });
  // What an earlier release has stored stays readable.
  assert.equal(receiverKind.read('mail', mail('ops:1/hunter@mail:587'), 1).kind, 'email');
});

test('flags may stand before the command, and an unknown word gets advice that helps', async () => {
  const call = async (line: string) => {
    const { command, args } = await findCommand(line.split(' '));
    return `${command.name}: ${args.join(' ')}`;
  };
  assert.equal(await call('--brokers top --json hosts list'), 'hosts: --brokers top --json list');
  assert.equal(await call('--brokers b:1 --certs certs hosts'), 'hosts: --brokers b:1 --certs certs');
  assert.equal(await call('--certs certs install agent'), 'install agent: --certs certs agent');
  assert.equal(await call('--programs top agent'), 'top: --programs agent');
  assert.equal(await call('--typo certs init'), 'certs: --typo init');
  assert.equal(await call('install --data broker agent'), 'install agent: --data broker agent');
  assert.equal(await call('cluster help'), 'cluster: --help');
  assert.equal(await call('why help'), 'why: help');
  const advice: Readonly<Record<string, RegExp>> = {
    start: /vedette up starts/,
    stop: /Ctrl-C .* systemctl stop/,
    'silence web-1': /did you mean vedette alerts silence\?/,
    nodes: /did you mean vedette cluster nodes\?/,
    brokr: /did you mean broker\?/,
    TOP: /did you mean top\?/,
    constructor: /unknown command "constructor"; vedette --help lists/,
    '--verison': /did you mean --version\?/,
    '-x': /expected a command, not "-x"; write vedette COMMAND/,
  };
  for (const [line, words] of Object.entries(advice)) assert.match(await refusal(() => call(line)), words);
  assert.match(await refusal(() => agent(['-http', 'a:1'])), /unknown flag -http; did you mean --http\?/);
  assert.match(await refusal(() => agent(['-x'])), /--help lists them/);
  assert.deepEqual(
    ['cpu', 'Memory', 'disk', 'cpu_usage', 'system.uptme'].map((word) => nearestMetric(word, Object.keys(hostMetrics))),
    [
      ...['system.cpu.utilization', 'system.memory.utilization', 'system.filesystem.utilization'],
      ...['system.cpu.utilization', 'system.uptime'],
    ],
  );
});

/** Programs that read the script $1, and print one line of offers for each further argument. zsh offers them only on a terminal. */
const DRIVERS: Readonly<Record<string, string>> = {
  bash: `. "$1"; shift; compopt() { COMPREPLY=($(compgen -A "$([[ $2 == default ]] && echo file || echo directory)" "$current")); }
    for line; do COMP_WORDS=($line); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); _vedette; echo "\${COMPREPLY[*]}"; done`,
  zsh: `compdef() {}; . "$1"; shift
    _describe() { print -r -- \${(M)\${choices%%:*}:#$PREFIX*} }
    _files() { if [[ -n $1 ]]; then print $PREFIX*(/); else print $PREFIX*; fi }
    for line; do words=(\${=line}); CURRENT=$#words; PREFIX=$words[-1]; _vedette; done`,
  fish: `source $argv[1]; for line in $argv[2..]; echo (complete -C $line | string replace -r '/?\\t.*' ''); end`,
};

test('bash, zsh and fish complete commands, subcommands, flags and their values', async () => {
  const places = allPlaces(await loadDeclarations());
  mkdirSync(join(folder, 'some-folder'));
  saved('', 'some-file');
  const offers = {
    'vedette clu': 'cluster',
    'vedette help clu': 'cluster',
    'vedette cluster --json config s': 'set',
    'vedette cluster --zone config sna': 'snapshot',
    'vedette cluster config get --jso': '--json',
    'vedette install agent --host-i': '--host-id',
    'vedette scenario run --mode l': 'live',
    'vedette top mem': 'memory',
    'vedette bench fai': 'failover',
    'vedette alerts check some-fi': 'some-file',
    'vedette agent --data some-f': 'some-folder',
  };
  for (const [shell, script] of Object.entries(SCRIPTS)) {
    const args = [saved(DRIVERS[shell] ?? '', 'driver'), saved(script(places), 'script'), ...Object.keys(offers)];
    const env = { PATH: process.env['PATH'], HOME: folder, LANG: 'C.UTF-8' };
    const output = execFileSync(process.env[`VEDETTE_${shell.toUpperCase()}`] ?? shell, args, {
      cwd: folder,
      env,
      encoding: 'utf8',
    });
    assert.deepEqual(output.trimEnd().split('\n'), Object.values(offers), shell);
  }
});

test.run();
