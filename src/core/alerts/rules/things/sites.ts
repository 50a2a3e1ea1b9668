// The built-in rules about the requests in access logs. The agent judges them (core/host/sites).
import { sites } from '../../../base/limits/sites.ts';
import { type Entries, type Entry, IS_SET } from './entry.ts';

const REQUESTS = '{value} of requests to {labels.site} on {host}';
const SYMPTOM: Entry = {
  ...IS_SET,
  for: `${sites.failingMs / 1000}s`,
  reasons: 'site.problem.reason',
  ages: 'site.problem.age',
  calms: 'site.problem.calm',
  parts: 'site.problem.part',
  unit: 'share',
  about: 'site',
  messageWithoutValue: 'Far more requests to {labels.site} on {host} than usual {reason}',
  isSymptom: true,
  knowsCause: false,
};

export const OF_SITES: Entries = {
  'requests-failing': {
    ...SYMPTOM,
    metric: 'site.problem{site.problem=failing}',
    rests: false,
    severity: 'critical',
    words: 'Far more requests to a site fail than usual',
    message: `${REQUESTS} fail`,
    messageWithReason: `${REQUESTS} {reason}`,
    resolved: 'Requests to {labels.site} on {host} no longer fail',
    why: 'The access log shows which pages fail.',
  },
  'requests-refused': {
    ...SYMPTOM,
    metric: 'site.problem{site.problem=refused}',
    words: 'Pages of a site that have worked are now refused to its visitors, or missing',
    message: `${REQUESTS} are refused`,
    messageWithReason: `${REQUESTS} {reason}`,
    resolved: 'Requests to {labels.site} on {host} are no longer refused',
    why: 'The access log shows which pages they are. If they are gone on purpose, accept this as normal.',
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
