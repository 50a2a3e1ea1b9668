// One person's Chromium, on that person's machine.
/// <reference lib="dom" />
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BrowserType, Page } from 'playwright-core';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { withTimeout } from '../../src/streams/time/with-timeout.ts';
import { quoted } from '../machines/commands.ts';
import { type Pages, PASSWORD, USER } from './app.ts';
import type { Outsider } from './lab.ts';

export interface Browser {
  /** Logs in if it must, clicks about, and closes the tab. @throws Error unless it is served. */
  visit(pages: Pages): Promise<void>;
  /** Logs in, and leaves the tab open. */
  leaveOpen(pages: Pages): Promise<void>;
  /** Drops the cookies, as a browser does when they expire. */
  endSessions(): Promise<void>;
  /** Its next login to each application succeeds only at the third try. */
  forgetPasswords(): void;
  /** Cancels a download, and leaves a page before it has loaded. */
  loseInterest(pages: Pages): Promise<void>;
  close(): Promise<void>;
}

export const CHROMIUM = process.env['VEDETTE_CHROMIUM'] ?? '/usr/bin/chromium-headless-shell';
export const BROWSER_FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--disable-background-networking',
  '--disable-component-update',
];
const PATIENCE_MS = 45_000;
const TYPING_MS = 3_000;
/** Without a limit, a whole file would arrive before its download is cancelled. */
const HOME_LINK = { offline: false, latency: 20, downloadThroughput: 1_000_000, uploadThroughput: 250_000 };

/** Playwright has no time limit for a script in a page, or for closing a tab. Either could stop the whole run. */
const inTime = <T>(what: string, work: Promise<T>): Promise<T> =>
  withTimeout(createRealClock(), PATIENCE_MS, `${what} takes too long`, work);

async function readAndCancel(url: string): Promise<void> {
  const response = await fetch(url, { cache: 'no-store' });
  if (!response.ok) throw new Error(`the download has the status ${response.status}`);
  const reader = response.body?.getReader();
  await reader?.read();
  await new Promise((resume) => setTimeout(resume, 3_000));
  await reader?.cancel();
}

/** Only a checkout has Playwright. */
export async function loadChromium(): Promise<BrowserType> {
  const { chromium } = await import('playwright-core').catch(() => {
    throw new Error('it needs the package playwright-core. Run it in a checkout, after npm run setup');
  });
  return chromium;
}

export async function openBrowser({ pid }: Outsider, directory: string): Promise<Browser> {
  const chromium = await loadChromium();
  const executablePath = join(directory, `chromium-${pid}`);
  writeFileSync(executablePath, `#!/bin/sh\nexec nsenter --target=${pid} --all ${quoted(CHROMIUM)} "$@"\n`, {
    mode: 0o700,
  });
  const browser = await chromium.launch({ executablePath, args: BROWSER_FLAGS, env: { PATH: '/usr/bin:/bin' } });
  const context = await browser.newContext({ reducedMotion: 'reduce' });
  context.setDefaultTimeout(PATIENCE_MS);
  let remembered: Set<Pages> | null = null;

  async function logIn(page: Page, pages: Pages): Promise<void> {
    const response = await page.goto(pages.start);
    if ((response?.status() ?? 0) >= 500) throw new Error(`${pages.start} has the status ${response?.status()}`);
    await page.locator(pages.password).or(page.locator(pages.inside)).first().waitFor();
    if (!(await page.isVisible(pages.password))) return;
    const typos = remembered === null || remembered.has(pages) ? [] : [PASSWORD.toUpperCase(), PASSWORD.slice(1)];
    remembered?.add(pages);
    for (const password of [...typos, PASSWORD]) {
      // A form may move the focus or clear a field just after it has loaded.
      await sleep(password === PASSWORD && typos.length === 0 ? 500 : TYPING_MS);
      if (pages.user) await page.fill(pages.user, USER);
      await page.fill(pages.password, password);
      await page.press(pages.password, 'Enter');
    }
    await page.waitForSelector(pages.inside);
  }

  async function inTab(pages: Pages, act: (page: Page) => Promise<void>): Promise<void> {
    const page = await context.newPage();
    try {
      await logIn(page, pages);
      await act(page);
    } finally {
      await inTime('closing the tab', page.close());
    }
  }

  return {
    visit: (pages) => inTab(pages, pages.browse),
    leaveOpen: async (pages) => logIn(await context.newPage(), pages),
    endSessions: () => context.clearCookies(),
    forgetPasswords: () => void (remembered = new Set()),
    loseInterest: (pages) =>
      inTab(pages, async (page) => {
        const session = await context.newCDPSession(page);
        await session.send('Network.enable');
        await session.send('Network.emulateNetworkConditions', HOME_LINK);
        if (pages.download) await inTime('the download', page.evaluate(readAndCancel, pages.download));
        await inTime('the reload', page.evaluate('location.reload(); setTimeout(stop, 30)')).catch(() => {});
        // Chromium can ignore a request to close a tab that is just changing its page.
        await sleep(2_000);
      }),
    close: () => browser.close(),
  };
}
