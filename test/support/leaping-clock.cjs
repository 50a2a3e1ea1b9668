// Preload this into a broker. Its clocks begin a day behind, and each SIGUSR2 makes them leap by a quarter of the time that they still lack.
const { isMainThread } = require('node:worker_threads');

if (isMainThread && process.argv.includes('broker')) {
  const DAY_MS = 86_400_000;
  let behindMs = DAY_MS;
  const [now, monotonic] = [Date.now, performance.now.bind(performance)];
  Date.now = () => now() - behindMs;
  performance.now = () => monotonic() + DAY_MS - behindMs;
  process.on('SIGUSR2', () => (behindMs = Math.floor(0.75 * behindMs)));
}
