// Checks a page with axe-core.
/// <reference lib="dom" />
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import * as assert from 'uvu/assert';

/** Fails with each rule that the page breaks as it is now, and the first elements that break it. */
export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(`window.axe === undefined && (0, eval)(${JSON.stringify(axe.source)}); undefined`);
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ resultTypes: ["violations"] })');
  const found = violations.map(({ id, help, nodes }) => {
    const places = nodes.slice(0, 3).map(({ target }) => target.join(' '));
    return `${id}: ${help} (${places.join('; ')})`;
  });
  assert.equal(found, [], `axe-core on ${page.url()}`);
}
