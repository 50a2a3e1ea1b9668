// What the leader of the control group knows of the agents that run checks. It is only in memory: every call of an agent has all that a new
// leader needs.
//
//   calls of agents ─▶ runners ─▶ a team for each check ─┬▶ the answers to the agents
//                                                        └▶ verdicts (vote.ts)
//
//   since its last call:   0 ── has a vote ── quietMs ── is awaited ── silentMs ── is replaced ──▶
//
// Invariants
//   1. Only the last run in an agent's newest call is a vote, and only for the current version of the check. Samples never are.
//   2. Agents that lose the brokers together, or come back together, never leave one of them to decide alone. On the way out, all have lost
//      their votes before the first is replaced. On the way in, the first says how large its team was, and the others are awaited.
// Times are monotonic, except `now`.
import { cached } from '../../base/cached.ts';
import { VedetteError } from '../../base/errors.ts';
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { labelOf, matchStatedLabels, sameLabels } from '../../data/model/names.ts';
import { vedette } from '../../data/proto/proto.ts';
import { createSpareRoom, type TokenHosts, withSpare } from '../../data/cluster/spare-room.ts';
import { assignmentOf, type ServiceCheck } from './check.ts';
import { type Candidate, chooseAgents, zoneOf } from './choose.ts';
import { PHASES } from './probe.ts';
import type { StoredCheck } from './stored-check.ts';
import { countVotes, NO_FIGURES, undecided, type Verdict, type Vote, waitingFor } from './vote.ts';
import { cutText } from '../../base/text/cut-text.ts';

type Checks = ReadonlyMap<string, StoredCheck>;
type Teams = ReadonlyMap<string, Team>;
type Reports = ReadonlyMap<string, vedette.v1.ICheckReport>;

export interface Roster {
  /** @throws VedetteError RESOURCE_EXHAUSTED if there are too many agents. */
  hear(call: vedette.v1.SyncChecksRequest, checks: Checks, at: Millis): vedette.v1.ISyncChecksResponse;
  /** True if the agent is known, and has nothing to run or report. Its session then stands in for its calls. */
  hearIdle(hostId: string, agentId: string, checks: Checks, at: Millis): boolean;
  verdictOf(name: string, checks: Checks, at: Millis, now: Millis): Verdict;
}

interface Runner extends Candidate {
  readonly hostId: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The first call after a time without any, and the reports in it. They are forgotten after `silentMs`. */
  readonly joinedAt: Millis;
  claims: Reports | null;
  agentId: string;
  sequence: number;
  heardAt: Millis;
  reports: Reports;
  /** The names of its checks; null until the next plan. */
  assigned: string[] | null;
}

interface Team {
  readonly hostIds: readonly string[];
  /** Includes the agents that are awaited, but not known yet. */
  readonly size: number;
}

const { CHECK_WAITING, CHECK_UP, CHECK_DOWN } = vedette.v1.CheckOutcome;
const { agentsPerCheck, runnersMax, quietMs, silentMs, settleMs, reasonMax, definitionsLengthMax } = limits.checks;
/** A plan goes through all checks and agents, so changes are gathered for this time. */
const PLAN_EVERY_MS: Millis = 500;
const NO_TEAM: Team = { hostIds: [], size: 0 };

/** Returns a function that throws VedetteError RESOURCE_EXHAUSTED if there is no room for a host. */
function createRoomCheck(runners: ReadonlyMap<string, Runner>, tokens: TokenHosts): (host: string, at: Millis) => void {
  const hasSpare = createSpareRoom(tokens, () => Array.from(runners.keys(), (host) => [host, 1 / runnersMax]));
  return (host, at) => {
    if (runners.has(host) || runners.size < runnersMax) return;
    if (runners.size < withSpare(runnersMax) && hasSpare(host, at)) return;
    throw new VedetteError(
      'RESOURCE_EXHAUSTED',
      `${runnersMax} agents have --run-checks; a few in each zone are enough`,
    );
  };
}

function assignmentsOf(
  { assigned, labels, reports }: Runner,
  checks: Checks,
  teams: Teams,
): vedette.v1.IAssignedCheck[] {
  let room = definitionsLengthMax;
  return (assigned ?? []).flatMap((name) => {
    const { check, version } = checks.get(name) ?? {};
    if (check?.kind !== 'service' || check.paused || version === undefined) return [];
    const isKnown = reports.get(name)?.version === version;
    // The plan may be older than the check, and its secrets must reach only the agents that it names.
    if (!isKnown && !matchStatedLabels(check.from, labelOf)(labels)) return [];
    const assignment = isKnown || room <= 0 ? { definition: '' } : assignmentOf(check);
    room -= assignment.definition.length;
    return [{ name, version, agents: teams.get(name)?.size ?? 0, ...assignment }];
  });
}

export function createRoster(startedAt: Millis, tokens: TokenHosts): Roster {
  const runners = new Map<string, Runner>();
  const checkRoom = createRoomCheck(runners, tokens);
  let teams: Teams = new Map();
  let plannedFor: Checks | null = null;
  let plannedAt = Number.NEGATIVE_INFINITY;
  let hasChanged = false;
  let settledAt = startedAt + settleMs;

  function forgetSilent(at: Millis): void {
    for (const runner of runners.values()) {
      if (at - runner.heardAt >= silentMs) {
        runners.delete(runner.hostId);
        hasChanged = true;
      } else if (runner.claims !== null && at - runner.joinedAt >= silentMs) {
        runner.claims = null;
        hasChanged = true;
      }
    }
  }

  function teamOf(name: string, candidates: readonly Runner[], at: Millis): Team {
    const holders = candidates.filter(({ claims, reports }) => reports.has(name) || claims?.has(name) === true);
    const claimed = Math.max(0, ...holders.map(({ claims }) => claims?.get(name)?.agents ?? 0));
    const size = Math.min(agentsPerCheck, claimed);
    if (size > holders.length) return { hostIds: holders.map(({ hostId }) => hostId), size };
    if (holders.length === 0 && at < settledAt) return NO_TEAM;
    const hostIds = chooseAgents(name, candidates).map(({ hostId }) => hostId);
    return { hostIds, size: hostIds.length };
  }

  function plan(checks: Checks, at: Millis): void {
    if (at - plannedAt < PLAN_EVERY_MS) return;
    forgetSilent(at);
    const isDue = hasChanged || checks !== plannedFor || plannedAt < settledAt;
    [plannedFor, plannedAt, hasChanged] = [checks, at, false];
    if (!isDue) return;
    const all = [...runners.values()];
    const byLabels = new Map<string, readonly Runner[]>();
    const planned = new Map<string, Team>();
    for (const runner of all) runner.assigned = [];
    for (const [name, { check }] of checks) {
      if (check.kind !== 'service' || check.paused) continue;
      const candidates = cached(byLabels, JSON.stringify(check.from), () => {
        const matches = matchStatedLabels(check.from, labelOf);
        return all.filter(({ labels }) => matches(labels));
      });
      const team = teamOf(name, candidates, at);
      planned.set(name, team);
      for (const hostId of team.hostIds) runners.get(hostId)?.assigned?.push(name);
    }
    teams = planned;
  }

  function note({ hostId, agentId, sequence, labels, checks }: vedette.v1.SyncChecksRequest, at: Millis): Runner {
    const reports = new Map(checks.slice(0, limits.checks.max).map((report) => [report.name ?? '', report]));
    const heard = { agentId, sequence, reports, heardAt: at };
    const known = runners.get(hostId);
    if (known !== undefined && at - known.heardAt < quietMs && sameLabels(known.labels, labels))
      return Object.assign(known, heard);
    forgetSilent(at);
    checkRoom(hostId, at);
    if (runners.size === 0) settledAt = at + settleMs;
    const place = { hostId, labels, hash: hash32(hostId), zone: zoneOf(labels) };
    const runner: Runner = { ...place, ...heard, joinedAt: at, claims: reports, assigned: null };
    runners.set(hostId, runner);
    hasChanged = true;
    return runner;
  }

  function withoutAgents({ from }: ServiceCheck, at: Millis): Verdict {
    const matches = matchStatedLabels(from, labelOf);
    if (at < settledAt || [...runners.values()].some(({ labels }) => matches(labels))) return waitingFor('its agents');
    if (runners.size === 0) return undecided('no agent with --run-checks is online');
    const labels = Object.entries(from).map(([name, value]) => `${name}=${value}`);
    return undecided(`no agent with --run-checks matches ${labels.join(', ')}`);
  }

  return {
    hear(call, checks, at) {
      const known = runners.get(call.hostId);
      if (known?.agentId === call.agentId && call.sequence <= known.sequence) return { undecided: true };
      const runner = note(call, at);
      plan(checks, at);
      return runner.assigned === null ? { undecided: true } : { checks: assignmentsOf(runner, checks, teams) };
    },
    hearIdle(hostId, agentId, checks, at) {
      const runner = runners.get(hostId);
      if (runner?.agentId !== agentId || runner.reports.size > 0) return false;
      plan(checks, at);
      if (runner.assigned?.length !== 0 || at - runner.heardAt >= quietMs) return false;
      runner.heardAt = at;
      return true;
    },
    verdictOf(name, checks, at, now) {
      plan(checks, at);
      const { check, version } = checks.get(name) ?? {};
      if (check?.kind !== 'service') return waitingFor('its agents');
      const { hostIds, size } = teams.get(name) ?? NO_TEAM;
      if (size === 0) return withoutAgents(check, at);
      let awaited = size - hostIds.length;
      const votes = hostIds.toSorted().map((hostId): Vote => {
        const runner = runners.get(hostId);
        const report = runner?.reports.get(name);
        const none = {
          hostId,
          zone: runner?.zone ?? '',
          state: 'unknown',
          atMs: null,
          phases: {},
          ...NO_FIGURES,
        } as const;
        const isQuiet = runner === undefined || at - runner.heardAt >= quietMs;
        if (!isQuiet && report !== undefined && report.version === version && report.outcome !== CHECK_WAITING)
          return { ...none, ...resultOf(report, now - (at - runner.heardAt)) };
        awaited++;
        return { ...none, reason: isQuiet ? 'the agent is silent' : 'waiting for its first run' };
      });
      return countVotes(votes, awaited);
    },
  };
}

function resultOf(report: vedette.v1.ICheckReport, heardMs: Millis): Pick<Vote, 'reason'> & Partial<Vote> {
  const { outcome, ageMs, durationMs, phasesMs, certificateEndMs } = report;
  const reason = cutText(report.reason ?? '', reasonMax);
  if (outcome !== CHECK_UP && outcome !== CHECK_DOWN) return { reason };
  const rounded = (ms: number) => (Number.isFinite(ms) ? Math.round(ms * 100) / 100 : 0);
  // A time that no date can have would break the text of an alert.
  const dateOf = (ms?: Millis | null) => (ms && !Number.isNaN(new Date(ms).getTime()) ? ms : null);
  const endMs = dateOf(report.renewal ? report.renewal.endMs : certificateEndMs);
  return {
    ...{ state: outcome === CHECK_UP ? 'up' : 'down', reason },
    atMs: Math.round(heardMs - (ageMs ?? 0)),
    durationMs: rounded(durationMs ?? 0),
    phases: Object.fromEntries(
      PHASES.flatMap((phase) => (phasesMs?.[phase] === undefined ? [] : [[phase, rounded(phasesMs[phase])]])),
    ),
    certificateEndMs: dateOf(certificateEndMs),
    ...(outcome === CHECK_UP && report.slow && { slow: cutText(report.slow, reasonMax) }),
    ...(outcome === CHECK_UP && report.slow && report.slowMs && { slowMs: rounded(report.slowMs) }),
    ...(endMs !== null && { renewal: { endMs, unseenMs: report.renewal?.unseenMs ?? 0 } }),
  };
}
