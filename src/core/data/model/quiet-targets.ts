// The targets of OTLP whose silence is no outage: scripts, and senders of deltas (actors/cluster/shard/hosts/sender-runs.ts).

export interface WithJobs {
  readonly kind: string;
  readonly jobs: readonly { readonly mayEnd?: boolean | undefined }[];
}

export const mayBeSilent = ({ kind, jobs }: WithJobs): boolean =>
  kind === 'target' && jobs.length > 0 && jobs.every(({ mayEnd }) => mayEnd === true);

/** The state that people see. Such a target has ended or is idle, which `offline` would make look like a failure. */
export const shownState = (host: WithJobs & { readonly state: string }): string =>
  host.state === 'offline' && mayBeSilent(host) ? 'quiet' : host.state;
