// level: slow
// needs: chromium
/// <reference lib="dom" />
// Somebody reads the manual in a dashboard with a base path, while no broker runs.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser } from '../support/browser.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

test('a search leads to the heading, links and pictures work, and nothing comes from another site', async () => {
  const base = await freePortBase(2);
  const addresses = ['--brokers', `127.0.0.1:${base + 1}`, '--listen', `127.0.0.1:${base + 2}`];
  const dashboard = startVedette('dashboard', ...addresses, '--base-path', '/v', '--quic', 'off');
  const url = `http://127.0.0.1:${base + 2}/v`;
  const browser = await launchBrowser();
  try {
    await until('the dashboard listens', () => fetch(`${url}/manual`).then(Boolean, () => false), 30_000);
    const page = await browser.newPage();
    const asked: string[] = [];
    page.on('request', (request) => asked.push(request.url()));
    const heading = (name: string) => page.getByRole('heading', { name, exact: true });

    await page.goto(`${url}/manual`);
    await heading('The manual').waitFor();
    await expectAccessible(page);
    await page.keyboard.press('/');
    await page.keyboard.type('Pauses');
    const found = page.locator('.manual-results a[href="/v/manual/failures/load#pauses"]');
    await found.waitFor();
    await expectAccessible(page);
    await found.click();
    await page.locator('#pauses:focus').waitFor();
    await expectAccessible(page);
    await page.goBack();
    await found.waitFor();

    await page.getByRole('link', { name: 'All pages' }).click();
    await page.getByRole('link', { name: 'A public status page' }).click();
    await page.waitForFunction(() => (document.querySelector<HTMLImageElement>('article img')?.naturalWidth ?? 0) > 0);
    await page.setViewportSize({ width: 420, height: 800 });
    await page.goto(`${url}/manual/on-call`);
    const field = await page.getByRole('cell', { name: 'match.severity', exact: true }).locator('code').boundingBox();
    assert.ok(field !== null && field.height < 30, 'the name of a field stays on one line on a phone');
    await page.goto(`${url}/manual/nothing`);
    await heading('The manual has no page nothing').waitFor();
    assert.equal(
      asked.filter((one) => !one.startsWith(url)),
      [],
    );
  } finally {
    await browser.close();
    dashboard.child.kill('SIGKILL');
  }
});

test.run();
