// Preload this into a broker. Its clocks begin a day behind, and each SIGUSR2 makes them leap by two minutes. SIGURG sets them right.
const { isMainThread } = require('node:worker_threads');

if (isMainThread && process.argv.includes('broker')) {
  const DAY_MS = 86_400_000;
  let behindMs = DAY_MS;
  const [now, monotonic] = [Date.now, performance.now.bind(performance)];
  Date.now = () => now() - behindMs;
  performance.now = () => monotonic() + DAY_MS - behindMs;
  process.on('SIGUSR2', () => (behindMs = Math.max(0, behindMs - 120_000)));
  process.on('SIGURG', () => (behindMs = 0));
}
