// Limits of alerts. See limits.ts.
import { MIB } from './units.ts';

export const alerts = {
  /** The longest window of a rule, and the longest duration of a silence. */
  windowMaxMs: 24 * 60 * 60 * 1000,
  silenceMaxMs: 30 * 24 * 60 * 60 * 1000,
  /** An agent that has run for less than this time ends no earlier alert about a unit, container, program or service, except that one is down. */
  newAgentMs: 3 * 60_000,
  /** `mysql-down` needs a 1 within `lookBackMs` before it begins. Each evaluation looks only through `recentMs`. */
  wasUp: { lookBackMs: 30 * 24 * 60 * 60_000, recentMs: 5 * 60_000 },
  /**
   * A new rule about a service leaves out a series that has breached it since before the upgrade, without a gap of more than `gapMs`.
   * A leader reads that time in `steps`, and again the last `recentMs`. If that fails for `retryMs`, nothing is left out.
   */
  beforeUpgrade: { gapMs: 3 * 60_000, steps: 360, recentMs: 60 * 60_000, retryMs: 60_000 },
  /**
   * The problems, such as a slow path, that people have accepted as normal. More than `max` are refused. A problem is
   * accepted at its highest level within `levelMs`, and alerts again above `worseFactor` times that level. A smaller
   * factor would not do, because a busy hour alone doubles a duration or a rate.
   */
  acceptances: { max: 1_000, levelMs: 10 * 60_000, worseFactor: 4 },
  silences: {
    /** Silences in a cluster, and the characters of all together. More are refused. They do not count as `control.documents`. */
    stored: { max: 20_000, lengthMax: 16 * MIB },
    /** The characters in the `why` of a silence. More are refused. */
    whyLengthMax: 4_000,
    /** The instructions in the regular expressions of all silences, which every broker keeps compiled. More are refused. */
    regexSizesMax: 500_000,
  },
  /**
   * The `matchers` of one silence or receiver, their characters, and the size of a regular expression in them. A plain
   * list such as `a|b|c` does not count toward that size.
   */
  matchers: {
    max: 100,
    lengthMax: 20_000,
    regexSizeMax: 2_000,
    /** The values of a label for which a regular expression keeps its answer. */
    rememberedMax: 2_000,
  },
  inhibitions: {
    /** The inhibitions of users, the labels in the `equal` of one, and the characters of each. More are refused. */
    max: 500,
    equalMax: 50,
    labelLengthMax: 200,
    /** An alert that begins later than this after another one has fired is not taken for the same outage. A critical one waits no longer for a cause that is not sent. */
    outageMs: 3 * 60_000,
    /** A user's alert that replaces a critical built-in one, and has reached nobody, puts it off for this time. It exceeds the usual `for` of 5 or 10 minutes, and leaves half a minute to send. */
    putOffMs: 14.5 * 60_000,
    /** A critical alert that has fired for this time is told even if it ends while it is put off. */
    longMs: 5 * 60_000,
    /** A disk explains the failures of its servers from this share on, and for longer: they work until a file must grow. */
    fullDisk: { share: 0.99, outageMs: 15 * 60_000 },
    /** After a cause has ended, the alerts of hosts, services, units and containers have this much longer to end. None has more than `graceMaxMs`. */
    lagMs: 30_000,
    graceMaxMs: 10 * 60_000,
    /** A cause that has been recovering for this time holds only the alerts that its messages have named. */
    recoveringMs: 30_000,
    /** The longest waits of an alert for the next sign of a parent: of a check, a host, or a service, which is read within `scrapeMs`, and `hangMs` more if it hangs. `oom-kill` waits for its victim. A program waits `queueMs` for the alert about its port, and a check for that about its upstream. */
    wait: {
      maxMs: 2 * 60_000,
      hostMs: 45_000,
      serviceMs: 60_000,
      scrapeMs: 18_000,
      hangMs: 12_000,
      victimMs: 8_000,
      queueMs: 30_000,
      /** Refused rows, and refused results of a rule, wait for the alert that names the host or the rule. */
      refusalMs: 75_000,
    },
    /** An alert that began up to `togetherMs` before an outage of its host is part of it. A failure that a site may feel waits for the site's alert to begin, until `siteMs` after its own beginning. */
    symptoms: { togetherMs: 2 * 60_000, siteMs: 33_000 },
    outages: {
      /** Alerts join an outage for this time. An end waits no longer for the visitors, nor a warning for the next message. */
      joinMs: 60 * 60_000,
      /** A further site that fails within this time is part of the same news, and does not make the outage worse. */
      beginningMs: 60_000,
      /** A share is much larger if it has doubled and risen by `leastRise`, or risen by `ampleRise`. It must stay so for `worseningMs`. */
      leastRise: 0.2,
      ampleRise: 0.4,
      worseningMs: 20_000,
    },
    /** The leader reads who is a client of whom this often. In a large fleet it pauses `perHostMs` for each host, so the cost stays level. */
    traffic: { everyMs: 15_000, perHostMs: 30 },
    /** The servers that one alert depends on. Further ones do not hold it back. */
    needsMax: 100,
    /** If no message has named a held alert for this time, the message about its cause is sent again. */
    updateMs: 60_000,
    /** The held alerts that a message lists for one cause. The others are only counted. */
    listedMax: 100,
    /** The named alerts and things that a cause remembers for each receiver. */
    marksMax: 100_000,
  },
  /** The routes of an alertmanager.yml. With its templates, they are one document (`control.documents`). */
  routes: {
    /** The instructions in the regular expressions of all routes. More are refused. */
    regexSizesMax: 200_000,
    /** The characters of the time intervals, counted for each use. More are refused. */
    timesLengthMax: 200_000,
    /** A longer alertmanager.yml is refused. */
    fileLengthMax: MIB,
    /** The work of all templates of one message. Further fields get their defaults. */
    messageUnitsMax: 10_000_000,
    /** The groups that an integration has got within this time are recorded together. */
    unrecordedMs: 2_000,
  },
  /** The alerts in the `also` of one acknowledgement. More are refused. */
  acknowledgedMax: 100,
  /** The labels in the `groupBy` of a receiver. More are refused. */
  groupByMax: 50,
  /** The active alerts that the answer names when a silence or a receiver is saved. */
  matchesShown: 100,
  /** A rule that has failed is evaluated again within this time, unless it comes from Prometheus. */
  retryMs: 15_000,
  /** A critical alert that a receiver has refused is sent again at this interval, while it fires. */
  refusedRetryMs: 60_000,
  /** A notification is sent when the cluster could not record anything for this time. */
  unrecordedMs: 30_000,
  /** The longest time range over which a rule can be tested. */
  testMaxMs: 24 * 60 * 60 * 1000,
  /** Tests of rules that run at the same time, and that wait. More are refused with RESOURCE_EXHAUSTED. A longer test is ended. */
  tests: { atOnce: 2, waitingMax: 50, deadlineMs: 30_000 },
  /** Rows or queries per second. A rise is unusual only above this rate, and a drop only if the usual rate was at least this. */
  usualRateMin: 50,
  /** How often a rule is evaluated. One with a long window is evaluated `perWindow` times in it, but at least every `everyMaxMs`. */
  everyMs: 3_000,
  everyMaxMs: 5 * 60 * 1000,
  perWindow: 20,
  /** Rows may be this late, for example after an outage. A series must be missing for this time before its alert ends. */
  rowsLateMs: 15_000,
  /** Lasting trouble of the brokers puts off an alert about missing rows by at most this time (actors/alerts/judge/excuses.ts). */
  excusedMaxMs: 5 * 60 * 1000,
  /** Holds other than planned changes last `maxMs` at most, and the brokers' trouble holds a critical alert for `criticalMs`. A failed scrape waits `serviceMs` for the alert about its service. A rule lists `perRuleMax` held alerts; the others begin when their hold ends. */
  holds: { maxMs: 24 * 60 * 60_000, criticalMs: 3 * 60_000, serviceMs: 60_000, perRuleMax: 20 },
  /** If a rule has no answer about an alert for this time, the wait for its `for` begins anew. */
  unobservedMaxMs: 10 * 60 * 1000,
  /** The search for gaps in the samples of a rule, before an alert fires or ends (actors/alerts/judge/evidence.ts). */
  evidence: {
    /** The selectors of a rule and of its recording rules. Further ones are not searched. */
    inputsMax: 50,
    /** A query covers the range of the rule, and `rhythmMs` before it. A range has `perRange` steps, but none is below `stepMinMs`. */
    rhythmMs: 10 * 60_000,
    perRange: 40,
    stepMinMs: 500,
    /** The steps are longer if there would be more values than this. A query that is still too large gets `coarseSteps`. */
    valuesMax: 100_000,
    coarseSteps: 20,
    /** A query names at most so many instances. For more, it reads all. */
    instancesMax: 200,
    /** Queries for the sources of alerts, for each selector in one evaluation. Further alerts wait for the next one. */
    lookupsMax: 20,
    /** For this time after a problem seems to be over, every evaluation looks for evidence. Later, one in `rowsLateMs` does. */
    eagerMs: 2 * 60_000,
    /** A source that keeps having gaps puts off the end of an alert by at most so many ranges, and five minutes. */
    rangesMax: 3,
    /** A new instance of a scrape job replaces a silent one if it appeared at most this long before that one's last sample. */
    successorMs: 5 * 60_000,
    /** Gaps within this time before an alert would fire, or within a longer range of its rule, do not count toward `for`. */
    pendingMaxMs: 60 * 60_000,
  },
  /** The search for metrics that users' rules have lost (actors/alerts/read/blind-rules.ts). */
  blindness: {
    /** Each metric is looked for this often, but only so many in a round. With more than 100 metrics, a loss is found later. */
    lookEveryMs: 10_000,
    looksPerRound: 30,
    /** A metric with a sample in this time is present. A rarer one gets more time, by its rhythm. */
    freshMs: 20_000,
    /** What a missing metric was like is read from this time, in these steps, at so many of its sources. */
    pastMs: 60 * 60_000,
    pastStepMs: 15_000,
    sourcesMax: 10,
    /** Saving a rule warns of a metric without a sample in this time. */
    neverMs: 24 * 60 * 60_000,
    /** A changed recording rule counts after this time. */
    needsForMs: 60_000,
  },
  /** For rules and queries that name `x_bucket`, `x_count` or `x_sum` while only the native histogram `x` has samples. */
  missedNatives: {
    /** The native histogram is looked for this often, and at each evaluation of a rule that has an alert. */
    lookEveryMs: 60_000,
    /** The answers for this many selectors are kept. Others are looked for at each evaluation. */
    selectorsMax: 10_000,
    /** An empty answer gets hints about this many of its selectors. */
    hintsMax: 4,
  },
  /** The number of rules whose values are read at the same time. */
  readConcurrency: 10,
  /**
   * While the work of a broker waits, `atOnce` rules run their queries, and the other rules wait only `waitMs` for them. After all have run,
   * they rest `restFactor` times as long, up to `restMaxMs`. Of the delay, `countedMaxMs` count toward `for`.
   */
  strained: { atOnce: 2, waitMs: 500, restFactor: 4, restMaxMs: 20_000, countedMaxMs: 2 * 60_000 },
  /** The maximum number of active alerts. No more are started then, and their rules report an error. */
  activeMax: 30_000,
  /**
   * The active alerts of all rules from Prometheus's files, and of one such rule. They get only a part of
   * `alerts.activeMax`, so that they cannot keep `host-offline` from firing.
   */
  prometheus: {
    activeMax: 20_000,
    activePerRuleMax: 10_000,
    /** Without an interval of their own, this many are evaluated in each round, but each at least every `everyMaxMs`. */
    perRound: 100,
    everyMaxMs: 60_000,
    /** Alert rules, and groups of recording rules, that are evaluated at the same time. */
    atOnce: 2,
    /** The value and the annotations of an active alert are recorded again after this time, for at most so many alerts in a round. */
    refreshMs: 60_000,
    refreshesMax: 500,
    /** Different queries in the templates of one evaluation, and the series of each. A template that needs more gives an error text. */
    queriesMax: 200,
    querySeriesMax: 1_000,
    /** Characters in all annotations of an alert, and in all labels that its templates give. The rest is cut. */
    textsLengthMax: 16_384,
  },
  /** What has changed on the host of an alert. An alert that is beyond a limit is sent without it. */
  explanations: {
    /** The time before the firing in which the onset is searched. Between these, it follows from the rule's `for` and `window`. */
    searchMinMs: 5 * 60_000,
    searchMaxMs: 30 * 60_000,
    /** The changes to choose from, those that stay with the alert, and their characters as JSON. */
    k: 50,
    changesMax: 5,
    lengthMax: 4_000,
    /** A message waits this much longer if one of its alerts is still being explained. */
    waitMs: 1_000,
    /** An alert that fired longer ago is not explained any more. */
    freshMs: 2 * 60_000,
    /** Alerts that are explained at the same time, the timeout of each, and the attempts if its shard cannot be read. */
    atOnce: 4,
    deadlineMs: 10_000,
    attemptsMax: 3,
    /** Active alerts with an explanation, and explanations in one log entry. */
    explainedMax: 2_000,
    perEntryMax: 50,
  },
  /**
   * The nesting of a Go template, the width in its `printf`, the characters of its result, and the work to render it.
   * Beyond these, it gives an error text.
   */
  templates: { depthMax: 50, widthMax: 1_000, lengthMax: 65_536, unitsMax: 2_000_000 },
  /** The failing series that an alert for a whole host remembers. Further ones are not announced. */
  seriesPerAlertMax: 1_000,
  /** The metrics in the `related` of a rule. Each takes a query while the rule has alerts. */
  relatedMax: 5,
  /** The maximum number of notified alerts in one log entry. */
  perEntryMax: 1_000,
  /** Characters in the changed alerts of one log entry. Each takes up to three bytes. */
  entryLengthMax: 300_000,
  /**
   * A message waits `groupMs` for a second alert. With several, it waits until none has been added for `groupQuietMs`, which is longer
   * than `everyMs`. The first message of a series leaves after `groupFirstMs`. No message waits longer than `groupMaxMs`, nor an
   * alert for hosts that miss heartbeats.
   */
  groupMs: 2_000,
  groupQuietMs: 4_000,
  groupFirstMs: 5_000,
  groupMaxMs: 20_000,
  /** The other alerts of an offline host are held back until it has been online for this time. A query needs `rowsLateMs` to end one. */
  backOnlineMs: { metric: 9_000, query: 20_000 },
  /** The longest `after` and `repeat` of a receiver. */
  routingMaxMs: 30 * 24 * 60 * 60 * 1000,
  onCall: {
    /** The windows in the `during` of a receiver, and the receivers and overrides of a rotation. More are refused. */
    windowsMax: 100,
    membersMax: 200,
    overridesMax: 500,
    /** The search for the next receiver on duty, and for hours that nobody covers, ends after this time or so many changes. */
    aheadMs: 100 * 24 * 60 * 60 * 1000,
    changesMax: 500,
    /** A drill follows its alert to the next handover within this time, and through at most so many changes. */
    drillAheadMs: 31 * 24 * 60 * 60 * 1000,
    drillStepsMax: 200,
  },
  /** A reminder may be early by this share of `repeat`, to share a message with another one. */
  reminderSlack: 0.1,
  /** Characters in the message of a rule, in its reason, and in the note of an acknowledgement. */
  textMax: 400,
  /** The changed reason of an alert is recorded at most once in this time. */
  reasonEveryMs: 10_000,
  /** The number of alerts that a message names. The others are only counted. */
  namedMax: 20,
  /** The alerts of at least this many hosts are one entry of a message, if only their hosts differ. */
  foldedFrom: 5,
  /** The characters of one text in a message. Most services take fewer. */
  lineMax: 10_000,
  /** The first and the longest pause between attempts to send a message, and the timeout of one attempt. */
  retryBaseMs: 1_000,
  retryMaxMs: 5 * 60 * 1000,
  sendMs: 10_000,
  /** The longest wait that a service can ask for. */
  retryAfterMaxMs: 60 * 60 * 1000,
  /** The alerts in one request to a webhook or an Alertmanager. More are sent in several requests, so that each ends within `sendMs`. */
  perRequestMax: 1_000,
  /** A refused message is split, to find the alerts that the service does not accept. After so many splits without a success, it is given up. */
  refusalsMax: 16,
  /** For how long, and at least how often, a recipient is tried again whom the mail server puts off while it accepts others. */
  deferredMaxMs: 30 * 60 * 1000,
  deferredRetryMaxMs: 30_000,
  /** The former keys that a receiver of PagerDuty remembers, to resolve their incidents. One that fails is tried like such a recipient. */
  formerKeysMax: 5,
  /** How often a receiver of heartbeats is called, and how soon after a failure. */
  heartbeatMs: 60_000,
  heartbeatRetryMs: 10_000,
  /** No notification is sent for the end of an alert that is older than this. */
  giveUpAfterMs: 24 * 60 * 60 * 1000,
  /** Alertmanager forgets its alerts when it restarts, so it gets the firing ones again at this interval. */
  resendMs: 60_000,
  /** It also gets the alerts that have ended within this time. */
  resendEndsMs: 5 * 60 * 1000,
  /** Alertmanager ends an alert that it has not got again for this time. Prometheus uses the same. */
  validMs: 4 * 60_000,
} as const;
