// level: slow
// needs: nagios-plugins
// Debian's plugins, with default settings, get the level that Nagios gives them.
import { strict as assert } from 'node:assert';
import { appendFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'uvu';
import { loadScripts } from '../../../src/cli/run/agent/scripts.ts';
import { present } from '../../../src/core/base/assert.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { startTalking } from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const plugins = dirname(process.env['VEDETTE_CHECK_TCP'] ?? '/usr/lib/nagios/plugins/check_tcp');

test('a server that hangs, and one line in a log, are critical with their reasons', async () => {
  const directory = tempDirectory('plugins');
  const port = await startTalking((socket) => socket.resume());
  const entries = {
    http: { command: [`${plugins}/check_http`, '-H', '127.0.0.1', '-p', port], retries: 0 },
    log: { command: [`${plugins}/check_log`, '-F', 'app.log', '-O', 'old.log', '-q', 'FATAL'], every: '2s' },
    usage: { command: [`${plugins}/check_tcp`], retries: 0 },
  };
  writeFileSync(`${directory}/app.log`, 'started\n');
  writeFileSync(`${directory}/scripts.yaml`, JSON.stringify(entries), { mode: 0o600 });
  const start = present(loadScripts(`${directory}/scripts.yaml`, 'run'), 'there are scripts');
  const scripts = start({ clock: createRealClock(), warn() {}, file: { load: () => '', save() {} } });
  let page = '';
  const shows = (text: string) =>
    until(text, async () => (page = (await scripts.read().next()).value ?? '').includes(text), 40_000);
  try {
    await shows('script_status{script="log"} 0');
    appendFileSync(`${directory}/app.log`, 'FATAL no space\n');
    await shows('script_problem{script="log",level="critical"} 1');
    assert.match(page, /script="log",reason=".*FATAL no space/);
    await shows('script_problem{script="http",level="critical"} 1');
    assert.match(page, /script="http",reason="CRITICAL - Socket timeout after 10 seconds"/);
    await shows('script_problem{script="usage",level="warning"} 1');
  } finally {
    scripts.stop();
  }
});

test.run();
