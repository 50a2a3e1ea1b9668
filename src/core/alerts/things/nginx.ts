// The built-in rules about nginx. service-rules.ts has their invariants.
import { DOWN, type ServiceEntry } from './entry.ts';

const NGINX = 'nginx {labels.port} on {host}';

export const OF_NGINX: Readonly<Record<string, ServiceEntry>> = {
  'nginx-down': {
    ...DOWN,
    metric: 'nginx_up',
    topic: 'nginx_up',
    words: 'nginx does not answer',
    message: `${NGINX} is down`,
    why: 'It has stopped, hangs, or no longer serves its stub_status. Its error log has the reason.',
  },
  'nginx-connections-full': {
    // nginx does not tell its limit. It reads the two counters one after the other, so they may differ by a few.
    promql: 'rate(nginx_connections_accepted[3m]) - rate(nginx_connections_handled[3m])',
    threshold: 0.1,
    recover: 0.05,
    for: '1m',
    topic: 'nginx_connections_handled',
    words: 'nginx drops connections',
    message: `${NGINX} drops connections`,
    why: 'Its workers have no connections left. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream.',
  },
};
