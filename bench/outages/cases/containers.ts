// Containers of a real Docker engine. Each serves a page on a published port.
import { quoted } from '../../machines/commands.ts';
import { IMAGE } from '../../machines/docker.ts';
import { type Case, type Host, type Thing, withCheck } from '../case.ts';
import { get } from '../scripts.ts';

const HEALTH = `--health-cmd 'wget -q -O /dev/null 127.0.0.1' --health-timeout 4s --health-interval 5s --health-retries 3`;
const MANY_RESTARTS = /restarts=(?:[3-9]|\d\d)/;
/** Under load, Docker may never answer. */
const inspect = (name: string, format: string) => `timeout 20 docker inspect --format ${quoted(format)} ${name}`;
const STATE =
  '{{.State.Status}} code={{.State.ExitCode}} restarts={{.RestartCount}} {{with .State.Health}}{{.Status}}{{end}}';

/** Like many programs, it ignores SIGTERM as process 1. @param fault runs once the container is broken, also after a restart. */
const run = (name: string, port: number, fault: string, flags = '', before = '') => {
  const script = `${before}echo Basket >/tmp/index.html; [ -e /fault ] || httpd -h /tmp; until [ -e /fault ]; do sleep 2; done; ${fault}`;
  return `docker run --detach --name ${name} --publish ${port}:80 ${flags} ${IMAGE} sh -c ${quoted(script)}`;
};

function container(name: string, port: number, fault = '', flags = ''): Thing & { readonly cause: string } {
  const isHealthy = flags.includes(HEALTH) ? `${inspect(name, '{{.State.Health.Status}}')} | grep -qx healthy` : ':';
  return {
    names: { container: [name], port: [`${port}`] },
    setUp: run(name, port, fault, flags),
    works: `(${get(`http://127.0.0.1:${port}/`)}) && ${isHealthy} || { ${inspect(name, STATE)}; exit 1; }`,
    cause: `docker exec ${name} touch /fault`,
  };
}

const CRASH = 'echo "panic: no such column"; exit 3';

const OUTAGES: readonly Case[] = [
  { name: 'container-crashes', kind: 'dead', ...container('cart', 8401, CRASH), symptom: /exited code=3/ },
  {
    // The engine has not sent the signal, as when the kernel lacks memory.
    name: 'container-killed',
    kind: 'dead',
    ...withCheck(container('gallery', 8402), 'pictures', { url: 'http://containers:8402/' }),
    cause: `kill -KILL $(${inspect('gallery', '{{.State.Pid}}')})`,
    symptom: /exited code=137/,
  },
  {
    name: 'container-gives-up',
    kind: 'dead',
    ...container('reviews', 8403, CRASH, '--restart on-failure:3'),
    symptom: /exited code=3 restarts=3/,
  },
  {
    name: 'container-deploy-cannot-start',
    kind: 'dead',
    ...container('coupons', 8404),
    cause: `docker rm --force coupons
docker run --detach --name coupons --restart unless-stopped --publish 8404:80 ${IMAGE} /app/server || :`,
    symptom: /created code=127/,
  },
  {
    name: 'container-crash-loop',
    kind: 'restarts',
    ...container('queue', 8405, CRASH, '--restart always'),
    symptom: MANY_RESTARTS,
  },
  {
    // The engine forgets its backoff after ten seconds, so this one is nearly always "running".
    name: 'container-slow-crash-loop',
    kind: 'restarts',
    ...container('reports', 8406, `killall httpd; sleep 20; ${CRASH}`, '--restart unless-stopped'),
    symptom: MANY_RESTARTS,
  },
  {
    name: 'container-unhealthy',
    kind: 'stuck',
    ...container('login', 8407, 'killall -STOP httpd; sleep 1d', HEALTH),
    symptom: /unhealthy/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'container-stopped-on-purpose',
    kind: 'harmless',
    ...container('old-shop', 8420, '', '--restart unless-stopped'),
    works: inspect('old-shop', STATE),
    cause: `docker stop old-shop; ${inspect('old-shop', STATE)} | grep 'exited code=137'`,
  },
  {
    name: 'container-restarted-by-hand',
    kind: 'harmless',
    ...container('proxy', 8421, '', '--restart always'),
    cause: `for _ in 1 2 3; do
  before=$(${inspect('proxy', '{{.State.Pid}}')}); docker restart --time 2 proxy
  [ $(${inspect('proxy', '{{.State.Pid}}')}) != $before ]; sleep 15
done`,
  },
  {
    // Each new version needs 20 seconds before it answers.
    name: 'container-three-deploys',
    kind: 'harmless',
    ...container('frontend', 8422, '', `--restart always ${HEALTH}`),
    cause: `for _ in 1 2 3; do
  docker stop --time 2 frontend; docker rm frontend
  ${run('frontend', 8422, '', `--restart always ${HEALTH} --health-start-period 60s`, 'sleep 20; ')}
  sleep $((LASTS / 5))
done`,
  },
  {
    name: 'container-one-shot-jobs',
    kind: 'harmless',
    names: { container: ['migrate', 'cron-job'] },
    setUp: ':',
    works: 'docker version',
    cause: `docker run --name migrate ${IMAGE} sh -c 'sleep 20; echo done' | grep done
for _ in 1 2 3 4 5; do docker run --rm --name cron-job ${IMAGE} echo done | grep done; sleep 10; done`,
  },
];

export const containers: Host = { name: 'containers', hasDocker: true, cases: [...OUTAGES, ...HARMLESS] };
