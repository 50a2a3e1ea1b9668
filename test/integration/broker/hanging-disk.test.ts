// level: slow
// watchdog: 240s
// The disk of a real broker hangs in its first minute. A preloaded library holds its system calls while a file exists.
// Ten seconds later, it also holds name look-ups and the opening of files, as if they had left the cache.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { json } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { startMailServer } from '../../support/mail-server.ts';
import { issue } from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('hanging disk');
const MINUTE = 60_000;
const LIBRARY = `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <linux/fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static void hang(void) {
  if (getenv("SPARES_MAIN_THREAD")[0] == '1' && gettid() == getpid()) return;
  while (access(getenv("HANGS_WHILE"), F_OK) == 0) usleep(200000);
}
static void hang_later(const char *path) {
  struct stat mark;
  if (!strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5) || !strncmp(path, "/dev/", 5)) return;
  if (stat(getenv("HANGS_WHILE"), &mark) == 0 && time(NULL) - mark.st_mtime > 10) hang();
}
int open64(const char *path, int flags, int mode) {
  hang_later(path);
  return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
void *fopen64(const char *path, const char *mode) {
  hang_later(path);
  return ((__typeof__(&fopen64))dlsym(RTLD_NEXT, "fopen64"))(path, mode);
}
int getaddrinfo(const char *name, const char *service, const void *hints, void *found) {
  hang_later("/etc/hosts");
  return ((__typeof__(&getaddrinfo))dlsym(RTLD_NEXT, "getaddrinfo"))(name, service, hints, found);
}
int fsync(int file) { hang(); return syscall(SYS_fsync, file); }
int fdatasync(int file) { hang(); return syscall(SYS_fdatasync, file); }
ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t at) {
  hang();
  return syscall(SYS_pwrite64, file, bytes, length, at);
}
`;
const directory = tempDirectory('hanging');
execFileSync('cc', ['-shared', '-fPIC', '-xc', '-o', `${directory}/hang.so`, '-'], { input: LIBRARY });
process.env['LD_PRELOAD'] = `${directory}/hang.so`;

async function addressOf(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `localhost:${(server.address() as AddressInfo).port}`;
}

/** Each of them needs a name to be looked up. */
async function startReceivers() {
  const told: string[] = [];
  const hook: RequestListener = async (request, response) => {
    const { alerts } = (await json(request)) as { alerts: { rule: string; state: string }[] };
    told.push(...alerts.map(({ rule, state }) => `${request.url?.split('/').at(-1)}: ${rule} ${state}`));
    response.end();
  };
  const { cert, key } = await issue('localhost', { days: 7, hosts: ['localhost'] });
  const plain = await addressOf(createServer(hook));
  const secure = await addressOf(createSecureServer({ cert, key }, hook));
  const { port, mails } = await startMailServer(new Map());
  const receivers = {
    plain: { url: `http://${plain}/plain` },
    secure: { url: `https://${secure}/secure`, ca: cert },
    trusted: { url: `https://${secure}/trusted` },
    proxied: { url: 'http://hooks.invalid/proxied', proxy: `http://${plain}` },
    mail: { url: `smtp://localhost:${port}/?from=vedette@example.com&to=ops@example.com` },
  };
  return { receivers, told, mails, cert };
}

async function tellsOfItsDisk(id: string, port: number, sparesMainThread: boolean): Promise<void> {
  const { receivers, told, mails, cert } = await startReceivers();
  const grpc = `127.0.0.1:${port}`;
  const http = `127.0.0.1:${port + 1}`;
  const mark = `${directory}/${id}.hangs`;
  writeFileSync(`${directory}/${id}.pem`, cert);
  process.env['SSL_CERT_FILE'] = `${directory}/${id}.pem`;
  process.env['HANGS_WHILE'] = mark;
  process.env['SPARES_MAIN_THREAD'] = sparesMainThread ? '1' : '0';
  const flags = [`--id=${id}`, `--peers=${id}=${grpc}`, `--grpc=${grpc}`, `--http=${http}`];
  const broker = startVedette('broker', ...flags, `--data=${directory}/${id}`);
  const toAll = (state: string) =>
    ['plain', 'proxied', 'secure', 'trusted'].map((name) => `${name}: no-writes ${state}`);
  try {
    await until(`${id} is ready`, () => broker.output().includes(`${id} ready`), MINUTE);
    for (const [name, receiver] of Object.entries(receivers)) {
      const request = {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(receiver),
      };
      const response = await fetch(`http://${http}/api/v1/alerts/receivers/${name}`, request);
      assert.ok(response.ok, await response.text());
    }
    writeFileSync(mark, '');
    await until(`${id} tells everybody`, () => told.length >= 4 && mails.length > 0, MINUTE);
    assert.equal(told.toSorted(), toAll('firing'));
    assert.match(mails[0]?.text ?? '', 'The brokers cannot store anything');
    rmSync(mark);
    await until(`${id} tells the end`, () => toAll('ended').every((end) => told.includes(end)), MINUTE);
  } finally {
    rmSync(mark, { force: true });
    broker.child.kill('SIGKILL');
    await broker.closed;
  }
}

test('everybody hears of no-writes within a minute, whether the thread pool hangs or the main thread, too', async () => {
  const base = await freePortBase(4);
  const ends = await Promise.allSettled([
    tellsOfItsDisk('pool', base + 1, true),
    tellsOfItsDisk('main', base + 3, false),
  ]);
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
});

test.run();
