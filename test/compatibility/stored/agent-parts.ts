// The parts of an agent that keep something on disk. record-agent.ts imports the same files from the checkout of a release.
export { annotateChanges } from '../../../src/actors/agent/changes/annotate-changes.ts';
export { counterFileAt } from '../../../src/actors/agent/host/counter-file.ts';
export { watchLogFailures } from '../../../src/actors/agent/log-failures/watch-log-failures.ts';
export { createProcCollector } from '../../../src/actors/agent/proc-collector.ts';
export { watchEarlierTargets } from '../../../src/actors/agent/scrape/earlier-targets.ts';
export { startScripts } from '../../../src/actors/agent/scripts/run-scripts.ts';
export { rememberedIn } from '../../../src/actors/agent/services/remembered.ts';
export { watchSites } from '../../../src/actors/agent/sites/watch-sites.ts';
export { watchErrors } from '../../../src/actors/agent/units/watch-errors.ts';
export { createSlowness } from '../../../src/actors/checks/slowness.ts';
export { createFailureCounter } from '../../../src/core/log-failures/failure-counter.ts';
export { createRequestCounter } from '../../../src/core/sites/request-counter.ts';
