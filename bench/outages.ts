// Whether vedette tells of outages on real servers with no rule from its user, and stays quiet about harmless events. All cases run at the
// same time, in namespaces. outages/cases has them. With --cases=chain: whether its messages name the right cause.
//
// The cases begin after two calm minutes, or 45 s if no site has visitors. Each outage has its own receiver, so it waits for no other.
//
//   proof         A client succeeds before the cause, and fails in the expected way after it and at the end. After a harmless event,
//                 it succeeds. A case without a proof fails the run.
//   told          The labels of an alert in a message name the port, unit, container, program, mount point or check, or a host that
//                 the case has to itself. An alert that another case's alert holds back does not count.
//   messages      Those with a new alert about the outage, or an update of one.
//   wrong cause   The `cause` of such an alert names an alert, unit, container, program, package or address outside the case, or none.
//   false alarm   Any other alert, except for those that outages/shared-machine.ts finds true.
//
// Docker runs beside its host's machine, so the agent sees the output of containers, but not their processes or connections.
//
// Run one group at a time: `servers` alone fills two cores. The first run downloads Debian's packages. --json has every message in
// `transcript`. --prove runs without vedette, so leave out the cases `gets-connected` and `host-agent-restart-and-reboot`, which use it.
//
//   sudo vedette bench outages [--group=NAME] [--cases=PATTERN] [--prove] [--priority] [--seconds=300] [--json]
import { benchFlags } from './flags.ts';
import { checkNeeds } from './machines/needs.ts';
import type { Host } from './outages/case.ts';
import { GROUPS, HOSTS } from './outages/cases/all.ts';
import { chains } from './outages/cases/chains.ts';
import { runOutages, WATCHED_SECONDS } from './outages/run.ts';
import { proofsOf, tableOf } from './outages/table.ts';
import { createReport } from './support/figures.ts';

const FOR_DOCKER = { dockerd: 'docker.io', busybox: 'busybox-static', curl: 'curl' };
/** The slowest proofs need three restarts of 25 seconds each. */
const SECONDS_MIN = 100;

function chooseHosts(group: string, pattern: string): Host[] {
  if (group !== '' && !Object.hasOwn(GROUPS, group))
    throw new Error(`--group must be one of ${Object.keys(GROUPS).join(', ')}, not ${group}`);
  const wanted = new RegExp(pattern);
  // The chains run only when they are asked for. Twenty more databases would delay the other cases.
  const all = GROUPS[group] ?? (pattern === '' ? HOSTS : [...HOSTS, chains]);
  const hosts = all.map((host) => ({ ...host, cases: host.cases.filter(({ name }) => wanted.test(name)) }));
  const chosen = hosts.filter(({ cases }) => cases.length > 0);
  if (chosen.length > 0) return chosen.flatMap((host) => [host, ...(host.others ?? [])]);
  const names = all.flatMap(({ cases }) => cases.map(({ name }) => name));
  throw new Error(`--cases ${pattern} fits no case; there are ${names.join(', ')}`);
}

try {
  const flags = benchFlags('outages', {
    seconds: WATCHED_SECONDS,
    cases: '',
    group: '',
    prove: false,
    priority: false,
  });
  if (flags.seconds < SECONDS_MIN && !flags.prove)
    throw new Error(`--seconds must be at least ${SECONDS_MIN}, not ${flags.seconds}`);
  const hosts = chooseHosts(flags.group, flags.cases);
  checkNeeds(hosts.some(({ hasDocker }) => hasDocker) ? FOR_DOCKER : {});
  const report = createReport('outages', flags);
  const progress = (text: string) => process.stderr.write(`  ${process.uptime().toFixed(0).padStart(4)} s  ${text}\n`);
  const outcome = await runOutages(hosts, flags, progress);
  if (flags.json) for (const [name, value] of Object.entries(outcome)) report.row(name, '', value);
  else process.stdout.write(`\n${flags.prove ? proofsOf(outcome) : tableOf(outcome)}`);
  report.end();
  // The JSON is larger than a pipe takes at once.
  process.stdout.write('', () => process.exit(outcome.errors.length > 0 ? 1 : 0));
} catch (error) {
  process.stderr.write(`vedette bench outages: ${(error as Error).message}\n`);
  process.exit(1);
}
