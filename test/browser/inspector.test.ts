// level: slow
// watchdog: 400s
// needs: chromium
/// <reference lib="dom" />
// The inspector in a real browser, with a cluster that loses its leader.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { replay } from '../../scenarios/engine/sim/replay.ts';
import { parseScenario } from '../../scenarios/engine/sim/scenario-file.ts';
import { encodeRecording } from '../../src/actors/base/inspector/recording-file.ts';
import { createRecorder } from '../../src/actors/base/inspector/recorder.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { launchBrowser, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  page: Page;
  problems: readonly string[];
}

const test = suite<Context>('inspector');
const TIMEOUT = 60_000;
const SCENARIO = `
version: 1
name: a leader dies
seed: 17
cluster: { brokers: 3 }
for: 4s
steps: [{ at: 1s, fault: crash, target: leader, for: 1s }]
`;

type Leader = Json<'MachineSummary'> & { readonly broker: string; readonly term: number };

function inject({ url }: ClusterProcess, broker: string, fault: string): Promise<void> {
  const call = { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ fault }) };
  return until(`${fault} ${broker}`, async () => (await fetch(`${url}/api/v1/faults/${broker}`, call)).ok, TIMEOUT);
}

async function openInspector(browser: Browser, { url }: ClusterProcess, width = 1360): Promise<Page> {
  const page = await browser.newPage({ viewport: { width, height: 850 } });
  page.setDefaultTimeout(TIMEOUT);
  await page.goto(`${url}/inspector`);
  return page;
}

/** The votes that have reached a leader. Null if they may have left the timeline. */
const votesFor = (page: Page, { broker, term, since }: Leader) =>
  since < Date.now() - 60_000
    ? null
    : page.locator('.lanes .message[data-tone="reply"][data-lost="false"]', {
        hasText: `${broker}: voteReply, term ${term},`,
      });

/**
 * Asks the brokers themselves who leads, until so many of them run, and the page and the dashboard have seen that leader. Its votes are
 * asked for apart from its state, and only the leader knows that they have arrived. So it must live until they are shown, too.
 */
async function shownLeader(page: Page, cluster: ClusterProcess, running: number): Promise<Leader> {
  const ask = (address: string) =>
    fetch(`http://${address}/api/v1/machines?kind=raft&q=control`)
      .then(async (response) => ((await response.json()) as Json<'MachineList'>).machines ?? [])
      .catch(() => []);
  let leader!: Leader;
  async function isShown(): Promise<boolean> {
    const members = (await Promise.all(cluster.http.map(ask))).flat();
    const found = members.find(({ state }) => state === 'leader.serving');
    if (found === undefined || members.length !== running) return false;
    leader = { ...found, broker: found.id.split('/')[0] ?? '', term: found.term ?? 0 };
    const { lanes } = (await cluster.json('/api/v1/lanes')) as Json<'LaneList'>;
    return (
      lanes.some(({ last }) => last.id === found.id && last.since === found.since) &&
      (await laneOf(page, leader.broker)).some(({ since }) => since === found.since) &&
      (await votesFor(page, leader)?.count()) !== 0 &&
      (await page.locator('.leadership').innerText()) === `Now: term ${leader.term}, ${leader.broker} leads.`
    );
  }
  await until('the page shows the real leader', isShown, TIMEOUT);
  return leader;
}

const laneOf = (page: Page, broker: string) =>
  page.locator('.lanes .piece', { hasText: `${broker}/raft/control` }).evaluateAll((pieces) =>
    pieces.map((piece) => ({
      state: /: (.*) for /.exec(piece.textContent ?? '')?.[1],
      since: Number(piece.dataset['since'] ?? 0),
    })),
  );

test.before(async (context) => {
  [context.cluster, context.browser] = await Promise.all([startCluster(['--shards', '1']), launchBrowser()]);
  context.page = await context.browser.newPage({ viewport: { width: 1360, height: 850 } });
  context.page.setDefaultTimeout(TIMEOUT);
  context.problems = watchProblems(context.page);
});

test.after(async ({ browser, cluster }) => {
  await browser.close();
  await cluster.stop();
});

test('the tree has the machines of every process', async ({ page, cluster }) => {
  await page.goto(`${cluster.url}/inspector`);
  const processes = page.locator('.process b');
  const wanted = ['broker-1', 'broker-2', 'broker-3', 'agent', 'up'];
  await until(
    'all processes are there',
    async () => {
      const shown = await processes.allInnerTexts();
      return wanted.every((name) => shown.includes(name));
    },
    TIMEOUT,
  );
});

test('after the leader crashes, the chart of a follower goes through preCandidate and candidate to leader', async ({
  page,
  browser,
  cluster,
  problems,
}) => {
  interface Machines {
    readonly machines: readonly { readonly id: string; readonly state: string }[];
  }
  const control = async () => ((await cluster.json('/api/v1/machines?kind=raft&q=control')) as Machines).machines;
  const leads = ({ state }: { readonly state: string }) => state.startsWith('leader');
  // On a busy machine the leader may change while the pages load, so each broker gets one.
  const pages = [page, await browser.newPage(), await browser.newPage()];
  const otherProblems = pages.slice(1).map(watchProblems);
  const watchers = await Promise.all(
    pages.map(async (one, at) => {
      const broker = `broker-${at + 1}`;
      await one.goto(`${cluster.url}/inspector?machine=${encodeURIComponent(`${broker}/raft/control`)}`);
      await one.locator('[data-state][data-active]').first().waitFor({ timeout: TIMEOUT });
      // The page plays only those transitions that arrive after it has loaded the earlier ones.
      await one.locator('.recent li button').first().waitFor({ timeout: TIMEOUT });
      // No named functions here: tsx wraps them in a helper that the page does not have.
      await one.evaluate(() => {
        const states: string[] = [];
        Object.assign(globalThis, { states });
        new MutationObserver(() => {
          const state = document.querySelector<SVGElement>('[data-active]')?.dataset['state'] ?? '';
          if (states.at(-1) !== state) states.push(state);
        }).observe(document.body, { subtree: true, attributes: true, attributeFilter: ['data-active'] });
      });
      const states = () => one.evaluate(() => (globalThis as unknown as { states: string[] }).states.join(' '));
      return { broker, page: one, states };
    }),
  );
  let leader = '';
  await until(
    'exactly one broker leads',
    async () => {
      const leaders = (await control()).filter(leads);
      leader = leaders[0]?.id.split('/')[0] ?? '';
      return leaders.length === 1;
    },
    TIMEOUT,
  );
  await watchers.find(({ broker }) => broker === leader)?.page.close();
  const followers = watchers.filter(({ broker }) => broker !== leader);
  assert.is(followers.length, 2);
  await inject(cluster, leader, 'crash');
  const elected = /preCandidate.* candidate.* leader\.settling.* leader\.serving/;
  const shown = () => Promise.all(followers.map(({ states }) => states()));
  await until(
    'a chart went from follower to leader',
    async () => (await shown()).some((one) => elected.test(one)),
    TIMEOUT,
  );
  for (const follower of followers)
    await follower.page
      .locator('.lanes .message[data-tone="vote"]')
      .first()
      .waitFor({ state: 'attached', timeout: TIMEOUT });
  assert.equal([problems, ...otherProblems].flat(), []);
  await Promise.all(pages.map((one) => one.close()));
  await inject(cluster, leader, 'heal');
});

test('ten leaders are killed, and an open page and a later one both draw what happened', async ({
  browser,
  cluster,
}) => {
  const page = await openInspector(browser, cluster);
  const problems = watchProblems(page);
  const kills: { leader: Leader; before: number; after: number }[] = [];
  while (kills.length < 10) {
    const leader = await shownLeader(page, cluster, 3);
    const pid = await cluster.pid(leader.broker);
    const before = Date.now();
    // `vedette up` restarts the first by itself. The last stays dead.
    if (kills.length === 0) process.kill(pid, 'SIGKILL');
    else await inject(cluster, leader.broker, 'crash');
    kills.push({ leader, before, after: Date.now() });
    if (kills.length > 1 && kills.length < 10) await inject(cluster, leader.broker, 'heal');
  }
  for (const one of [page, await openInspector(browser, cluster)]) {
    const successor = await shownLeader(one, cluster, 2);
    const dead = kills.at(-1)?.leader.broker ?? '';
    await one.getByTitle(`${dead}/raft/control: unknown`).waitFor();
    await one.getByText(`${dead} does not answer`).waitFor();
    for (const { leader, before, after } of kills) {
      const lane = await laneOf(one, leader.broker);
      const story = JSON.stringify({ leader, before, after, lane });
      assert.ok(
        lane.some(({ state, since }) => state === 'leader.serving' && since === leader.since),
        story,
      );
      const gap = lane.findLastIndex(({ since }) => since <= after);
      assert.is(lane[gap]?.state, 'unknown', story);
      assert.is(gap === lane.length - 1, leader === kills.at(-1)?.leader, story);
      await votesFor(one, leader)?.first().waitFor({ state: 'attached' });
    }
    await one.getByTitle(`Show ${dead}/raft/control`).click();
    await one.getByRole('button', { name: 'Previous leader' }).click();
    const [, term] = /^At .*: term (\d+), broker-\d leads/.exec(await one.locator('.leadership').innerText()) ?? [];
    assert.ok(Number(term) >= successor.term);
    assert.match(await one.locator('.machine-card header').innerText(), /unknown\s+since \d\d:/);
    assert.is(await one.locator('[data-active]').count(), 0);
    assert.is(await one.locator(`.machine[title^="${dead}/"] .pill:not([data-tone="unknown"])`).count(), 0);
    await one.close();
  }
  assert.equal(problems, []);
});

test('a phone shows the active state, and no state once the dashboard is gone', async ({ browser, cluster }) => {
  const page = await openInspector(browser, cluster, 390);
  await page.waitForFunction(() => {
    const box = document.querySelector('[data-active]')?.getBoundingClientRect();
    return box !== undefined && box.left >= 0 && box.right <= 390 && document.documentElement.scrollWidth <= 390;
  });
  await cluster.stop();
  await page.getByText('All states are unknown').waitFor();
  assert.is(await page.locator('.inspector .pill:is([data-tone="ok"], [data-tone="lead"]), [data-active]').count(), 0);
  assert.match(await page.locator('.leadership').innerText(), 'no known leader');
  await page.close();
});

test('a recording opens at its failure, and steps forwards and backwards', async ({ browser }) => {
  const recorder = createRecorder();
  replay(parseScenario(SCENARIO, 'run.yaml'), null, recorder);
  const recording = join(tempDirectory('recording'), 'run.vrec');
  const run = recorder.recording('a leader dies');
  const failures = [{ expectation: 'told: ops', evidence: 'ops never got <b>', at: run.from + 900 }];
  const noMajority = [{ from: run.from + 800, to: run.from + 950 }];
  writeFileSync(recording, encodeRecording({ ...run, failures, noMajority }));
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const inspect = startVedette('inspect', recording, '--listen', address);
  await until('the recording is served', () => inspect.output().includes('http'), TIMEOUT);
  const page = await browser.newPage({ viewport: { width: 1360, height: 1000 } });
  page.setDefaultTimeout(TIMEOUT);
  const problems = watchProblems(page);
  await page.goto(`http://${address}/`);
  const active = page.locator('.statechart [data-active]').first();
  await page.getByRole('button', { name: 'told: ops failed at 0.900 s ops never got <b>' }).waitFor();
  await page.locator('.lanes').getByTitle('told: ops').waitFor();
  assert.match(
    await page.locator('.leadership').innerText(),
    /^At 0\.900 s: term \d+, broker-\d leads\. The majority was gone from 0\.800 s to 0\.950 s/,
  );
  await page.getByRole('button', { name: 'Next fault' }).click();
  await page.getByRole('button', { name: 'Next leader' }).click();
  await page.locator('.machine', { hasText: 'leader' }).click();
  // The address has the machine and the instant, and the instant of an election brings its zoom.
  await page.waitForURL(({ searchParams }) => Number(searchParams.get('at')) > run.from + 1_000);
  const instant = await page.locator('.leadership').innerText();
  await page.reload();
  assert.is(await page.locator('.leadership').innerText(), instant);
  assert.match(
    await page.locator('.election').innerText(),
    /asked for votes in term \d+: broker-\d voted for it.*won term/s,
  );
  await page.getByText(/^[\d.]+ ms in view$/).waitFor();
  const state = () => active.getAttribute('data-state');
  await until('it is the leader', async () => (await state()) === 'leader.settling', TIMEOUT);
  const before = page.getByRole('button', { name: '◂ Step' });
  await before.click();
  await until('it is a candidate', async () => (await state()) === 'candidate', TIMEOUT);
  // The steps go through all lanes, so the first one has led to the vote of the other follower.
  await before.click({ clickCount: 2 });
  await until('it is a pre-candidate', async () => (await state()) === 'preCandidate', TIMEOUT);
  await page.getByRole('button', { name: 'Step ▸' }).click();
  await until('it is a candidate again', async () => (await state()) === 'candidate', TIMEOUT);
  assert.equal(problems, []);
  await page.close();
  inspect.child.kill('SIGTERM');
});

test.run();
