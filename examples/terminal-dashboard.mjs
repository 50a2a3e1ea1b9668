// The busiest hosts and the latest events, live in a terminal.
//
//   node examples/terminal-dashboard.mjs http://127.0.0.1:8080
//
// A dashboard with certificates needs VEDETTE_TOKEN, and the path of its ca.crt after the address.
import { readFileSync } from 'node:fs';
import { combineLatest, mergeMap, scan, startWith } from 'rxjs';
import { connect } from 'vedette/client';

const [url = 'http://127.0.0.1:8080', caFile] = process.argv.slice(2);
const vedette = connect(url, { token: process.env.VEDETTE_TOKEN, ca: caFile && readFileSync(caFile) });

const busiest = vedette.watchTopK({ metric: 'system.cpu.utilization', k: 10, windowMs: 10_000 });
const events = vedette.subscribe({ metrics: ['system.uptime'], events: true, backfillMs: 60_000 }).pipe(
  mergeMap((update) => update.events),
  scan((latest, event) => [...latest, event].slice(-5), []),
);

combineLatest([vedette.status, busiest.pipe(startWith({ rows: [] })), events.pipe(startWith([]))]).subscribe({
  next([status, top, latest]) {
    console.clear();
    console.log(`${url} · ${status.problem?.message ?? status.state} ${top.incompleteReason ?? ''}\n`);
    for (const { hostId, value } of top.rows)
      console.log(hostId.padEnd(24), '█'.repeat(value * 40).padEnd(40, '·'), `${Math.round(value * 100)} %`);
    for (const { atMs, subject, state } of latest) console.log(new Date(atMs).toLocaleTimeString(), subject, state);
  },
  error({ message }) {
    console.error(message);
    process.exitCode = 1;
  },
});
