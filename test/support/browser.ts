// Starts a headless Chromium. It can connect only to the page under test.
/// <reference lib="dom" />
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: process.env['VEDETTE_CHROMIUM'] ?? '/usr/bin/chromium-headless-shell',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

/**
 * Opens a page of the dashboard as a link does, which costs half as much as `page.goto`. It loads the dashboard only if the tab does not show it.
 * The view starts afresh, but it may first show the answers that earlier views got. Use `page.goto` where that matters, or the load itself.
 */
export async function visit(page: Page, url: string): Promise<void> {
  const isOpened = await page.evaluate((to) => {
    if (document.getElementById('app') === null || new URL(to).origin !== location.origin) return false;
    // An address without a page removes the view.
    history.pushState(null, '', '/nowhere');
    dispatchEvent(new PopStateEvent('popstate'));
    history.replaceState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
    scrollTo(0, 0);
    return true;
  }, url);
  if (!isOpened) await page.goto(url);
}

/** Returns a query parameter of the page's URL, or null. The URL is read inside the page, because `page.url()` lags behind changes. */
export const query = (page: Page, name: string): Promise<string | null> =>
  page.evaluate((key) => new URLSearchParams(location.search).get(key), name);

/** Opens the menu "System" of the bar, and returns it. */
export async function systemMenu(page: Page): Promise<Locator> {
  await page.locator('.system-menu').waitFor();
  if ((await page.locator('.system-menu[open]').count()) === 0) await page.locator('.system-menu summary').click();
  return page.locator('.system-menu');
}

/** Exceptions and console errors of the page. */
export function watchProblems(page: Page): readonly string[] {
  const problems: string[] = [];
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('console', (message) => {
    // On a busy machine, requests to brokers may time out. The page repeats them.
    if (message.type() === 'error' && !/status of 50[34]/.test(message.text())) problems.push(message.text());
  });
  return problems;
}

/** The title of the browser's tab, without the number of firing alerts. */
export const titleOf = async (page: Page): Promise<string> => (await page.title()).replace(/^\(\d+\) /, '');

/** From its next load on, the page gets no stream of alerts. So it asks for them, and `page.route` can change the answers. */
export const withoutAlertStream = (page: Page) =>
  page.addInitScript(`{
    delete window.WebTransport;
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (text) {
      if (JSON.parse(text).kind !== 'alerts') send.call(this, text);
    };
  }`);
