// level: slow
// PromQL over real files gives the answers of a real Prometheus.
// needs: prometheus
// watchdog: 120s
import { answersFromFiles } from '../../prometheus/from-files.ts';

answersFromFiles({
  hours: 4,
  hosts: 5,
  limits: { partValuesMax: 0, partValuesMin: 12_000, tidyMs: 300 },
}).run();
