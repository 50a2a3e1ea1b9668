// Units of systemd that have no check, so only the agent can see their trouble.
import type { Case, Host, Thing } from '../case.ts';
import { breakProgram, faultFile, file, unitFile, worker } from '../scripts.ts';

const MANY_RESTARTS = /NRestarts=(?:[3-9]|\d\d)/;
const property = (unit: string, name: string) => `$(systemctl show --value -p ${name} ${unit})`;
const broken = (name: string, fault: string, settings: readonly string[] = []) => ({
  ...worker(name, fault, settings),
  cause: breakProgram(name),
});
/** The job fails, and is tried again ten times a second. */
const retrying = (line: string) => `while (1) { print STDERR "${line}\\n"; select undef, undef, undef, 0.1 }`;

/** A job that a timer starts every 20 seconds. It works if its last run has succeeded. */
function timed(name: string): Thing {
  const script = `test ! -e ${faultFile(name)} || { echo 'the bucket does not exist' >&2; exit 1; }; echo >>/srv/${name}/runs`;
  return {
    names: { unit: [`${name}.service`, `${name}.timer`] },
    setUp: `mkdir /srv/${name}
${file(`/srv/${name}/job`, script)}
${unitFile(name, ['Type=oneshot', `ExecStart=/bin/sh /srv/${name}/job`])}
${file(`/etc/systemd/system/${name}.timer`, '[Timer]\nOnActiveSec=1\nOnUnitActiveSec=20\nAccuracySec=1')}
systemctl start ${name}.timer`,
    works: `systemctl show -p Result ${name}; [ -s /srv/${name}/runs ]; [ ${property(name, 'Result')} = success ]`,
  };
}

const OUTAGES: readonly Case[] = [
  { name: 'unit-crashes', kind: 'dead', ...broken('mailer', 'die "no such table\\n"'), symptom: /ActiveState=failed/ },
  {
    name: 'unit-hits-start-limit',
    kind: 'dead',
    ...broken('invoicer', 'die "the licence has expired\\n"', ['Restart=on-failure']),
    symptom: /ActiveState=failed/,
  },
  {
    name: 'unit-crash-loop',
    kind: 'restarts',
    ...broken('importer', 'die "cannot parse the job\\n"', ['Restart=on-failure', 'RestartSec=5']),
    symptom: MANY_RESTARTS,
  },
  {
    name: 'unit-slow-crash-loop',
    kind: 'restarts',
    ...broken('indexer', 'sleep 20; kill "KILL", $$', ['Restart=always', 'RestartSec=5']),
    symptom: MANY_RESTARTS,
  },
  {
    // A wrapper swallows the error, so each run ends with 0.
    name: 'unit-exits-with-0-in-a-loop',
    kind: 'restarts',
    ...broken('notifier', 'print "no configuration\\n"; exit 0', ['Restart=always', 'RestartSec=3']),
    symptom: MANY_RESTARTS,
  },
  {
    name: 'unit-exits-with-0',
    kind: 'dead',
    ...worker('consumer', 'print "the queue has closed\\n"; exit 0', ['Restart=on-failure']),
    // A shorter run could be that of a job.
    cause: `until [ $(ps -o etimes= -p ${property('consumer', 'MainPID')}) -gt 60 ]; do sleep 1; done
${breakProgram('consumer')}`,
    symptom: /ActiveState=inactive/,
  },
  {
    name: 'unit-gets-a-stray-signal',
    kind: 'dead',
    ...worker('dispatcher', ''),
    cause: `kill -HUP ${property('dispatcher', 'MainPID')}`,
    symptom: /ActiveState=inactive/,
  },
  {
    name: 'unit-never-finishes-starting',
    kind: 'stuck',
    ...worker('billing', '', [
      `ExecStartPre=/bin/sh -c 'while [ -e ${faultFile('billing')} ]; do sleep 5; done'`,
      'TimeoutStartSec=infinity',
    ]),
    cause: `${breakProgram('billing')}; systemctl restart --no-block billing`,
    symptom: /SubState=start-pre/,
  },
  {
    name: 'unit-logs-errors-by-priority',
    kind: 'refuses',
    ...broken('payments', retrying('<3>the gateway rejects our key')),
    symptom: /rejects our key/,
  },
  {
    // The journal gives the priority "info" to what a program prints.
    name: 'unit-prints-errors',
    kind: 'refuses',
    ...broken('shipping', retrying('ERROR cannot print the label: permission denied')),
    symptom: /cannot print the label/,
  },
  {
    name: 'unit-timer-job-fails',
    kind: 'dead',
    ...timed('offsite-copy'),
    cause: `${breakProgram('offsite-copy')}; systemctl start offsite-copy || :`,
    symptom: /Result=exit-code/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'unit-four-deploys',
    kind: 'harmless',
    ...worker('api', '', ['Restart=always']),
    cause: `for _ in 1 2 3 4; do
  before=${property('api', 'MainPID')}; systemctl restart api; [ ${property('api', 'MainPID')} != $before ]
  sleep $((LASTS / 8))
done`,
  },
  {
    name: 'unit-stopped-on-purpose',
    kind: 'harmless',
    ...worker('legacy', '', ['Restart=on-failure']),
    works: `[ ${property('legacy', 'Result')} = success ]`,
    cause: `systemctl is-active legacy; systemctl stop legacy; [ ${property('legacy', 'ActiveState')} = inactive ]`,
  },
  {
    name: 'unit-of-the-boot-finishes',
    kind: 'harmless',
    ...worker('warm-cache', 'exit 0'),
    works: `[ ${property('warm-cache', 'Result')} = success ]`,
    cause: `${breakProgram('warm-cache')}; sleep 5; [ ${property('warm-cache', 'ActiveState')} = inactive ]`,
  },
  {
    name: 'unit-timer-runs',
    kind: 'harmless',
    ...timed('cleanup'),
    cause: ': >/srv/cleanup/runs; sleep 50; [ $(wc -l </srv/cleanup/runs) -ge 2 ]',
  },
  {
    name: 'unit-logs-much',
    kind: 'harmless',
    ...worker('crawler', 'print "fetched /docs/errors/$_ status=200 errors=0\\n" for 1 .. 10'),
    cause: `${breakProgram('crawler')}; sleep 20; [ $(journalctl -q -u crawler | wc -l) -gt 50 ]`,
  },
  {
    name: 'unit-logs-a-few-errors',
    kind: 'harmless',
    ...worker('webhooks', 'print STDERR "<3>ERROR a customer does not answer\\n" unless $jobs++ % 30'),
    cause: `${breakProgram('webhooks')}; sleep 45; [ $(journalctl -q -p err -u webhooks | wc -l) -ge 2 ]`,
  },
];

export const units: Host = { name: 'units', cases: [...OUTAGES, ...HARMLESS] };
