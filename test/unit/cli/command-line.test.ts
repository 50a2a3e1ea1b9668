// level: slow
// watchdog: 120s
// Flags and units, and the usage errors of the compiled program.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parse } from 'yaml';
import { agentCommand } from '../../../src/cli/run/agent/agent.ts';
import { brokerCommand } from '../../../src/cli/run/broker/broker.ts';
import { hostLabels } from '../../../src/cli/run/agent/host-labels.ts';
import { parseHostName } from '../../../src/core/base/ids.ts';
import { credentialFlags } from '../../../src/cli/common/connect.ts';
import { type Command, parseFlags } from '../../../src/cli/common/flags.ts';
import { installCommand } from '../../../src/cli/install/install.ts';
import { helpOf } from '../../../src/cli/help.ts';
import { mapStackToSources } from '../../../src/actors/base/stores/source-maps.ts';
import { readYaml } from '../../../src/cli/common/files/yaml.ts';
import { upCommand } from '../../../src/cli/run/up/up.ts';
import { nearest } from '../../../src/core/base/text/did-you-mean.ts';
import {
  parseAddress,
  parseAddresses,
  parseCount,
  parseDuration,
  parseHostNames,
  parsePeers,
  parsePowerOfTwo,
  parseSize,
  sizeText,
} from '../../../src/core/base/text/units.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('command line');
const command: Command = {
  name: 'probe',
  summary: '',
  flags: {
    data: { value: 'DIR', default: './d', help: '' },
    brokers: { value: 'ADDR', required: true, help: '' },
    json: { help: '' },
  },
  run: () => Promise.resolve(0),
};
const usage = (words: RegExp) => (error: { code?: string; message?: string }) =>
  error.code === 'INVALID_ARGUMENT' && words.test(error.message ?? '');

test('a flag overrides its environment variable, which overrides the file, which overrides the default', () => {
  const file = join(tempDirectory('flags'), 'config.yaml');
  writeFileSync(file, 'data: from-file\nbrokers: [a:1, b:2]\n');
  const dataFlag = (args: string[], environment: Record<string, string>) =>
    parseFlags(command, args, environment).text('data');
  assert.is(dataFlag(['--brokers', 'a:1'], {}), './d');
  assert.is(dataFlag(['--config', file], {}), 'from-file');
  assert.is(dataFlag(['--config', file], { VEDETTE_DATA: 'from-variable' }), 'from-variable');
  assert.is(dataFlag(['--config', file, '--data=from-flag'], { VEDETTE_DATA: 'from-variable' }), 'from-flag');
  assert.is(parseFlags(command, ['--config', file], {}).text('brokers'), 'a:1,b:2');
  const secret = join(tempDirectory('secret'), 'data');
  writeFileSync(secret, 'from-secret\n');
  assert.is(dataFlag(['--brokers', 'a:1'], { VEDETTE_DATA_FILE: secret }), 'from-secret');
  const tokens = (environment: Record<string, string>) => {
    const values = parseFlags({ ...command, flags: credentialFlags }, ['--token=new'], environment);
    return [values.optional('token'), values.optional('token-file')];
  };
  assert.equal(tokens({ VEDETTE_TOKEN_FILE: secret }), ['new', undefined], 'the file is another way to give a token');
});

test('a flag overrides the value of one that it excludes, as when an installed broker gets --join', () => {
  const file = join(tempDirectory('flags'), 'config.yaml');
  writeFileSync(file, 'peers: { b1: "a:1" }\n');
  const flags = {
    peers: { value: 'ID', help: '', insteadOf: 'join' },
    join: { value: 'ADDR', help: '', insteadOf: 'peers' },
  };
  const peersAndJoin = (...args: string[]) => {
    const values = parseFlags({ ...command, flags }, ['--config', file, ...args], {});
    return [values.optional('peers'), values.optional('join')];
  };
  assert.equal(peersAndJoin(), ['b1=a:1', undefined]);
  assert.equal(peersAndJoin('--join', 'b:1'), [undefined, 'b:1']);
  assert.equal(peersAndJoin('--join', 'b:1', '--peers', 'b1=b:1'), ['b1=b:1', 'b:1'], 'the command refuses both');
});

test('a broker accepts the removed --parquet from each source, and does not offer it', async () => {
  const config = join(tempDirectory('flags'), 'broker.yaml');
  writeFileSync(config, 'parquet: off\n');
  const isSeen = (args: string[], environment = {}) =>
    parseFlags(
      brokerCommand,
      ['--id', 'b1', '--grpc', 'a:1', '--http', 'a:2', '--data', 'data', ...args],
      environment,
    ).isSet('parquet');
  assert.ok(isSeen(['--parquet', 'on']) && isSeen(['--parquet=false']) && isSeen(['--config', config]));
  assert.ok(isSeen([], { VEDETTE_PARQUET: 'off' }));
  assert.not.match(helpOf(brokerCommand), 'parquet');
  // The Debian package runs this command on the installed settings.
  const installed = ['--id', 'b1', '--grpc', 'a:1', '--http', 'a:2', '--config', config];
  assert.ok(parseFlags(await installCommand('broker'), installed, {}).isSet('parquet'));
  assert.throws(() => isSeen(['--parqet']), usage(/--help lists them/));
});

test('a repeatable flag has a list of values', () => {
  const labelled: Command = { ...command, flags: { label: { value: 'NAME=VALUE', repeats: true, help: '' } } };
  assert.is(parseFlags(labelled, ['--label', 'a=1', '--label=b=2'], {}).text('label'), 'a=1,b=2');
});

test("a label's value may have commas, on the command line and in a file", () => {
  const labelsOf = (...args: string[]) =>
    hostLabels(parseFlags(agentCommand, ['--brokers', 'b:1', ...args], {}).text('label'));
  assert.equal(labelsOf('--label', 'teams=ops, dba', '--label', 'a=1, b=,'), { teams: 'ops, dba', a: '1', b: '' });
  assert.equal(labelsOf('--label', 'dn="cn=web,ou=eu",q={a=1,b=2}'), { dn: 'cn=web,ou=eu', q: '{a=1,b=2}' });
  const config = join(tempDirectory('labels'), 'agent.yaml');
  writeFileSync(config, 'label:\n  teams: ops,dba\n  dn: cn=web,ou=eu\n');
  assert.equal(labelsOf('--config', config), { teams: 'ops,dba', dn: 'cn=web,ou=eu' });
  assert.throws(() => labelsOf('--label', 'dba,a=1'), usage(/"dba" should be name=value/));
  assert.throws(() => labelsOf('--label', 'a=1', '--label', 'dba'), usage(/"dba" should be NAME=VALUE/));
});

test('a host may have any name, and may also be given by its id', () => {
  assert.equal(
    ['web-1', 'büro', 'b~C3~BCro', '(none)', '..', 'vedette/no-host'].map((name) => parseHostName(name, 'host-id')),
    ['web-1', 'b~C3~BCro', 'b~C3~BCro', '~28none~29', '.~2E', 'vedette/no-host'],
  );
});

test('errors name the wrong part and suggest a valid one', () => {
  assert.throws(() => parseFlags(command, ['--dtaa', 'x'], {}), usage(/unknown flag --dtaa; did you mean --data\?/));
  assert.throws(() => parseFlags(command, ['--zzzzzzzzz'], {}), usage(/--help lists them/));
  assert.throws(() => parseFlags(command, [], {}), usage(/needs --brokers ADDR/));
  assert.throws(() => parseFlags(command, ['--brokers'], {}), usage(/--brokers needs a value/));
  assert.throws(() => parseFlags(command, ['stray', '--brokers', 'a'], {}), usage(/takes no "stray"/));
  const file = join(tempDirectory('flags'), 'config.yaml');
  writeFileSync(file, 'dat: x\n');
  assert.throws(
    () => parseFlags(command, ['--config', file, '--brokers', 'a'], {}),
    usage(/unknown name "dat"; did you mean data\?/),
  );
  assert.throws(
    () => parseFlags(command, ['--config', '/no/such', '--brokers', 'a'], {}),
    usage(/--config: \/no\/such does not exist/),
  );
});

test('if a value is missing, the next flag is not taken as the value', () => {
  assert.throws(() => parseFlags(command, ['--brokers', '--data', 'x'], {}), usage(/--brokers needs a value/));
  assert.throws(() => parseFlags(command, ['--brokers='], {}), usage(/--brokers needs a value: --brokers ADDR/));
  assert.is(parseFlags(command, ['--brokers=--odd'], {}).text('brokers'), '--odd');
  assert.throws(() => parseFlags(command, ['--brokers', 'a', '-x'], {}), usage(/unknown flag -x/));
});

test('a switch is set by its flag or its environment variable, and takes no value', () => {
  const json = (args: string[], environment: Record<string, string> = {}) =>
    parseFlags(command, ['--brokers', 'a', ...args], environment).switch('json');
  assert.not(json([]));
  assert.ok(json(['--json']));
  assert.ok(json([], { VEDETTE_JSON: 'Yes' }));
  assert.not(json([], { VEDETTE_JSON: '0' }));
  assert.not(json([], { VEDETTE_JSON: '' }));
  assert.throws(() => json([], { VEDETTE_JSON: 'maybe' }), usage(/--json must be true or false, not "maybe"/));
  assert.throws(() => json(['--json=true']), usage(/--json takes no value/));
});

test('a configuration file means the same with and without the YAML package', () => {
  const files = [
    'grpc: "10.0.0.1:7411"\ndata: /var/lib/vedette\nid: b-1\n',
    'insecure: true\nid: null\ndata: False\n',
    'id: b1 # comment\nzone: 12\n',
    'id: "a\\tb"\n',
    'peers: { b1: "10.0.0.1:7411" }\n',
    '',
  ];
  for (const text of files)
    assert.equal(
      readYaml(text, () => true),
      parse(text),
      text,
    );
});

test('the config file may have lists and maps; unknown keys are refused', () => {
  const parse = (yaml: string) => {
    const file = join(tempDirectory('config'), 'config.yaml');
    writeFileSync(file, yaml);
    return parseFlags(command, ['--config', file], { VEDETTE_DATA: '' });
  };
  assert.is(parse('brokers: { b1: h:1, b2: h:2 }').text('brokers'), 'b1=h:1,b2=h:2');
  assert.is(parse('brokers: 7\ndata:\n').text('data'), './d');
  assert.throws(() => parse('brokers: [[a]]'), usage(/config.yaml: brokers must be a value, a list or a map/));
  assert.throws(() => parse('- brokers'), usage(/must contain names and values/));
  assert.throws(() => parse('brokers: [a'), usage(/--config .*config.yaml: /));
  assert.throws(() => parse(''), usage(/needs --brokers/));
  assert.throws(
    () => parseFlags(command, [], { VEDETTE_BROKERS_FILE: '/no/such' }),
    usage(/VEDETTE_BROKERS_FILE: .*\/no\/such/),
  );
});

test('an error about a value from the environment names the variable', () => {
  const explained = (args: string[], environment: Record<string, string>) => {
    const values = parseFlags(command, ['--brokers', 'a', ...args], environment);
    try {
      parseCount(values.text('data'), 'data', 1, 9);
    } catch (error) {
      return (values.explain(error) as Error).message;
    }
    return '';
  };
  assert.is(explained([], { VEDETTE_DATA: 'x' }), 'VEDETTE_DATA "x" must be a whole number from 1 to 9');
  assert.is(explained(['--data', 'x'], { VEDETTE_DATA: 'y' }), '--data "x" must be a whole number from 1 to 9');
});

test('vedette up does not mistake the addresses of brokers for their number', () => {
  const brokers = (environment: Record<string, string>) => parseFlags(upCommand, [], environment).text('brokers');
  assert.is(brokers({ VEDETTE_BROKERS: '127.0.0.1:7411' }), '3');
  assert.is(brokers({ VEDETTE_BROKER_COUNT: '5' }), '5');
});

test('the help lists all flags with their values and defaults', () => {
  const help = helpOf(command);
  for (const words of ['--data DIR', '(default ./d)', '--brokers ADDR', '(required)', '--config FILE', 'VEDETTE_NAME'])
    assert.ok(help.includes(words), words);
  assert.ok(parseFlags(command, ['--help'], {}).switch('help'), 'without what is required');
  assert.ok(parseFlags(command, ['-h'], {}).switch('help'));
});

test('durations, sizes, addresses and counts are parsed, and errors name the flag', () => {
  assert.equal(
    ['500ms', '1s', '15m', '2h', '7d', '1h30m', '1d 12h', '1m500ms'].map((text) => parseDuration(text, 'x')),
    [500, 1_000, 900_000, 7_200_000, 604_800_000, 5_400_000, 129_600_000, 60_500],
  );
  assert.equal(
    ['4096', '512M', '10G', '1.5K'].map((text) => parseSize(text, 'x')),
    [4096, 512 * 1024 ** 2, 10 * 1024 ** 3, 1536],
  );
  assert.equal([0, 1_023, 1_536, 268_435_456, 1.25 * 1024 ** 4, 5000 * 1024 ** 4].map(sizeText), [
    '0 bytes',
    '1023 bytes',
    '1.5 KiB',
    '256 MiB',
    '1.3 TiB',
    '5000 TiB',
  ]);
  assert.is(parseAddress('[::1]:80', 'x'), '[::1]:80');
  assert.equal(parsePeers('a=h:1,b=h:2', 'x'), { a: 'h:1', b: 'h:2' });
  assert.equal(parsePeers('constructor=h:1', 'x'), { constructor: 'h:1' });
  assert.is(parseCount('12', 'x', 1, 20), 12);
  for (const bad of ['5', '1 parsec', '-1s', '', '1h30', '1m1m', '30m1h'])
    assert.throws(() => parseDuration(bad, 'interval'), usage(/--interval/));
  assert.is(parseSize('512Mi', 'x'), parseSize('512M', 'x'));
  for (const bad of ['12Q', 'M', '-5']) assert.throws(() => parseSize(bad, 'memory'), usage(/--memory/));
  for (const bad of ['host', 'host:99999', ':80', 'a b:1'])
    assert.throws(() => parseAddress(bad, 'grpc'), usage(/--grpc/));
  assert.throws(() => parsePeers('a=h:1,a=h:2', 'peers'), usage(/has a twice/));
  assert.throws(() => parsePeers('a=h:1,b=h:1', 'peers'), usage(/for two brokers/));
  assert.throws(() => parseCount('1.5', 'shards', 1, 9), usage(/from 1 to 9/));
  assert.equal(parseAddresses('a:1, b:2,', 'x'), ['a:1', 'b:2']);
  assert.equal(parseHostNames('a.example, B,', 'x'), ['a.example', 'B']);
  assert.throws(
    () => parseHostNames('a,http://b:80', 'public-host'),
    usage(/"http:\/\/b:80" is not a host name: write it/),
  );
  assert.throws(() => parseAddresses(',', 'brokers'), usage(/--brokers must have at least one address/));
  assert.equal(
    [1, 32, 4096].map((value) => parsePowerOfTwo(String(value), 'x', 1, 4096)),
    [1, 32, 4096],
  );
  assert.throws(
    () => parsePowerOfTwo('33', 'shards', 1, 4096),
    usage(/must be a power of two, not 33; the nearest are 32 and 64/),
  );
  assert.throws(() => parsePowerOfTwo('0', 'shards', 1, 4096), usage(/from 1 to 4096/));
  assert.is(nearest('bokers', ['brokers', 'data']), 'brokers');
  assert.is(nearest('fro', ['fn', 'for']), 'for');
  assert.is(nearest('xyz', ['brokers', 'data']), undefined);
});

test('an internal error is one line with its place in the source code', async () => {
  const built = pathToFileURL('dist/src/').href;
  const program = `
    const [{ hostLabels }, { fail }] = await Promise.all(['cli/run/agent/host-labels.js', 'cli/common/process/process.js'].map((path) => import('${built}' + path)));
    try { hostLabels(null); } catch (error) { fail(error); }`;
  const failure = async (stack: string) => {
    const env = { ...process.env, VEDETTE_STACK: stack };
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], { env });
    let text = '';
    child.stderr.on('data', (chunk) => (text += String(chunk)));
    assert.is((await once(child, 'close'))[0], 1);
    return text;
  };
  const [line, trace] = await Promise.all([failure(''), failure('1')]);
  const place =
    /^vedette: internal error at src\/cli\/run\/agent\/host-labels\.ts:(\d+): TypeError: .*VEDETTE_STACK=1.*\n$/.exec(
      line,
    );
  assert.ok(place, line);
  assert.match(
    readFileSync('src/cli/run/agent/host-labels.ts', 'utf8').split('\n')[Number(place[1]) - 1] ?? '',
    /text\.slice/,
  );
  assert.match(trace, `\n    at hostLabels (${resolve('src/cli/run/agent/host-labels.ts')}:`);
});

test('a full disk, or any error after the process was ready, exits with code 1, so that it may be restarted', async () => {
  const built = pathToFileURL('dist/src/cli/common/process/process.js').href;
  const exitCode = async (before: string, code: string) => {
    const program = `
      const { announce, fail } = await import('${built}');
      ${before}
      fail(Object.assign(new Error('x'), { code: '${code}', path: '/x' }));`;
    return (await once(spawn(process.execPath, ['--input-type=module', '--eval', program]), 'exit'))[0] as number;
  };
  assert.equal(await Promise.all([exitCode('', 'ENOENT'), exitCode('', 'ENOSPC')]), [2, 1]);
  assert.is(await exitCode("announce('ready');", 'ENOENT'), 1);
});

test('without a source map, the place in the compiled file is shown', () => {
  const stack = 'Error: x\n    at f (file:///nowhere/x.js:1:2)\n    at node:internal/a:3:4';
  assert.is(mapStackToSources(stack), stack);
});

test('after wrong usage the program prints one line and exits with code 2', async () => {
  const run = async (args: readonly string[]) => {
    const child = spawn(process.execPath, ['bin/vedette.mjs', ...args]);
    let text = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += String(chunk)));
    const [status] = await once(child, 'close');
    return { status: status as number | null, text };
  };
  const neverMade = join(tempDirectory('broker'), 'never-made');
  const checkBroker = 'broker --check --id x --grpc 127.0.0.1:1 --http 127.0.0.1:2 --peers x=127.0.0.1:1'.split(' ');
  const table: [args: string[], status: number, words: RegExp][] = [
    [['--help'], 0, /Usage: vedette COMMAND/],
    [['broker', '--help'], 0, /--peers id=ADDR/],
    [['read-disks', '--help'], 0, /Usage: vedette read-disks/],
    [['--help'], 0, /^(?![^]*(?:bench|fuzz))[^]*vedette help contributors/],
    [['help', 'contributors'], 0, /bench [^]*scenario fuzz [^]*--bug NAME/],
    [['scenario', '--help'], 0, /^(?![^]*(?:fuzz|--bug|--world))[^]*--junit/],
    [['scenario', 'fuzz', '--help'], 0, /--world [^]*--bug NAME/],
    [['up', '--help'], 0, /^(?![^]*--grpc-base)[^]*--hosts N[^]*vedette up --help-all for \d+ more flags/],
    [['help', 'up', '--help-all'], 0, /--grpc-base PORT/],
    [['-V'], 0, /vedette \d/],
    [['help', 'top'], 0, /Usage: vedette top/],
    [['hosts', '--constructor'], 2, /unknown flag --constructor/],
    [['status'], 2, /did you mean vedette cluster status\?/],
    [['bench', 'lgo'], 2, /there is no benchmark "lgo".*did you mean log\?/],
    [['bench', 'log', '--help'], 0, /64 writers/],
    [['inspect'], 2, /takes one recording/],
    [['inspect', 'package.json'], 2, /package.json is not a recording/],
    [['agent', '--brokers', '127.0.0.1:1', '--textfile', neverMade, '--check'], 2, /--textfile: .*never-made/],
    [['up', '--brokers', '8', '--data', neverMade], 2, /--brokers .*1 to 7/],
    [['up', '--brokers', '9', '--data', neverMade], 2, /--brokers .*1 to 7/],
    [['--data', 'x'], 2, /expected a command/],
    [[], 2, /Usage: vedette COMMAND/],
    [
      [
        'broker',
        '--id',
        'x',
        '--grpc',
        '127.0.0.1:1',
        '--http',
        '127.0.0.1:2',
        '--data',
        neverMade,
        '--peers',
        'y=127.0.0.1:1',
      ],
      2,
      /--peers must include x; it has only y/,
    ],
    [
      [
        'broker',
        '--id',
        'x',
        '--grpc',
        '127.0.0.1:1',
        '--http',
        '127.0.0.1:2',
        '--data',
        neverMade,
        '--peers',
        'x=127.0.0.1:1',
        '--retention-bytes',
        '10',
      ],
      2,
      /--retention-bytes 10 is too small: .* such as 20G/,
    ],
    [[...checkBroker, '--data', neverMade, '--memory', '512'], 0, /--memory 512 has no unit, so it means bytes.* 512M/],
    [[...checkBroker, '--data', neverMade, '--memory', '2000000000'], 0, /^$/],
    [['up', '--shards', '33'], 2, /--shards must be a power of two, not 33/],
    [['up', '--http-base', '7410'], 2, /--grpc-base and --http-base both use 127\.0\.0\.1:7411/],
    [['up', '--hosts', '10001'], 2, /--hosts "10001" must be a whole number from 0 to 10000/],
    [['machines', 'a', 'b'], 2, /unexpected argument "b"/],
    [['--brokers', '127.0.0.1:1', 'hosts', 'list'], 1, /127\.0\.0\.1:1/],
    [['agent', '--brokers', 'nonsense'], 2, /--brokers "nonsense" is not an address/],
  ];
  const results = await Promise.all(table.map(([args]) => run(args)));
  table.forEach(([args, status, words], at) => {
    const { status: found, text } = results[at] ?? { status: null, text: '' };
    assert.is(found, status, `vedette ${args.join(' ')}: ${text}`);
    assert.match(text, words);
    if (status === 2 && args.length > 0) assert.is(text.trimEnd().split('\n').length, 1, text);
  });
  assert.not(existsSync(neverMade));
});

test.run();
