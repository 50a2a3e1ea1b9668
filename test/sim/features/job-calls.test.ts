// level: slow
// What the calls of a job report, at a broker and through a dashboard, and which start each call counts for.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('the calls of jobs');
const NOON = Date.UTC(2026, 0, 1, 12);
const CHECK = '/api/v1/checks/backup';

async function started(job: object) {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, heartbeatMs: 200, startMs: NOON });
  const id = cluster.ids[0] as BrokerId;
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  async function call<Answer = Json<'Check'>>(path: string, method?: 'PUT' | 'POST', body?: unknown): Promise<Answer> {
    const answer = await answerOf(cluster, path, cluster.fetchJson(`http-${id}:1`, path, method && { method, body }));
    if (answer.status === 200) return answer.body as Answer;
    throw new Error((answer.body as Json<'Failure'> | null)?.error.message ?? `HTTP ${answer.status}`);
  }
  const { pingUrl = '' } = await call(CHECK, 'PUT', job);
  /** Calls at this second after noon. Returns the minute of the start that the job owes next. */
  async function owedAfterCallAt(second: number): Promise<number> {
    await cluster.advance(NOON + second * 1_000 - cluster.clock.now());
    await call(pingUrl);
    return Math.floor((((await call(CHECK)).dueMs ?? 0) - NOON) / MINUTE_MS);
  }
  return { call, pingUrl, owedAfterCallAt };
}

/** The end of the URL, and perhaps a body. */
type Call = readonly [end: string, body?: string];

test('a failure is down with its reason, in the words of other services, too', async () => {
  const { call, pingUrl } = await started({ heartbeat: '1h' });
  const failures: readonly [Call, RegExp][] = [
    [['?status=down&msg=disk+full&ping='], /reported a failure: disk full at/],
    [['/TERM'], /ended by the signal TERM/],
    [['/KILL'], /ended by the signal KILL/],
    [['/SIGRTMIN+3'], /ended by the signal RTMIN\+3/],
    [['/fail/'], /reported a failure/],
    [['/exited/3'], /exit code 3/],
    [['/killed/SEGV'], /signal SEGV/],
    [['/oom-kill'], /reported a failure \(oom-kill\)/],
    [['/False'], /reported a failure/],
    [['?state=fail&status_code=2&message=no%0Aspace'], /exit code 2: no space/],
    [['?state=complete&status_code=1'], /exit code 1/],
    [['/0?Status=DOWN'], /reported a failure/],
    [['?status=up&status=down'], /reported a failure/],
    [['?s=4'], /exit code 4/],
    [['/fail?unknown=1'], /reported a failure/],
    [['', 'status=down&msg=disk+full'], /reported a failure: disk full/],
    [['', '\uFEFF{"state": "fail", "message": "disk full"}'], /reported a failure: disk full/],
    [['', '{"exitCode": 5}'], /exit code 5/],
    [['', '{"success": false}'], /reported a failure/],
    [['', '{"msg": "cannot open "db"\nat all", "status": "down"}'], /reported a failure/],
    [['', '--b\r\nContent-Disposition: form-data; name="status"\r\n\r\ndown\r\n--b--\r\n'], /reported a failure/],
    [['', 'FAILED\n'], /reported a failure/],
    [['?success=0'], /reported a failure/],
    [['?ok=0'], /reported a failure/],
    [['?error=1'], /reported a failure/],
    [['?backup=failed'], /reported a failure/],
    [['', '{"success": 0}'], /reported a failure/],
    [['', '{"error": true}'], /reported a failure/],
    [['?job=nightly', '{"status": "error", "result": 42}'], /reported a failure/],
  ];
  for (const url of [pingUrl, `${CHECK}/ping`])
    for (const [[end, body], reason] of failures) {
      await call(url);
      await call(url + end, 'POST', body);
      assert.match((await call(CHECK)).reason, reason, `${end} ${body}`);
    }
});

test('a success is up, whatever output the job sends with it', async () => {
  const { call, pingUrl } = await started({ heartbeat: '1h' });
  const successes: readonly Call[] = [
    ['/0/'],
    ['/success'],
    ['/exited/0'],
    ['?status=up&msg=OK&ping='],
    ['?state=complete&env=production&host=db&series=7&metric=count:3'],
    ['?rid=0e9c&create=1'],
    ['', 'Copied 3 files\nstatus=failed is the name of one'],
    ['', '1423'],
    ['', '{"files": [{"status": "failed"}], "status": "ok", "error": null}'],
    ['', '{"code": "ENOENT", "status": 404}\n{"msg": "done"}\n'],
    ['/0', '{"status": "down"}'],
    ['?success=1'],
    ['?ok=yes&error=&failed=0'],
    ['?job=nightly'],
    ['?1767268800&cb=7&dry_run=false&step=dumped'],
    ['', '{"ok": 1}'],
    ['', '{"status": 200, "status_code": 201}'],
    ['', '{"result": 42}'],
    ['', '{"error": "none"}'],
    ['', '{"status": "created"}'],
    ['', '{"status": "dumped", "result": false, "success": 12, "exit_code": ""}'],
    ['', '{"result": "failed: 0, passed: 12"}'],
    ['', '{"copied": 3, "files": [{"status": "failed"}, {"sta'],
    ['', 'state=run'],
  ];
  for (const [end, body] of successes) {
    await call(`${pingUrl}/fail`);
    await call(pingUrl + end, 'POST', body);
    assert.equal((await call(CHECK)).state, 'up', `${end} ${body}`);
  }
});

test('a call that is not understood is refused with its cause, and is not recorded', async () => {
  const { call, pingUrl } = await started({ heartbeat: '1h' });
  const refusals: readonly [Call, RegExp][] = [
    [['/'], /the exit code is empty/],
    [['//'], /the exit code is empty/],
    [['/exited/'], /the exit code is empty/],
    [['?status='], /status is empty/],
    [['/start'], /only the end of a scheduled job/],
    [['/log', 'half done'], /only the end of a scheduled job/],
    [['?state=run'], /only the end of a scheduled job/],
    [['/exited'], /\$EXIT_STATUS/],
    [['/$EXIT_STATUS'], /has not been replaced/],
    [['/0/maybe'], /"maybe"; it must be fail, or an exit code/],
    [['?status=pending'], /status is "pending"/],
    [['?success=2'], /success is "2"; it must be true or false/],
    [['?error=maybe'], /error is "maybe"; it must be true or false/],
  ];
  for (const url of [pingUrl, `${CHECK}/ping`])
    for (const [[end, body], message] of refusals) await assert.rejects(call(url + end, 'POST', body), message, end);
  assert.equal((await call(CHECK)).lastPingMs, null);
});

const EVERY_TWO_MINUTES = { cron: '*/2 * * * *', grace: '10s' };

test('the calls of a host whose clock is ahead count for their starts, also after a missed run', async () => {
  const { owedAfterCallAt } = await started(EVERY_TWO_MINUTES);
  assert.equal(await owedAfterCallAt(100), 4);
  assert.equal(await owedAfterCallAt(105), 4);
  assert.equal(await owedAfterCallAt(220), 6);
  assert.equal(await owedAfterCallAt(460), 10);
});

test('a late call counts only for the start that lacks one, and a call long before a start does not count for it', async () => {
  const { owedAfterCallAt } = await started(EVERY_TWO_MINUTES);
  assert.equal(await owedAfterCallAt(30), 2);
  assert.equal(await owedAfterCallAt(220), 4);
});

test.run();
