// level: slow
// Twenty hours of untidy samples, of which nearly all have left memory.
// needs: prometheus
// watchdog: 600s
import { answersFromFiles } from './from-files.ts';

answersFromFiles({
  hours: 20,
  hosts: 6,
  limits: { partValuesMax: 0, partValuesMin: 30_000, tidyMs: 1_000 },
}).run();
