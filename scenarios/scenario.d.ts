// The type of scenarios that are written in TypeScript. Generated from the format: UPDATE=1 npm test -- scenario-format
type Span = `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`;
/** Such as 500ms or 1m30s. */
export type Duration = Span | `${Span}${Span}` | `${Span}${Span}${Span}`;
/** Such as 80 % or 4 GiB. */
export type Amount = `${number}${'' | ' '}${'%' | 'KiB' | 'MiB' | 'GiB' | 'TiB'}`;
export type Target =
  | 'leader'
  | 'each:broker'
  | 'each:pair'
  | 'each:zone'
  | 'follower'
  | 'random'
  | 'minority'
  | 'majority'
  | 'dashboard'
  | 'redis'
  | 'receiver'
  | 'redis:primary'
  | `broker-${number}`
  | `shard:${number}/leader`
  | `zone:${string}`
  | `agent:host-${number}`;
/** Such as broker-1->broker-2. */
export type Link = `${Target}${'->' | '<->' | ' -> ' | ' <-> '}${Target}`;

/** The fields that every step has. */
export interface CommonFields {
  /** The time at which it begins */
  readonly at?: Duration;
  /** Begins when a machine enters a state */
  readonly when?: {
    /** An id or a glob: broker-*\/raft/control */
    readonly machine: string;
    /** A state, or one that it is within */
    readonly state: string;
  };
  /** With `when`: the number of times that it may begin */
  readonly repeat?: number;
  /** With `when`: the run fails if it never began */
  readonly required?: boolean;
  /** A name, for `after` and `during` of expectations */
  readonly as?: string;
  /** Its duration; default: until the end */
  readonly for?: Duration;
}

export type Step = CommonFields &
  (
    | {
        readonly fault: 'crash';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'power-off';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'stop';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'restart';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
      }
    | {
        readonly fault: 'pause';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
      }
    | {
        readonly fault: 'starve';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** The mean time for which the process stands still */
        readonly stall?: Duration;
        /** The time for which it runs between two stalls */
        readonly run?: Duration;
      }
    | {
        readonly fault: 'wipe';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
      }
    | {
        readonly fault: 'old-copy';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
      }
    | {
        readonly fault: 'partition';
        readonly groups: readonly (readonly Target[])[];
        readonly direction?: 'both' | 'in' | 'out';
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'isolate';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        readonly direction?: 'both' | 'in' | 'out';
      }
    | {
        readonly fault: 'network';
        /** broker-1->broker-2, or broker-1<->broker-2 */
        readonly target: Link;
        /** The chance that a packet is lost, and sent again later */
        readonly loss?: number;
        /** Between brokers: the chance that a message of Raft arrives twice */
        readonly duplicate?: number;
        /** The chance that a packet is overtaken, so that the receiver waits for it */
        readonly reorder?: number;
        readonly delay?: Duration;
        readonly jitter?: Duration;
        /** Bytes per second; 0 is unlimited */
        readonly bandwidth?: number;
        /** Breaks the open connections */
        readonly reset?: boolean;
      }
    | {
        readonly fault: 'disk';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        readonly kind: 'slow' | 'full' | 'fsync-error' | 'torn-write' | 'corrupt' | 'hang';
        /** With `slow`: the additional time of each operation */
        readonly delay?: Duration;
      }
    | {
        readonly fault: 'clock';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** The error of the wall clock while the fault lasts */
        readonly skew?: Duration;
        /** Moves the wall clock permanently */
        readonly jump?: Duration;
        /** The error of the speed: 0.1 gains 0.1 s in each second */
        readonly drift?: number;
      }
    | {
        readonly fault: 'metric';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** Such as system.cpu.utilization */
        readonly metric: string;
        /** The value that the agent reports */
        readonly value: number | Amount;
        /** The value after the time in `for`; it changes steadily */
        readonly to?: number | Amount;
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'series';
        /** Such as pg_up{instance=db-1,job=postgres} */
        readonly metric: string;
        /** The value that is sent by remote write */
        readonly value: number | Amount;
        /** The value after the time in `for`; it changes steadily */
        readonly to?: number | Amount;
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'job';
        /** The scheduled job that calls with a failure */
        readonly check: string;
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'acknowledge';
        /** The agents of the hosts; default: all alerts */
        readonly target?: Target | readonly Target[];
        /** The rule whose alert about the host is acknowledged */
        readonly rule: string;
      }
    | {
        readonly fault: 'refuse';
        /** The receiver that answers with 400 */
        readonly receiver: string;
        /** The number of requests that it refuses, while the step lasts */
        readonly times?: number;
      }
    | {
        readonly fault: 'service';
        /** The check whose service fails */
        readonly check: string;
        readonly kind: 'down' | 'unreachable' | 'error' | 'slow' | 'expiring';
        /** The agents that see it; default: all */
        readonly target?: Target | readonly Target[];
        /** With `alerts-told`: the alert that must tell of this outage, as RULE/HOST */
        readonly raises?: string;
      }
    | {
        readonly fault: 'redis';
        /** redis or redis:primary; redis is the default */
        readonly target?: Target | readonly Target[];
        readonly kind: 'down' | 'slow' | 'failover' | 'full' | 'read-only' | 'empty' | 'pause';
      }
    | {
        readonly fault: 'load';
        readonly kind:
          | 'flood'
          | 'queries'
          | 'hot-host'
          | 'cardinality'
          | 'late'
          | 'duplicate'
          | 'malformed'
          | 'cloned-host';
        /** Rows, queries or messages per second */
        readonly rate?: number;
        /** Series of each row */
        readonly metrics?: number;
        /** With `queries`: the time range of each query */
        readonly range?: Duration;
        /** The brokers that are asked, or whose shards get the rows; the agent whose host is cloned, or whose shard gets the rows */
        readonly target?: Target | readonly Target[];
      }
    | {
        readonly fault: 'subscriber';
        readonly kind: 'slow' | 'herd';
        /** The number of viewers */
        readonly count?: number;
      }
    | {
        readonly fault: 'memory';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        /** The memory that is left to the process */
        readonly bytes: number;
      }
    | {
        readonly fault: 'upkeep';
        readonly kind: 'dashboard' | 'certificate' | 'backup';
      }
    | {
        readonly fault: 'snapshot';
      }
    | {
        readonly fault: 'suspend';
        /** The time that passes for all processes, in an instant of the scenario */
        readonly by: Duration;
      }
    | {
        readonly fault: 'membership';
        /** The brokers, agents or other parts that it affects */
        readonly target: Target | readonly Target[];
        readonly kind: 'add' | 'remove' | 'transfer';
      }
  );

export type Expectation =
  | {
      /** Every acknowledged sample can be read at the end */
      readonly 'nothing-lost': true;
    }
  | {
      /** Reads agree with one order of all writes */
      readonly linearizable: true;
    }
  | {
      readonly 'one-leader-per-term': true;
    }
  | {
      /** A viewer of the dashboard gets every sample, once */
      readonly 'no-gap': true;
    }
  | {
      /** The top hosts are correct, as computed from the samples */
      readonly 'topk-exact': true;
    }
  | {
      /** Answers equal a plain model, or say that they are incomplete */
      readonly 'matches-model': true;
    }
  | {
      /** The alerts of a lasting problem end only when it ends */
      readonly 'alerts-match-model': true;
    }
  | {
      /** Machines with equal targets stay apart, and are renamed */
      readonly 'names-match-model': true;
    }
  | {
      /** Each firing alert is soon sent, silenced, or named in a message */
      readonly 'alerts-told': true;
    }
  | {
      /** Redis holds every acknowledged sample at the end */
      readonly 'redis-complete': true;
    }
  | {
      /** The longest time between two samples of a shared target */
      readonly 'scraped-within': Duration;
      /** The largest share of the samples that two agents have scraped */
      readonly twice?: number;
    }
  | {
      readonly 'leader-within': Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      /** All running brokers are ready again */
      readonly 'recovered-within': Duration;
      /** The name of a step. The time is measured from its end */
      readonly after?: string;
    }
  | {
      /** Every shard has all its replicas again */
      readonly 'replicas-restored-within': Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      /** No broker leads shards with much more than its share of the samples */
      readonly 'balanced-within': Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      /** Every broker has its share of the agents */
      readonly 'agents-spread-within': Duration;
      /** The name of a step. The time is measured from its end */
      readonly after?: string;
    }
  | {
      /** Every broker has at least half its share of the replicas */
      readonly 'replicas-spread-within': Duration;
      /** The name of a step. The time is measured from its end */
      readonly after?: string;
    }
  | {
      /** The brokers of the step keep fewer rows in memory */
      readonly 'memory-freed-within': Duration;
      /** The name of a step with the fault memory */
      readonly after: string;
    }
  | {
      /** Every viewer of the subscriber steps gets rows */
      readonly 'viewers-served-within': Duration;
      /** The name of a step. The time is measured from its end */
      readonly after?: string;
    }
  | {
      /** Both agents of a cloned host are warned */
      readonly 'clones-warned-within': Duration;
      /** The name of a step with a cloned host */
      readonly after: string;
    }
  | {
      /** The share of the queries that get a complete answer */
      readonly 'queries-answered': number;
      /** The name of a step with a load of queries */
      readonly during: string;
    }
  | {
      /** The share of the queries that are refused for lack of resources */
      readonly 'queries-refused': number;
      /** The name of a step with a load of queries */
      readonly during: string;
    }
  | {
      /** The share of samples that are acknowledged in time */
      readonly available: number;
      /** The time within which a sample must be acknowledged */
      readonly within?: Duration;
      /** The name of a step. Only the time while it lasted counts */
      readonly during?: string;
    }
  | {
      /** Missed heartbeats */
      readonly 'host-offline-after': number;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      /** A receiver is notified of an alert, exactly once */
      readonly 'alert-once': true | string;
      readonly within?: Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      /** No receiver is notified of an alert of another rule */
      readonly 'only-alerts': readonly string[];
    }
  | {
      /** One of the receivers of the scenario or its files */
      readonly told: string;
      /** All the alerts that it gets, as RULE/HOST or RULE */
      readonly of: readonly string[];
      /** It gets each at least this often, with its reminders */
      readonly times?: number;
      /** The number of messages with firing alerts */
      readonly messages?: number;
      readonly 'not-before'?: Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      readonly machine: string;
      readonly 'is-or-reaches': string;
      readonly within?: Duration;
      /** The name of a step. The time is measured from its beginning */
      readonly after?: string;
    }
  | {
      readonly machine: string;
      readonly never: string;
      /** The name of a step. Only the time while it lasted counts */
      readonly during?: string;
    };

export interface Scenario {
  /** The failure that this scenario shows */
  readonly name: string;
  /** The seed of all random numbers in the simulator */
  readonly seed?: string | number;
  readonly cluster?: {
    readonly brokers?: number;
    readonly shards?: 1 | 2 | 4 | 8 | 16 | 32 | 64;
    readonly replicas?: number;
    /** The zone of each broker, in order; replicas are spread over them */
    readonly zones?: readonly string[];
    /** Settings that differ from the defaults, as in /api/v1/cluster/config */
    readonly config?: Readonly<Record<string, number>>;
    readonly storage?: 'embedded' | 'redis';
  };
  readonly workload?: {
    /** Agents that report */
    readonly hosts?: number;
    /** Exporters whose samples come by remote write */
    readonly exporters?: number;
    /** Targets that the agents share as one group, and scrape */
    readonly scraped?: number;
    /** Series of each host, and pods of each exporter */
    readonly metrics?: number;
    /** Between two samples */
    readonly every?: Duration;
    /** Each sender begins with the samples of this much time before the run */
    readonly past?: Duration;
    /** Between two of those samples */
    readonly 'past-every'?: Duration;
    /** After this time, the first exporter has only an `up` of 0 */
    readonly 'scrape-fails'?: Duration;
    /** After this time, the exporters send nothing */
    readonly 'sender-stops'?: Duration;
    /** The ways in which samples are untidy */
    readonly untidy?: readonly (
      | 'churn'
      | 'resets'
      | 'gaps'
      | 'nan'
      | 'labels'
      | 'markers'
      | 'late'
      | 'repeats'
      | 'corrections'
      | 'shared-host'
      | 'targets'
      | 'deletions'
      | 'senders'
    )[];
  };
  /** Files and folders as for vedette alerts apply */
  readonly apply?: string | readonly string[];
  /** Alert rules by name, as in /api/v1/alerts/rules */
  readonly rules?: Readonly<
    Record<
      string,
      {
        readonly fn?:
          | 'avg'
          | 'min'
          | 'max'
          | 'sum'
          | 'count'
          | 'first'
          | 'last'
          | 'stddev'
          | 'rate'
          | 'increase'
          | 'p50'
          | 'p75'
          | 'p90'
          | 'p95'
          | 'p99'
          | 'p999';
      } & Readonly<Record<string, unknown>>
    >
  >;
  /** Receivers by name, with match, after, repeat, during, rotation and alertmanager */
  readonly receivers?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** By name, as in /api/v1/alerts/routes */
  readonly routes?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** By name, with source, target and equal */
  readonly inhibitions?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** By id, as in /api/v1/silences. `from` counts from the start */
  readonly silences?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** Checks by name, as in /api/v1/checks. Their services are simulated */
  readonly checks?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** Settings that work only in simulated time */
  readonly simulation?: {
    /** The time at which the brokers start */
    readonly start?: string;
    /** The heartbeat of Raft. An election begins after five to ten */
    readonly heartbeat?: Duration;
    /** Of the history; default: for ever */
    readonly retention?: Duration;
    /** Of rollups, and of samples that are 5s or more apart; default: retention */
    readonly 'retention-rollups'?: Duration;
    /** The size limit of the history of each broker */
    readonly 'retention-bytes'?: number;
    /** The free space on the disk of each broker */
    readonly 'free-bytes'?: number;
    /** The brokers send their rows on to a system that refuses so many requests */
    readonly 'remote-write-refusals'?: number;
    /** History files of shard 0 that every broker has lost */
    readonly 'lost-files'?: number;
    /** Each replica takes a snapshot after this many bytes of entries, and keeps no more of its log than it must */
    readonly 'log-bytes'?: number;
  };
  readonly for?: Duration;
  readonly steps?: readonly Step[];
  readonly expect?: readonly Expectation[];
}
