// Checks a page with axe-core.
/// <reference lib="dom" />
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import * as assert from 'uvu/assert';

/** Only an experimental rule, which is off, reads the style sheets that axe-core preloads by default. */
const OPTIONS = JSON.stringify({
  resultTypes: ['violations'],
  preload: { assets: ['media'] },
} satisfies axe.RunOptions);

/** Fails with each rule that the page breaks as it is now, and the first elements that break it. */
export async function expectAccessible(page: Page): Promise<void> {
  if (await page.evaluate('window.axe === undefined')) await page.evaluate(`${axe.source}; undefined`);
  const violations = await page.evaluate<axe.Result[]>(`axe.run(${OPTIONS}).then(({ violations }) => violations)`);
  const found = violations.map(({ id, help, nodes }) => {
    const places = nodes.slice(0, 3).map(({ target }) => target.join(' '));
    return `${id}: ${help} (${places.join('; ')})`;
  });
  assert.equal(found, [], `axe-core on ${page.url()}`);
}
