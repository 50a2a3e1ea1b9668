// Loaded into the program, so that stored data meets the same world on every machine and in every year.
//
//   FIXTURE_OFFSET_MS   is added to the clock
//   FIXTURE_WEBHOOK     the port on the loopback that stands for receiver.invalid, and for the port of the checks
//   FIXTURE_PROC        hides mounts, devices, sensors, containers and listeners from an agent, so that their names get into no fixture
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
dns.lookup = (name, options) => lookup(name === 'receiver.invalid' ? STAND_IN : name, options);

const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const [options] = args.flat();
  if (['receiver.invalid', STAND_IN].includes(options?.host) || Number(options?.port) === 1)
    Object.assign(options, { host: '127.0.0.1', port: Number(process.env.FIXTURE_WEBHOOK) });
  return connect.apply(this, args);
};

if (process.env.FIXTURE_PROC !== undefined) {
  const isHidden = (path) => /^\/(?:sys|run)\/|^\/proc\/.*(?:mount|diskstats|net\/)/.test(String(path));
  for (const [owner, name] of [
    [fs, 'readFileSync'],
    [fs, 'openSync'],
    [fs, 'readdirSync'],
    [fs, 'existsSync'],
    [fs.promises, 'readdir'],
  ]) {
    const real = owner[name];
    owner[name] = (path, ...rest) => real(isHidden(path) ? '/proc/hidden' : path, ...rest);
  }
}

// With its low priority, the process that reads Parquet files would miss its timeouts while other tests keep all cores busy.
os.setPriority = () => {};
syncBuiltinESMExports();
