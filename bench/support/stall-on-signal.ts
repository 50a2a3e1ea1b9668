// Loaded into the brokers of `bench stalls`. After SIGUSR2, the main thread stalls again and again, while the thread of the pulses runs.
const STALL_MS = 700;
const RUN_MS = 30;

function stall(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
  setImmediate(() => setTimeout(stall, RUN_MS));
}

process.once('SIGUSR2', stall);
