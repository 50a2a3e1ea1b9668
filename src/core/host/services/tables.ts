// The types of the tables in gen/services, which the set-up writes from services/*.yaml.

export interface ServiceFacts {
  readonly name: string;
  readonly title: string;
  /** The titles of programs that count as this service. */
  readonly forks: readonly string[];
  /** The start of the names of its metrics. */
  readonly prefix: string;
  /** The metric that is 0 while it is down. Without an agent, a program that serves its own metrics lacks it. */
  readonly up: string;
  /** A database answers its clients itself. A proxy passes their requests on. */
  readonly kind: 'database' | 'proxy' | 'other';
  /** True if it greets a client before the client sends anything. */
  readonly speaksFirst: boolean;
  /** Its name, and the first words of its packages, units and metrics. */
  readonly family: readonly string[];
  /** A final `*` stands for any end. Empty if other software has the same program, such as `java`. */
  readonly programs: readonly string[];
  /** Its usual ports for clients, and those of its own metrics. */
  readonly ports: readonly number[];
  readonly pagePorts: readonly number[];
}

/** For "What changed?". The three patterns match whole names. */
export interface MetricFacts {
  readonly titles: Readonly<Record<string, string>>;
  readonly counters: string;
  readonly gauges: string;
  readonly clocks: string;
  readonly hiddenLabels: readonly string[];
  /** The jobs that only repeat the name of a service. */
  readonly jobs: readonly string[];
}

export interface ServiceChart {
  readonly title: string;
  /** A unit of core/features/saved-dashboards/units.ts. */
  readonly unit: string;
  /** The name and the query of each line, with `$host` as a matcher. A line is left out unless the host has the metrics of its query. */
  readonly lines: Readonly<Record<string, string>>;
  /** The rules whose alerts are marked: those with a threshold on this axis, and others. */
  readonly onAxis: readonly string[];
  readonly rules: readonly string[];
}
