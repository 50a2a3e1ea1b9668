// The bodies and answers of hosts.ts.
import { z } from 'zod';
import { Change, completeness, count, error, labels, listChanges, text, texts, time, value } from './common-schemas.ts';

const Host = z.object({
  hostId: text,
  kind: z.enum(['host', 'target']).describe('A host is a machine. A target is any other source of samples.'),
  state: text.describe('unseen, online, stale, suspect, offline, removed or retired. A former name is removed.'),
  stateSince: time.nullable(),
  current: z.boolean().describe('False if this is the last known state.'),
  labels,
  firstSeen: time,
  lastSeen: time,
  shard: count,
  owner: text.describe("The broker that leads the host's shard."),
  clockSkewMs: z.number().describe("Says how far the host's clock is ahead of the broker's."),
  rejection: text.describe('The reason why the brokers reject rows of this host; empty if they do not.'),
  jobs: z
    .array(
      z.object({
        labels: labels.describe('Those of its `up`, or those that its series share; and those of its `target_info`.'),
        state: z.enum(['reporting', 'silent', 'ended']),
        sinceMs: time.describe('When it began to report; afterwards, the time of its last sample.'),
        isDown: z.boolean().describe('True if its last `up` is 0.'),
        error: text.describe('The reason why the scrape fails; empty if it is not known.'),
        intervalMs: z.number().optional().describe('The time between its samples, if that is more than two minutes.'),
        mayEnd: z.boolean().optional().describe('True for a sender of OTLP whose silence is no outage.'),
        hasDeltas: z.boolean().optional().describe('True if it sends deltas of OTLP.'),
      }),
    )
    .describe('The scrape jobs that report for it: those of Prometheus, of OTLP or of its agent.'),
  services: z
    .array(
      z.object({
        name: text.describe('Such as `postgresql`, `redis` or `nginx`. It is the label `job` of its series.'),
        port: count.describe('0 if it listens only on a Unix socket.'),
        state: z.enum(['found', 'read', 'refused']).describe('A service that has stopped stays `read`.'),
        down: z.boolean().exactOptional().describe('True while it has stopped, or does not answer the agent.'),
        downOnly: z.boolean().exactOptional().describe('True if its agent tells when it is down, but has no figures.'),
        reason: text.exactOptional().describe('The reason why it is not read, or does not answer.'),
        remedy: text.exactOptional().describe('A command or a piece of configuration that makes the agent read it.'),
        unit: text.exactOptional().describe('The systemd unit in which it runs or last ran, if that is known.'),
        container: text.exactOptional().describe('The container in which it runs or last ran, if that is known.'),
        mountpoint: text.exactOptional().describe('That of the file system with its data, if it is known.'),
        upstreams: z.array(count).exactOptional().describe('The ports of this host to which it passes requests.'),
      }),
    )
    .describe('The services that its agent has found.'),
  portUnits: labels.exactOptional().describe('By port: the systemd unit that listens on it, or did a short while ago.'),
  addresses: texts.exactOptional().describe('Its IP addresses, as its agent sees them.'),
  distribution: text.exactOptional().describe('The name of its Linux distribution, if its agent tells it.'),
  kernel: text.exactOptional().describe('The release of its kernel, if its agent tells it.'),
  agentVersion: text.exactOptional().describe('The version of its agent, if it has one.'),
  sameAs: text.exactOptional().describe('Of an exporter or a former name: the host under which its machine is listed.'),
  formerNames: texts
    .exactOptional()
    .describe('The ids that it had before, the latest first. Earlier samples stay there.'),
  exporters: texts.exactOptional().describe('The targets that describe this machine.'),
  writer: text.exactOptional().describe('Of a local name such as `localhost:9100`: the host that it belongs to.'),
  duplicates: z
    .array(z.object({ agentId: text, address: text }))
    .describe('The agents that report under this name, if there are several.'),
});

const HostList = z.object({
  hosts: z.array(Host),
  ...listChanges,
  complete: z.boolean().describe('False if some hosts are missing or out of date.'),
  reason: text.describe('The reason why the list is incomplete; empty if it is complete.'),
});

const warnings = texts.exactOptional().describe('Points out names in the query that nobody reports.');
const estimateReason = text
  .exactOptional()
  .describe('Says why the result may not be exact, as when rollups have replaced expired samples.');

const Column = z.object({
  metric: text,
  labels,
  unit: text,
  kind: z.enum(['gauge', 'counter']).describe('The kind of the series, even if the values are aggregated.'),
  values: z.array(value).describe('One for each timestamp.'),
});

const HostMetrics = z.object({
  hostId: text,
  ...completeness,
  timestamps: z.array(time),
  columns: z.array(Column),
  warnings,
  estimateReason,
});

const textOrMs = z.union([text, z.number()]).exactOptional();

const Batch = z.object({
  requests: z.array(
    z
      .strictObject({
        hostId: text,
        metrics: z.union([texts, text]).exactOptional(),
        start: textOrMs,
        end: textOrMs,
        step: textOrMs,
        fn: text.exactOptional(),
      })
      .describe('The parameters of GET /api/v1/hosts/{id}/metrics.'),
  ),
});

const BatchResults = z.object({
  results: z
    .array(z.union([z.object({ response: HostMetrics }), z.object({ error })]))
    .describe('In the order of the requests.'),
});

const Aggregate = z.object({
  series: z.array(
    z.object({
      group: labels,
      timestamps: z.array(time),
      values: z.array(value),
      counts: z.array(count).describe('The number of samples behind each value.'),
    }),
  ),
  ...completeness,
  warnings,
  estimateReason,
});

const TopK = z.object({
  rows: z.array(
    z.object({
      hostId: text,
      value,
      samples: count,
      other: z.boolean().describe('True in the row for all other hosts.'),
    }),
  ),
  hostsConsidered: count,
  ...completeness,
  warnings,
  estimateReason,
});

const Programs = z.object({
  programs: z.array(
    z.object({
      name: text.describe('For a workload, its largest program.'),
      unit: text.describe('Its unit of systemd; empty if it has none, or several.'),
      container: text.describe('Its container; empty if it has none, or several.'),
      namespace: text.optional().describe('The namespace of its workload.'),
      workload: text.optional().describe('Its workload in Kubernetes; missing if it has none, or several.'),
      hostId: text.describe('For a total, the host with its largest part.'),
      hosts: count,
      value,
    }),
  ),
  hostsConsidered: count,
  ...completeness,
  warnings,
  estimateReason,
});

const Explanation = z.object({
  changes: z
    .array(
      Change.extend({
        trend: z
          .object({ before: z.array(value), during: z.array(value) })
          .describe('The means of equal parts of each period, for a small chart.'),
        commonLabels: z
          .array(text)
          .describe('The names of the labels that do not tell it from other series of its host.'),
      }),
    )
    .describe('Highest score first.'),
  seriesCompared: count.describe('The number of series with samples in both periods.'),
  beforeMs: time.describe('The time before is from `beforeMs` up to `startMs`.'),
  startMs: time,
  endMs: time,
  ...completeness,
  warnings,
});

const DeletedHost = z.object({ hostId: text, state: z.literal('retired') });

export const hostSchemas = {
  Host,
  HostList,
  DeletedHost,
  Column,
  HostMetrics,
  Batch,
  BatchResults,
  Aggregate,
  TopK,
  Programs,
  Change,
  Explanation,
};
