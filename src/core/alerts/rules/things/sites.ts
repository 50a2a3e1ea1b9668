// The built-in rules about the requests in access logs. The agent judges them (core/host/sites).
import { type Entries, type Entry, IS_SET } from './entry.ts';

const REQUESTS = '{value} of requests to {labels.site} on {host}';
const SYMPTOM: Entry = {
  ...IS_SET,
  since: 'release-0.5',
  reasons: 'site.problem.reason',
  unit: 'share',
  about: 'site',
  isSymptom: true,
  knowsCause: false,
};

export const OF_SITES: Entries = {
  'requests-failing': {
    ...SYMPTOM,
    metric: 'site.problem{site.problem=failing}',
    for: '30s',
    severity: 'critical',
    words: 'Far more requests to a site fail than usual',
    message: `${REQUESTS} fail`,
    messageWithReason: `${REQUESTS} {reason}`,
    resolved: 'Requests to {labels.site} on {host} no longer fail',
    why: 'The home page may still work. The access log shows which pages fail.',
  },
  'requests-slow': {
    ...SYMPTOM,
    metric: 'site.problem{site.problem=slow}',
    for: '40s',
    words: 'Many requests to a site take four times as long as usual',
    message: `${REQUESTS} are slow`,
    messageWithReason: `${REQUESTS} take about {reason}`,
    resolved: 'Requests to {labels.site} on {host} are no longer slow',
    why: 'The access log shows which pages are slow.',
  },
};
