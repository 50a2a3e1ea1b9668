// Free ports on the loopback, for servers that tests start.
//
// Test files run in parallel, each in its own process, and a port that is free now may be taken a moment later. So ports are handed out
// in blocks. A process owns a block as long as it listens on the block's first port, which is until it ends.
import { createServer, type Server } from 'node:net';

/** Below the range for outgoing connections, so that a restarted server finds its port free. */
const FIRST = 20_000;
const BLOCK = 32;
const BLOCKS = 375;

const randomBase = (): number => FIRST + BLOCK * Math.floor(Math.random() * BLOCKS);

/**
 * Returns a port number, the base. The next `count` ports after it are free, and reserved for this process.
 * @param nextBase returns the next base to try.
 */
export async function freePortBase(count: number, nextBase = randomBase): Promise<number> {
  if (count >= BLOCK) throw new RangeError(`at most ${BLOCK - 1} ports at once, not ${count}`);
  for (let attempt = 0; attempt < 50; attempt++) {
    const base = nextBase();
    const claim = await holdPort(base).catch(() => null);
    if (claim === null) continue;
    // One port at a time: on Windows, each listener opens 32 more sockets for its future connections.
    let free = 0;
    while (free < count && (await isFree(base + free + 1))) free++;
    if (free === count) return base;
    claim.close();
  }
  throw new Error(`could not find ${count} consecutive free ports`);
}

/** Occupies a port until this process ends. It does not keep the process open. */
export function holdPort(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer().unref();
    server.once('error', reject);
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

function isFree(port: number): Promise<boolean> {
  return holdPort(port).then(
    (server) => new Promise((resolve) => server.close(() => resolve(true))),
    () => false,
  );
}
