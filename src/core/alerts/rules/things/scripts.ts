// The built-in rules about the scripts of --scripts. The agent judges their runs (core/host/scripts/results.ts).
import { type Entries, IS_SET } from './entry.ts';

const SCRIPT = 'Script {labels.script} on {host}';
const WHY = 'Run the script as the user of the agent to see all its output.';
const OF_SCRIPT = { ...IS_SET, for: '10s', reasons: 'script_problem_reason', why: WHY };

export const OF_SCRIPTS: Entries = {
  'script-critical': {
    ...OF_SCRIPT,
    metric: 'script_problem{level=critical}',
    severity: 'critical',
    words: 'A script reports a critical state, hangs or crashes, and its retries agree',
    message: `${SCRIPT} fails: {reason}`,
    resolved: `${SCRIPT} no longer fails`,
  },
  'script-warning': {
    ...OF_SCRIPT,
    metric: 'script_problem{level=warning}',
    words: 'A script warns or reports an unknown state, and its retries agree',
    message: `${SCRIPT} warns: {reason}`,
  },
};
