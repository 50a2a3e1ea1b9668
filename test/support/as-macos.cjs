// Preload this to run the adapters for macOS on Linux. It changes what Node.js says about the system, as libuv's src/unix/darwin.c does:
// caches count as used memory, and no time is counted for interrupts. /proc and /sys are missing. A test must put a `vm_stat` on the PATH.
const fs = require('node:fs');
const Module = require('node:module');
const os = require('node:os');

Object.defineProperty(process, 'platform', { value: 'darwin' });

const { cpus } = os;
os.cpus = () => cpus().map((cpu) => ({ ...cpu, times: { ...cpu.times, irq: 0 } }));
os.freemem = () => os.totalmem() / 100;
process.availableMemory = os.freemem;

const hidden = (path) => (/^\/(?:proc|sys)(?:\/|$)/.test(String(path)) ? `/missing${String(path)}` : path);
for (const calls of [fs, fs.promises])
  for (const name of Object.keys(calls).filter((one) =>
    /^(?:exists|open|read(?:File|dir|link)|l?stat)(?:Sync)?$/.test(one),
  )) {
    const call = calls[name];
    calls[name] = Object.assign((path, ...rest) => call(hidden(path), ...rest), call);
  }
Module.syncBuiltinESMExports();

// esbuild, DuckDB and Snappy choose a package by the platform, but only their builds for Linux can run here.
const resolveFilename = Module._resolveFilename;
Module._resolveFilename = (name, ...rest) =>
  resolveFilename.call(
    Module,
    name
      .replace(/^(@esbuild\/|@duckdb\/node-bindings-)darwin-/, '$1linux-')
      .replace(/^(@napi-rs\/snappy-)darwin-(\w+)/, '$1linux-$2-gnu'),
    ...rest,
  );
