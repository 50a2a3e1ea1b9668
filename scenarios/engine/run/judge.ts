// Checks the expectations of a scenario against what happened in its run.
import { describeError } from '../../../src/core/base/errors.ts';
import { available } from '../availability/judge-available.ts';
import { type Expectation, stepNameOf } from '../format/expectations.ts';
import { alertsTold } from '../model/told-or-named.ts';
import { beginOf, endOf, type Facts, type Finding, type Mark, missed } from './facts.ts';
import { alertOnce, onlyAlerts, told } from './judge-alerts.ts';
import { clonesWarnedWithin, queryShare, viewersServedWithin } from './judge-clients.ts';
import { balancedWithin, memoryFreedWithin, replicasRestoredWithin, spreadWithin } from './judge-cluster.ts';
import { linearizable, matchesModel, noGap, nothingLost, redisComplete, topKExact } from './judge-data.ts';
import {
  hostOfflineAfter,
  isOrReaches,
  leaderWithin,
  never,
  oneLeaderPerTerm,
  recoveredWithin,
} from './judge-machines.ts';
import { scrapedWithin } from './judge-scrapes.ts';
import type { ExpectationReport } from './report.ts';

function find(facts: Facts, expectation: Expectation): Finding | Promise<Finding> {
  switch (expectation.expect) {
    case 'nothing-lost':
      return nothingLost(facts);
    case 'linearizable':
      return linearizable(facts);
    case 'one-leader-per-term':
      return oneLeaderPerTerm(facts);
    case 'no-gap':
      return noGap(facts);
    case 'topk-exact':
      return topKExact(facts);
    case 'matches-model':
      return matchesModel(facts);
    case 'alerts-match-model':
      return facts.problem?.finish() ?? missed('there was no problem');
    case 'names-match-model':
      return facts.namesakes?.finish() ?? missed('there were no machines');
    case 'alerts-told':
      return alertsTold(facts);
    case 'redis-complete':
      return redisComplete(facts);
    case 'scraped-within':
      return scrapedWithin(facts, expectation);
    case 'leader-within':
      return leaderWithin(facts, expectation);
    case 'recovered-within':
      return recoveredWithin(facts, expectation);
    case 'replicas-restored-within':
      return replicasRestoredWithin(facts, expectation);
    case 'agents-spread-within':
    case 'replicas-spread-within':
      return spreadWithin(facts, expectation);
    case 'memory-freed-within':
      return memoryFreedWithin(facts, expectation);
    case 'queries-answered':
    case 'queries-refused':
      return queryShare(facts, expectation);
    case 'viewers-served-within':
      return viewersServedWithin(facts, expectation);
    case 'clones-warned-within':
      return clonesWarnedWithin(facts, expectation);
    case 'balanced-within':
      return balancedWithin(facts, expectation);
    case 'available':
      return available(facts, expectation);
    case 'host-offline-after':
      return hostOfflineAfter(facts, expectation);
    case 'alert-once':
      return alertOnce(facts, expectation);
    case 'only-alerts':
      return onlyAlerts(facts, expectation);
    case 'told':
      return told(facts, expectation);
    case 'is-or-reaches':
      return isOrReaches(facts, expectation);
    case 'never':
      return never(facts, expectation);
  }
}

/** The faults after which an expectation is checked if it names no step. With none, it counts from the start of the run. */
function impliedSteps({ disruptions }: Facts, { expect }: Expectation): readonly Mark[] {
  switch (expect) {
    case 'leader-within':
    case 'replicas-restored-within':
      return disruptions;
    case 'recovered-within':
      // The cluster cannot recover while another fault lasts.
      return disruptions.filter(({ to }) => !disruptions.some((other) => other.from <= to && to < other.to));
    case 'agents-spread-within':
    case 'replicas-spread-within':
    case 'viewers-served-within':
      return disruptions.toSorted((one, other) => one.to - other.to).slice(-1);
    case 'host-offline-after':
      return disruptions.filter(({ victims }) => victims.some((victim) => victim.startsWith('agent:'))).slice(0, 1);
    default:
      return [];
  }
}

/** An expectation with a time limit fails when that time is up. */
async function findInTime(facts: Facts, expectation: Expectation): Promise<Finding> {
  const finding = await find(facts, expectation);
  if (!('withinMs' in expectation && 'after' in expectation) || expectation.withinMs === null) return finding;
  const startOf = /^recovered|spread|served/.test(expectation.expect) ? endOf : beginOf;
  return { ...finding, at: finding.at ?? startOf(facts, expectation.after) + expectation.withinMs };
}

async function findAfterEach(facts: Facts, expectation: Expectation, steps: readonly Mark[]): Promise<Finding> {
  const findings: Finding[] = [];
  // '' is the name in an expectation without `after`.
  for (const mark of steps) findings.push(await findInTime({ ...facts, marks: new Map([['', mark]]) }, expectation));
  const lines = findings.map(({ evidence }, at) => `after \`${steps[at]?.step.text}\`: ${evidence}`);
  const isMet = findings.every((finding) => finding.isMet);
  const evidence = lines.filter((_, at) => findings[at]?.isMet === isMet).join('\n');
  return { isMet, evidence, at: findings.find((finding) => !finding.isMet)?.at };
}

/** The result of an expectation, with its evidence. Without a better moment, it fails at the end of the run. */
export async function judge(facts: Facts, expectation: Expectation): Promise<ExpectationReport> {
  const { at = facts.to, ...finding } = await findOrMiss(facts, expectation);
  const atMs = Math.min(at, facts.stage.clock.monotonic()) - facts.from;
  return { expectation: expectation.text, ...finding, ...(!finding.isMet && { atMs }) };
}

async function findOrMiss(facts: Facts, expectation: Expectation): Promise<Finding> {
  const named = stepNameOf(expectation);
  if (named !== '' && !facts.marks.has(named)) return missed(`the step ${named} never began`);
  try {
    const steps = named === '' ? impliedSteps(facts, expectation) : [];
    return await (steps.length === 0 ? findInTime(facts, expectation) : findAfterEach(facts, expectation, steps));
  } catch (error) {
    return missed(`this could not be checked: ${describeError(error)}`);
  }
}
