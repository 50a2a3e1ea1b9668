// level: slow
// watchdog: 400s
// needs: chromium
/// <reference lib="dom" />
// The built lab, served by a plain file server.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseScenario } from '../../scenarios/engine/sim/scenario-file.ts';
import { launchBrowser, watchProblems } from '../support/browser.ts';

const test = suite('lab page');
const TYPES: Readonly<Record<string, string>> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };

test('a visitor crashes the leader, watches the election, and shares a link that repeats it', async () => {
  const built = spawnSync('npm', ['run', 'build:lab'], { encoding: 'utf8' });
  assert.is(built.status, 0, built.stderr);
  const server = createServer(({ url = '/' }, response) => {
    const path = new URL(url, 'http://lab').pathname;
    response.setHeader('Content-Type', TYPES[extname(path)] ?? 'text/plain');
    response.end(readFileSync(join('dist/lab', path)));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 1360, height: 1000 } });
  page.setDefaultTimeout(60_000);
  const problems = watchProblems(page);
  // The first sentence is shown only for a few seconds, so the page itself remembers it.
  await page.addInitScript(() => {
    new MutationObserver((_, observer) => {
      const firstSentence = document.querySelector('.stage [aria-live]')?.textContent;
      if (!firstSentence) return;
      Object.assign(globalThis, { firstSentence });
      observer.disconnect();
    }).observe(document, { childList: true, subtree: true });
  });
  await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/index.html`);
  const speed = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const leader = page.locator('.plate[data-role="leader"][data-well="true"]');
  await speed('Real time');
  // The lab shows the first election from its beginning.
  assert.match(await page.evaluate(() => String(Reflect.get(globalThis, 'firstSentence'))), 'nobody leads');
  const first = (await leader.first().getAttribute('data-broker')) ?? '';
  await page.locator('.offers').getByRole('button', { name: 'Crash the leader' }).click();
  const second = page.locator(`.plate[data-role="leader"]:not([data-broker="${first}"])`);
  await second.waitFor();
  const elected = await second.getAttribute('data-broker');
  await speed('Pause');
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save as a scenario' }).click();
  const saved = parseScenario(readFileSync(await (await download).path(), 'utf8'), 'lab.yaml');
  assert.is(saved.schedule.steps[0]?.fault, 'crash');
  await page.getByRole('button', { name: 'Share' }).click();
  await page.waitForURL(/acts=\d+\.crash\.\d/);
  await page.reload();
  await speed('Real time');
  await page.locator(`.plate[data-broker="${elected}"][data-role="leader"]`).waitFor();
  assert.match(await page.locator(`.plate[data-broker="${first}"]`).innerText(), 'crashed');
  assert.equal(problems, []);
  await browser.close();
  server.close();
});

test.run();
