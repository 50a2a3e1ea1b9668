// The built-in rules about nginx. entry.ts has their invariants.
import { down, REFUSES, RESTARTS, type Entries, OF_SERVICE, sharing } from './entry.ts';

const NGINX = 'nginx {labels.port} on {host}';
const DROPS = 'rate(nginx_connections_accepted[3m]) - rate(nginx_connections_handled[3m])';

const SHARED = { ...OF_SERVICE, service: 'nginx', usualPorts: ['80', '443', '9113'], upMetric: 'nginx_up' };

export const OF_NGINX: Entries = sharing(SHARED, {
  'nginx-down': {
    ...down('nginx', SHARED.upMetric),
    why: 'It has stopped, hangs, or no longer serves its stub_status. Its error log has the reason.',
  },
  'nginx-workers-crashing': {
    ...RESTARTS,
    promql: 'changes(nginx_worker_crashes_total[5m])',
    threshold: 2,
    recover: 0.5,
    words: 'Workers of nginx have crashed more than {n} times in 5 min',
    message: `The workers of ${NGINX} crash again and again`,
    why: 'Each crash breaks the requests of a worker. The error log has the signal. Look for a lack of memory, or a faulty module.',
  },
  'nginx-worker-frozen': {
    ...REFUSES,
    promql: 'nginx_workers_stopped > 0',
    means: 'stuck',
    words: 'A worker of nginx is stopped',
    message: `Some requests to ${NGINX} hang: a worker is frozen`,
    why: 'A signal or a debugger has stopped the worker, and its clients wait. `ps` shows it in the state T. Send it SIGCONT.',
  },
  'nginx-refuses-connections': {
    ...REFUSES,
    promql: 'nginx_refusing_connections',
    knowsCause: true,
    stopsWork: true,
    words: 'nginx is full',
    message: `${NGINX} is full, and refuses connections: {labels.cause}`,
    why: 'Visitors get errors, or wait. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream or slow clients.',
  },
  'nginx-upstream-down': {
    ...REFUSES,
    promql: 'nginx_upstream_down',
    // An application needs longer to restart than a server.
    for: '30s',
    needsWatching: false,
    means: 'down',
    about: 'upstream',
    words: 'An upstream on the host of nginx has stopped',
    message: `${NGINX} answers with errors: its upstream {labels.upstream} has stopped`,
    why: 'Nothing listens at that address any more, so its visitors get 502. Start the application, or remove it from the configuration.',
  },
  'nginx-connections-full': {
    // nginx reads the two counters one after the other, so they may differ by a few. They cannot be read while it is full, so they show an
    // outage only after its end.
    promql: `${DROPS} unless on (instance, job, port) last_over_time(nginx_refusing_connections[4m])`,
    former: { promql: DROPS },
    threshold: 0.1,
    recover: 0.05,
    for: '1m',
    means: 'full',
    words: 'nginx drops connections',
    message: `${NGINX} drops connections`,
    why: 'Its workers have no connections left. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream.',
  },
});
