// Loaded into the program, so that stored data meets the same world on every machine and in every year.
//
//   FIXTURE_OFFSET_MS   is added to the clock
//   FIXTURE_WEBHOOK     the port on the loopback that stands for receiver.invalid, and for the port of the checks
//   FIXTURE_HTTP        the port on the loopback that stands for the HTTP address of broker.invalid, which commands ask
//   FIXTURE_PROC        hides mounts, devices, sensors, containers, listeners and the names of processes from an agent. So they get
//                       into no fixture, and the agent finds no server of this machine. The id of the boot comes from the file `boot-id`
//   FIXTURE_READS       a directory. The program prints the name of each file that it reads there, and counts no logs
import dns from 'node:dns/promises';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import os from 'node:os';

const { now } = Date;
const offset = Number(process.env.FIXTURE_OFFSET_MS);
Date.now = () => now() + offset;

// The releases connect to the name. Later versions look it up first.
const STAND_IN = '127.0.0.99';
const { lookup } = dns;
const { FIXTURE_HTTP } = process.env;
const isKnown = (name) => name === 'receiver.invalid' || (name === 'broker.invalid' && FIXTURE_HTTP !== undefined);
dns.lookup = (name, options) => lookup(isKnown(name) ? STAND_IN : name, options);

const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const [options] = args.flat();
  if (FIXTURE_HTTP !== undefined && Number(options?.port) === 7511)
    Object.assign(options, { host: '127.0.0.1', port: Number(FIXTURE_HTTP) });
  else if (['receiver.invalid', STAND_IN].includes(options?.host) || Number(options?.port) === 1)
    Object.assign(options, { host: '127.0.0.1', port: Number(process.env.FIXTURE_WEBHOOK) });
  return connect.apply(this, args);
};

if (process.env.FIXTURE_PROC !== undefined) {
  const isHidden = (path) => /^\/(?:sys|run)\/|^\/proc\/.*(?:mount|diskstats|net\/|\/comm$)/.test(String(path));
  const standIn = (path) => (path === '/proc/sys/kernel/random/boot_id' ? new URL('boot-id', import.meta.url) : path);
  for (const [owner, name] of [
    [fs, 'readFileSync'],
    [fs, 'openSync'],
    [fs, 'readdirSync'],
    [fs, 'existsSync'],
    [fs.promises, 'readdir'],
  ]) {
    const real = owner[name];
    owner[name] = (path, ...rest) => real(isHidden(path) ? '/proc/hidden' : standIn(path), ...rest);
  }
}

const { FIXTURE_READS } = process.env;
if (FIXTURE_READS !== undefined) {
  if (process.argv.includes('count-logs')) process.exit();
  const real = fs.readFileSync;
  fs.readFileSync = (path, ...rest) => {
    if (String(path).startsWith(FIXTURE_READS)) console.error(`reads ${path.slice(FIXTURE_READS.length)}`);
    return real(path, ...rest);
  };
}

// With its low priority, the process that reads Parquet files would miss its timeouts while other tests keep all cores busy.
os.setPriority = () => {};
syncBuiltinESMExports();
