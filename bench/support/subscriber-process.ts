// Opens subscriptions to all rows, spread evenly over the brokers, and reports to its parent how many rows arrived.
//
//   node dist/bench/support/subscriber-process.js COUNT ADDRESS …
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';

const REPORT_EVERY_MS = 100;
const [count = '', ...addresses] = process.argv.slice(2);
const clients = createMonitorClients();
let rows = 0;

function fail(error: Error): never {
  process.stderr.write(`${error.message}\n`);
  process.exit(1);
}

for (let n = 0; n < Number(count); n++) {
  const { inbox } = clients
    .get(addresses[n % addresses.length] ?? '')
    .subscribe({ delivery: vedette.v1.Delivery.EVERY });
  inbox.subscribe({
    next({ frames, gap }) {
      if (gap !== null && gap !== undefined) fail(new Error(`rows are missing: ${gap.reason}`));
      for (const { timestampsMs } of frames) rows += timestampsMs?.length ?? 0;
    },
    error: fail,
    complete: () => fail(new Error('a subscription has ended')),
  });
}
setInterval(() => process.send?.(rows), REPORT_EVERY_MS);
process.on('disconnect', () => process.exit(0));
