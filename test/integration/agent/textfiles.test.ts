// level: slow
// An agent that reads the *.prom files of a real directory.
import { execFileSync } from 'node:child_process';
import { rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { textfilePage } from '../../../src/actors/agent/watch/scrape/textfiles.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { started } from '../../support/scenes.ts';
import { hostOf, valuesOf } from '../../support/scraping-host.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('textfiles');

test('the *.prom files of a directory become series of the host, and a broken one costs only itself', async () => {
  const cluster = await started(1, 1, 1);
  const directory = tempDirectory('textfile');
  const broken = {
    'half.prom': 'lost 1\nlost{disk="sd',
    'timed.prom': 'lost 2 1700000000000\n',
    'latin.prom': Buffer.from('lost{name="\xe4"} 3\n', 'latin1'),
  };
  const files = {
    ...broken,
    'smart.prom': '# TYPE disk_healthy gauge\ndisk_healthy{disk="sda"} 1\n',
    'my "backup".prom': '\ufeffbackup_age 7\r\nbackup_size 8',
    'smart.prom.123': 'lost 4\n',
  };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(`${directory}/${name}`, text);
    utimesSync(`${directory}/${name}`, 1_000, 1_000);
  }
  execFileSync('mkfifo', [`${directory}/pipe.prom`]);
  const host = hostOf(cluster, '');
  const agent = host.start({ targets: [], textfiles: { job: 'textfile', directory } });
  const becomes = (query: string, expected: string) =>
    until(`${query} is ${expected}`, async () => {
      await cluster.advance(1_000);
      return (await valuesOf(cluster, query)).sort().join() === expected;
    });
  await becomes('{__name__=~"disk_.*|backup_.*|lost",instance="web-1",job="textfile"}', '1,7,8');
  await becomes('{__name__=~"node_textfile_.*"}', '1,1000,1000');
  assert.match(host.warnings[0] ?? '', '"half.prom" is left out: line 2 is ');
  for (const name of [...Object.keys(broken), 'pipe.prom', 'smart.prom']) rmSync(`${directory}/${name}`);
  await becomes('node_textfile_scrape_error or disk_healthy', '0');
  agent.stop();
});

test('a *.prom file is left out if the earlier ones leave no room for it', async () => {
  const directory = tempDirectory('textfile');
  writeFileSync(`${directory}/a.prom`, 'first 1\n');
  writeFileSync(`${directory}/b.prom`, '');
  truncateSync(`${directory}/b.prom`, limits.scrape.textfileBytesMax);
  writeFileSync(`${directory}/c.prom`, 'last 1\n');
  let page = '';
  let problem = '';
  for await (const piece of textfilePage(directory, (text) => (problem = text))(() => null)) page += piece;
  assert.match(page, /first 1\s+last 1/);
  assert.is(problem, '"b.prom" is left out: it has 16 MiB; all files together may have 16 MiB');
});

test.run();
