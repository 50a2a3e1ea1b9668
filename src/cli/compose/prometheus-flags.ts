// The version and the flags of a Prometheus change its series and answers, although its file does not show that.
import { promqlDuration } from '../../core/data/promql/literals.ts';
import { LOOKBACK_MS } from '../prometheus/own-scrapes.ts';
import type { Stack } from './clients.ts';
import { namedVersion } from './override.ts';
import { flagOf } from './project.ts';

/** vedette has these anyway, or they change no series. A query that needs a feature of PromQL is checked by itself. */
const HARMLESS_FEATURES = new RegExp(
  `^(?:${[
    'native-histograms',
    'promql-(?!delayed-name-removal).*',
    'remote-write-receiver',
    'otlp-(?:write-receiver|deltatocumulative)',
    'auto-(?:gomaxprocs|gomemlimit|reload-config)',
    'memory-snapshot-on-shutdown',
    'concurrent-rule-eval',
    'delayed-compaction',
    'metadata-wal-records',
    'new-service-discovery-manager',
    'use-uncached-io',
    'old-ui',
  ].join('|')})$`,
);

export function remarkOnBehaviour({ prometheus, remark }: Stack): void {
  const { words } = prometheus;
  if (namedVersion(prometheus) === undefined)
    remark(
      'note',
      prometheus,
      'its image names no version, so 3 is assumed. For 2, put VEDETTE_PROMETHEUS_VERSION=2 into its environment',
    );
  // The flag may be given several times.
  const lists = words.map((_, at) => flagOf({ ...prometheus, words: words.slice(0, at + 1) }, 'enable-feature') ?? '');
  for (const feature of new Set(lists.flatMap((list) => list.split(',')).filter(Boolean)))
    if (feature === 'exemplar-storage') remark('note', prometheus, 'vedette stores no exemplars');
    else if (!HARMLESS_FEATURES.test(feature))
      remark(
        'unchecked',
        prometheus,
        `--enable-feature=${feature} is not taken over, and may change its series or answers`,
      );
  const lookback = flagOf(prometheus, 'query.lookback-delta');
  if (lookback !== undefined && promqlDuration(lookback) !== LOOKBACK_MS)
    remark('unsupported', prometheus, `--query.lookback-delta=${lookback} is not taken over: queries look back 5m`);
}
