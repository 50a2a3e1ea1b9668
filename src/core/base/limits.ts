// Everything has a limit. The limits are here and in limits/, with what happens when they are reached. At start, `checkLimits` makes sure
// that they fit together. The comments become docs/reference/limits.md: each describes the fields up to the next one.
import { assert } from './assert.ts';
import { alerts } from './limits/alerts.ts';
import {
  commands,
  health,
  memory,
  moving,
  overload,
  slowness,
  peers,
  supervisor,
  transport,
} from './limits/brokers.ts';
import { checks } from './limits/checks.ts';
import { connections } from './limits/connections.ts';
import { containers } from './limits/containers.ts';
import { statusPages } from './limits/status-pages.ts';
import { annotations, dashboards } from './limits/dashboards.ts';
import { hostChanges } from './limits/host-changes.ts';
import { http, mcp } from './limits/http.ts';
import { kubernetes } from './limits/kubernetes.ts';
import { logFailures } from './limits/log-failures.ts';
import { logCounts } from './limits/log-counts.ts';
import { logLines } from './limits/log-lines.ts';
import { logSearch } from './limits/log-search.ts';
import { imports, protocols, remoteWrite } from './limits/protocols.ts';
import { log, raft, snapshots } from './limits/raft.ts';
import { compute, explain, promql, queries, stepCache, subscriptions, webTransport } from './limits/reading.ts';
import { redis } from './limits/redis.ts';
import { requests } from './limits/requests.ts';
import { agent, fleet, frames, ingest, pacing, rowQueue, schemas, shard, tick } from './limits/rows.ts';
import { scrape } from './limits/scrape.ts';
import { disks, scripts } from './limits/scripts.ts';
import { figures, jobs, series } from './limits/series.ts';
import { services } from './limits/services.ts';
import { signOn } from './limits/sign-on.ts';
import { sites } from './limits/sites.ts';
import { systemd } from './limits/systemd.ts';
import { targets } from './limits/targets.ts';
import { KIB, MIB } from './limits/units.ts';
import { upkeep } from './limits/upkeep.ts';

export const limits = {
  raft,
  log,
  snapshots,
  frames,
  schemas,
  scrape,
  scripts,
  disks,
  sites,
  services,
  connections,
  systemd,
  targets,
  kubernetes,
  series,
  figures,
  jobs,
  shard,
  subscriptions,
  queries,
  compute,
  explain,
  dashboards,
  annotations,
  hostChanges,
  webTransport,
  promql,
  stepCache,
  supervisor,
  commands,
  upkeep,
  health,
  memory,
  overload,
  slowness,
  peers,
  transport,
  http,
  mcp,
  tick,
  rowQueue,
  pacing,
  moving,
  userFile: {
    /** The size of a file that a user names: configuration, rules, a scenario, a token or a certificate. A larger one is refused. */
    bytesMax: 64 * MIB,
  },
  certificates: {
    /** The interval at which the files are read, to notice changes. */
    readEveryMs: 5_000,
    /** A certificate that expires within this time causes a warning in the log, … */
    warnBeforeMs: 14 * 24 * 60 * 60 * 1000,
    /** … and again after each interval of this length. */
    warnEveryMs: 24 * 60 * 60 * 1000,
  },
  access: {
    /** The delay of the answer to a wrong token, and the number of such answers that can wait at the same time. More are refused at once. */
    wrongTokenDelayMs: 1_000,
    wrongTokensMax: 200,
    /** If the hosts of one token fill the active series, the alerts, the agents for checks or the list of targets, other hosts get this share on top of the limit. */
    spareShare: 0.1,
    /** While such a limit is reached, the use of each token is counted at this interval. */
    countSharesEveryMs: 5_000,
    /** The time for which a broker holds a dashboard's request for the tokens, if they do not change. */
    longPollMs: 1_000,
    /** The same, if it is the only broker, and on the dashboard's host. */
    longestPollMs: 10_000,
    /** After that, the broker has this time to check that its tokens are up to date. */
    catchUpMs: 500,
    /** The interval at which a dashboard asks again after a failure. */
    retryMs: 500,
    /** The logins of a cluster, and their size together. They take no room from tokens. */
    logins: { max: 10_000, lengthMax: 8 * MIB },
    /** The logins of one person. A further one ends the oldest. */
    loginsPerPerson: 20,
    /** The usual and the longest life of a login. */
    loginMs: 7 * 86_400_000,
    loginMaxMs: 90 * 86_400_000,
    /** The time in which a link for a login must be used. */
    linkMs: 3_600_000,
    /** The longest life of a token that expires. */
    tokenMaxMs: 36_500 * 86_400_000,
    /** An expired token stays in the list for this time, so that an admin sees why a program has stopped. */
    keepExpiredMs: 7 * 86_400_000,
    /** Each broker and dashboard reports the use of a token once in this time. */
    lastUseStepMs: 900_000,
    /** The entries of each kind in the audit log. Logouts count as logins, and `open` are requests whose outcome is not known. All replicas must agree, so a change needs a new format. */
    audit: { changes: 2_000, logins: 1_000, acknowledgements: 1_000, searches: 1_000, open: 1_000 },
  },
  signOn,
  control: {
    /** The number of documents (alert rules, receivers, tokens and so on) in a cluster, and the size of each. */
    documents: { max: 20_000, lengthMax: 128 * KIB },
    /** The same for entries in the log before the one that turned on the feature `alerts`. A replay must refuse what was refused then. */
    formerDocuments: { max: 5_000, lengthMax: 16 * KIB },
    /** The maximum number of voters. The other members are learners: they get the log, but have no vote. */
    votersMax: 5,
    /** Founders are the brokers that create a cluster together. After this time, a connected majority of them goes ahead without the others. */
    foundersTimeoutMs: 10_000,
    /** After this time, a founder logs which brokers it is waiting for. */
    foundersLogMs: 3_000,
    /** When all founders are connected, they wait this many times peers.redialMaxMs, in case a member of an older cluster connects. */
    foundersRounds: 3,
    /** The leader checks the members after each change, and at this interval. The second value is the timeout of one step. */
    keeperEveryMs: 500,
    keeperStepMs: 5_000,
    /** The interval at which the leader checks which brokers it can reach, and the time after which an unreachable one counts as down. */
    watchEveryMs: 500,
    awayAfterMs: 1_000,
    /** After this time, the replicas of a broker that cannot be reached are rebuilt on others. */
    replaceAfterMs: 10 * 60 * 1000,
    /** The interval at which `vedette cluster` checks the progress of a broker that is leaving, and its timeout. */
    removalPollMs: 300,
    removalTimeoutMs: 60 * 60 * 1000,
    /** Sessions of proposers. Beyond this, the least recently used one is removed. */
    sessionsMax: 1_000,
    /** A session expires after this time without use, as measured by the timestamps of the group's entries. */
    idleMs: 60 * 60 * 1000,
    /** The timeout of one attempt. Then the proposal is repeated. */
    attemptMs: 1_000,
    /** After this time without a response, the outcome of a request is unknown. */
    deadlineMs: 8_000,
    /** The time that a broker has to catch up with the control group before a read. */
    readDeadlineMs: 2_000,
    /** Before it lists documents, a broker waits for `access.catchUpMs`, and on slow links for up to this much more. Then the list says that it may be old. */
    listSlackMaxMs: 1_000,
    /** The timeout of `vedette cluster snapshot`. */
    snapshotDeadlineMs: 60_000,
    /** Backoff between attempts. */
    retryBaseMs: 20,
    retryMaxMs: 1_000,
    /** For commands such as `vedette cluster`: the timeout of a call to one broker, and of all attempts together. After a timeout, `commands.answerMs` applies. */
    clientAttemptMs: 3_000,
    clientDeadlineMs: 15_000,
    /** If all connections have failed by then, the command gives up, or reports it and keeps trying. */
    clientReachMs: 1_000,
    /** Requests that wait for an earlier one. More are refused with RESOURCE_EXHAUSTED. */
    waitingMax: 100,
  },
  ingest,
  requests,
  protocols,
  remoteWrite,
  imports,
  redis,
  clock: {
    /** A clock that jumps further is in doubt (trusted-time.ts). Rows may be this far ahead by default, and a restart takes less. */
    toleranceMs: 5 * 60_000,
    /** A clock is trusted again when it has kept its new time for this long. Somebody has a day to notice, and no time zone is further off. */
    waitMs: 24 * 60 * 60_000,
    /** The largest value of the setting `frames.futureMaxMs`. Rows that are further ahead were accepted by a wrong clock. */
    aheadMaxMs: 24 * 60 * 60_000,
    /** The interval at which a broker saves its count of the time. It is well below `toleranceMs`, so a restart is no jump. */
    saveMs: 30_000,
  },
  /** The history: older rows, on disk. */
  history: {
    /** The rows of each hour become a file. With more values than this, summed over all shards, the file is written early. */
    partValuesMax: 16 * MIB,
    /** A shard's share of `partValuesMax` is at least this. */
    partValuesMin: 128 * KIB,
    /** A file of live samples grows beyond that share until it has this many values for each series, or all of `partValuesMax`, … */
    partSeriesValues: 256,
    /** … or until writing it takes about this much memory. */
    partMemoryBytes: 512 * MIB,
    /** An import pauses while the values of this many large files of a shard wait to be written. So it keeps at most 1 GB in the log. */
    importWaitingParts: 2,
    /** An import or a backfill is refused once the files of a broker take this share of `--retention-bytes`. The rest is for live samples. */
    oldSamplesShare: 0.8,
    /** It pauses while the samples that are not in files yet could, without any compression, fill more than this share. */
    unwrittenShare: 0.95,
    /** Meanwhile, the brokers are asked for their sizes at this interval, and have this long to answer. */
    roomMs: 1_000,
    /** After this time, a broker that answers is taken to count the samples that a quorum has acknowledged. */
    roomLagMs: 2_000,
    /** `history-removed-early` fires for this long after a removal. A merged file has up to a day, so removals may be a day apart. */
    removedEarlyMs: 25 * 60 * 60_000,
    /** The size of a message with rows for the history process. Encoding one holds the broker for a few milliseconds. */
    chunkBytes: 1 * MIB,
    /** The samples of one series that a query reads from files. They take 256 MB. That is seven years, a sample every 15 s. */
    samplesMax: 16_000_000,
    /** The samples that one selector reads from files in place of rollups, in about 5 processor seconds. Beyond this, rollups give an estimate. */
    exactSamplesMax: 600_000_000,
    /** The directories and pages of blocks that a broker keeps (history/blocks/block-cache.ts). That is a week of about 50 exporters. */
    indexBytes: 32 * MIB,
    /** The definitions of series in blocks that a broker keeps. That is about 25,000 different sets of labels. */
    definitionBytes: 24 * MIB,
    /** A query holds about this much of its chunks at a time. */
    loadBytes: 2 * MIB,
    /** Reads of blocks at the same time. They leave half of the threads of Node.js to the log. */
    readsAtOnce: 2,
    /** Aggregates over at least this time are computed from the summaries of each minute (history/rollup.ts). */
    minutesFromMs: 60 * 60 * 1000,
    /** A query for rows that are older than this may have to read files, … */
    longMs: 60 * 60 * 1000,
    /** … so its timeout is this many times longer. */
    timeoutFactor: 8,
    /** While a shard moves: the interval at which its replicas are asked whether they have its files, and the time for which a yes is valid. */
    readyAskMs: 500,
    readyValidMs: 5_000,
    /** The interval at which small files are merged, and expired ones deleted. */
    tidyMs: 60_000,
    /** The amount of data that is read at the same interval, to find damaged files. */
    scrubBytes: 64 * MIB,
    /** A damaged file is read again after 1, 2, 4, … of these intervals, and at least once in so many. */
    rereadRoundsMax: 1_024,
    /** A query gives up a block of which the disk cannot read this many pieces. */
    unreadablePiecesMax: 128,
    /** The process that writes files ends when it has been idle for this long. */
    idleMs: 60_000,
    /** Beside a broker with this much resident memory, it waits for the next hour's files, because each start makes that broker pause. */
    largeBytes: 512 * MIB,
    largeIdleMs: 65 * 60_000,
    /** It is killed if a write takes longer. Nobody waits for writes, and on a busy host they come last. */
    writeMs: 10 * 60_000,
    restartBaseMs: 100,
    restartMaxMs: 10_000,
    /** Queries that read files at the same time, and those that wait. */
    queries: { atOnce: 3, waitingMax: 256 },
    /** A query that has waited for its turn for longer is refused, because its caller would give up before it ends. */
    waitMs: 10_000,
    /** A query that needs rows from the log reads it in sections of this many values, and skips those with newer rows only. */
    sectionValues: 32 * KIB,
    /** Memory for DuckDB while it converts or exports a file. The whole process uses about 2.5 times as much. */
    writeMemoryBytes: 128 * MIB,
    /** Memory and threads for `vedette sql`. */
    sqlThreads: 2,
    sqlMemoryBytes: 1024 * MIB,
    /** The size of one piece when a file is copied to another broker, and the timeout for it. */
    copyBytes: 1 * MIB,
    copyMs: 10_000,
    /** A replica asks its leader for a new file at growing intervals. A file takes about a second, and those of all shards are due at once. */
    leaderAskMinMs: 250,
    leaderAskMaxMs: 2_000,
    /** After this time, the replica writes the file itself. */
    leaderWaitMs: 60_000,
    /** The backoff between attempts to write a file, or to copy the files of a shard. */
    retryBaseMs: 1_000,
    retryMaxMs: 60_000,
  },
  alerts,
  logFailures,
  logLines,
  logSearch,
  logCounts,
  checks,
  statusPages,
  agent,
  containers,
  fleet,
  inspector: {
    /** The longest time for which transitions can be requested. Each statechart keeps only its latest ones. */
    withinMaxMs: 15 * 60_000,
    /** Statecharts that a process keeps for that time after their end. Beyond this, it forgets the oldest. */
    endedKeptMax: 1_000,
    /** The characters of the globs that select statecharts. A longer list is refused. */
    globsLengthMax: 200,
    /** Processes that get one request, including agents. Beyond this, the response is marked as incomplete. */
    processesMax: 1_000,
    /** Messages in a recording. Further ones are only counted. */
    messagesMax: 200_000,
    /** The size of an uncompressed recording. */
    recordingBytesMax: 256 * MIB,
    /** The number of recent messages that a broker records while the inspector is open, and how long it goes on after the last request. */
    messagesKeptMax: 10_000,
    keptForMs: 10_000,
    /** The number of recent messages of elections that a broker or a dashboard keeps, also while nobody asks. */
    votesKeptMax: 1_000,
    /** A dashboard asks for the roles in the control group after this time for each broker, and more seldom if there is only one. */
    laneMs: 333,
    singleLaneMs: 30_000,
    /** Agents that have not responded by then are left out. */
    agentTimeoutMs: 500,
    /** Equal requests within this time share one response of an agent. */
    sharedMs: 900,
    /** Hosts whose batches are followed at the same time. A further one is refused. */
    followedHostsMax: 16,
    /** The steps that a process keeps for such a host. Then it drops the older half. */
    followedStepsMax: 10_000,
    /** If a step concerns more rows or log entries, only the newest are noted. */
    followedRowsMax: 100,
  },
  dashboard: {
    /** How often each broker is asked for the list of brokers: normally, and while the cluster is being created or no broker responds. */
    membersIntervalMs: 5_000,
    foundingIntervalMs: 500,
    /** The timeout of a call to one broker. */
    callDeadlineMs: 2_000,
    /** After this time without a response, the next broker is asked, too. */
    callTimeoutMs: 400,
    /** When all brokers have failed, they are asked once more, after a random delay. */
    callRetry: { baseMs: 200, maxMs: 200 },
    /** If a stream has received nothing by then, another broker is tried. It is longer than brokers wait for each other. */
    answerTimeoutMs: 1_500,
    /**
     * A shared stream keeps messages for this time, up to this size of packed values. As JSON they take about eight times as much. Browsers
     * that are further behind get their own stream from a broker.
     */
    keptMs: 5_000,
    keptBytes: 1 * MIB,
    /** A browser that has kept up with its own stream for this time tries the shared one again. */
    rejoinAfterMs: 10_000,
    /** Values in one response about a host. More are refused with RESOURCE_EXHAUSTED: use a shorter range or fewer metrics. */
    answerValuesMax: 2_000_000,
    /** Subscriptions of one browser connection. More are refused with RESOURCE_EXHAUSTED. */
    subscriptionsPerConnectionMax: 64,
    /** With this many different live queries, a dashboard refuses further ones. A caller with few subscriptions is refused at twice as many. */
    liveQueriesMax: 1_000,
    /** Live queries of one kind that run at the same time. The others wait for their turn. A caller is a token, or else an address. */
    liveAtOnce: { ofConnection: 4, ofCaller: 8, ofDashboard: 32 },
    /** The shortest and longest interval between results of a live query. */
    liveEveryMinMs: 250,
    liveEveryMaxMs: 60 * 60 * 1000,
    /** After a slow answer with PromQL or alerts, a live query pauses this many times as long, so that it cannot keep the brokers busy. */
    livePauseFactor: 4,
    /** A subscription to PromQL ends if a result is larger. It would hold up the others on its connection. */
    liveResultBytesMax: 4 * MIB,
    /** An unchanged list of alerts is sent again after this time, as a sign of life. */
    alertsRepeatMs: 5_000,
    /** While a live query selects nothing, its names are checked this often. A check asks every shard. */
    namesCheckMs: 30_000,
    /** The answer to a pull ends after this size of packed values, or after this time. It then says that there is more. */
    pullBytes: 256 * KIB,
    pullMs: 10_000,
    /** A pull ends with what it has if its broker is silent for this time. */
    pullSilenceMs: 3_000,
    /** A connection is closed after this many malformed messages. */
    malformedMessagesMax: 10,
    /** The maximum `window` of a subscription, that is, of data messages without an `ack`. */
    windowMax: 10_000,
    /** Backoff between attempts to resume a stream after every broker has failed. */
    backoffBaseMs: 50,
    backoffMaxMs: 2_000,
  },
} as const;

/** The limits of the log as a type, so that tests can pass smaller ones. */
export type LogLimits = Readonly<Record<keyof typeof limits.log, number>>;

export type SnapshotLimits = Readonly<Record<keyof typeof limits.snapshots, number>>;

/** @throws AssertionError if limits contradict each other. Called once at start. */
export function checkLimits(): void {
  const { fleet, frames, ingest, queries, raft, redis, shard, subscriptions, supervisor } = limits;
  assert(raft.appendBytesMax <= raft.inflightBytesMax, 'an append message must fit into the in-flight window');
  assert(raft.entryBytesMax <= raft.uncommittedBytesMax, 'an entry must fit into the uncommitted limit');
  assert(
    subscriptions.openTimeoutMs < limits.dashboard.answerTimeoutMs,
    'a broker must start a stream without the others before its client gives up',
  );
  assert(fleet.hostsMax <= ingest.hostsPerHeartbeatMax, 'one heartbeat must hold the whole fleet');
  assert(queries.confirmMs < queries.attemptMs, 'a leader without a quorum must respond before its caller gives up');
  assert(
    redis.catchUpMs + redis.readMs < queries.attemptMs,
    "a query must have time for the brokers' rows when Redis does not respond",
  );
  assert(queries.attemptMs < queries.deadlineMs, 'a query must have time for a second attempt');
  // Labels of a host: names and values of up to four bytes a character.
  const labelBytes = frames.hostLabelsMax * (200 + 4 * frames.hostLabelValueMax) + jobs.bytesMax;
  assert(
    shard.batchBytes + ingest.proposalBytes + frames.seriesBytesMax + labelBytes < raft.entryBytesMax,
    'the largest entry of a shard must be within the limit of Raft',
  );
  assert(
    limits.series.definitionBytesMax + ingest.proposalBytes / 4 < raft.entryBytesMax,
    'the largest series and its samples must fit into an entry',
  );
  const bufferedBytes =
    subscriptions.tailBytes + subscriptions.remoteBytes + subscriptions.readsMax * subscriptions.readBytes;
  assert(
    supervisor.handOverMs + supervisor.callsMs < supervisor.graceMs && supervisor.graceMs < supervisor.stopTimeoutMs,
    'a process that stops normally must exit before it is killed',
  );
  assert(
    bufferedBytes < subscriptions.bufferedBytesMax,
    'the buffers of a subscriber that keeps up must be within its limit',
  );
}
