// A real journald in a mount namespace of its own. Programs that run there see only its journal, and stand-ins for the kernel's log, the
// counter of OOM kills and `systemctl`. It needs root.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';

const SET_UP = `
mount -t tmpfs run /run
[ ! -d /var/log/journal ] || mount -t tmpfs none /var/log/journal
mkdir -p /run/log/journal /run/systemd/system /run/systemd/journald.conf.d
chgrp systemd-journal /run/log/journal
chmod 2755 /run/log/journal
printf '[Journal]\\nStorage=volatile\\nAudit=\\nForwardToWall=no\\nRateLimitBurst=0\\n' >/run/systemd/journald.conf.d/test.conf
mount --bind "$1/vmstat" /proc/vmstat
mount --bind "$1/kmsg" /dev/kmsg
SYSTEMD_LOG_TARGET=console exec /lib/systemd/systemd-journald`;

/** A field in journald's native protocol. This form takes any bytes. */
function field([name, value]: [string, string | Buffer]): Buffer {
  const length = Buffer.alloc(8);
  length.writeUInt32LE(Buffer.byteLength(value));
  return Buffer.concat([Buffer.from(`${name}\n`), length, Buffer.from(value), Buffer.from('\n')]);
}

/** Node.js has no datagrams on Unix sockets. Perl is part of every Debian. */
const SEND = `use Socket; socket(S, AF_UNIX, SOCK_DGRAM, 0); local $/;
send(S, <STDIN>, 0, sockaddr_un("/run/systemd/journal/socket")) or die $!`;

export async function startJournald() {
  const directory = tempDirectory('journald');
  const [bin, vmstat, failed] = ['bin', 'vmstat', 'failed'].map((name) => join(directory, name)) as [
    string,
    string,
    string,
  ];
  mkdirSync(bin);
  writeFileSync(join(bin, 'systemctl'), `#!/bin/sh\ncat '${failed}'\n`, { mode: 0o755 });
  writeFileSync(failed, '');
  writeFileSync(vmstat, 'oom_kill 0\n');
  execFileSync('mkfifo', [join(directory, 'kmsg')]);
  const kmsg = openSync(join(directory, 'kmsg'), 'r+');
  const child = spawn('unshare', ['--mount', 'sh', '-ec', SET_UP, 'sh', directory], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const stop = () => child.kill('SIGKILL');
  process.on('exit', stop);
  let said = '';
  child.stderr.on('data', (text: Buffer) => (said += text.toString()));
  const enter = [`--target=${child.pid}`, '--mount', `--wd=${process.cwd()}`];
  const inside = (args: readonly string[], input?: Buffer) =>
    execFileSync('nsenter', [...enter, ...args], { input, stdio: 'pipe' });
  await until(
    'journald listens',
    () => {
      if (child.exitCode !== null) throw new Error(`journald needs root, and a mount namespace: ${said}`);
      const has = (path: string) => existsSync(`/proc/${child.pid}/root/run/systemd/${path}`);
      return has('journald.conf.d/test.conf') && has('journal/socket');
    },
    30_000,
  );
  let [kills, records] = [0, 0];
  return {
    /** The arguments of `nsenter` before a command that must run beside this journald. */
    enter,
    /** The directory with the stand-in for `systemctl`. */
    bin,
    write(...entries: readonly Readonly<Record<string, string | Buffer>>[]): void {
      for (const entry of entries) inside(['perl', '-e', SEND], Buffer.concat(Object.entries(entry).map(field)));
    },
    /** Resolves when the journal has a line with this text. */
    has: (text: string) =>
      until(`the journal has ${text}`, () => inside(['journalctl', '--all', '--output=cat']).includes(text), 30_000),
    /** journald reads one record at a time, as the kernel gives them. So wait for each. */
    writeKernel(text: string): void {
      writeSync(kmsg, `3,${++records},${process.hrtime.bigint() / 1000n},-;${text}\n`);
    },
    countKill: () => writeFileSync(vmstat, `oom_kill ${++kills}\n`, { flag: 'r+' }),
    failUnits: (...units: string[]) =>
      writeFileSync(failed, units.map((unit) => `${unit} loaded failed failed A unit\n`).join('')),
    stop,
  };
}
