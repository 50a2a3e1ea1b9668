// The collectors for network interfaces and bonds.
//
// Invariant: only another process reads `LOCKED_FILES`. They wait for the kernel's lock of all interfaces, and then for the driver.
import { existsSync } from 'node:fs';
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { parseNetDev } from '../../../../core/data/linux/linux-proc.ts';
import { type IsolatedRead, MISSING, PATHS_MAX } from '../../../base/stores/disk/isolated-reads.ts';
import { namesIn, readNumber, readWord } from '../host/files.ts';
import { readBondPorts } from '../host/health.ts';
import { ABSENT, type Collector, labelText, mustRead, numberOf, type Page, RARELY_MS } from './page.ts';

/** The columns of /proc/net/dev. */
const TRAFFIC = [
  ...'bytes packets errs drop fifo frame compressed multicast'.split(' ').map((name) => `receive_${name}`),
  ...'bytes packets errs drop fifo colls carrier compressed'.split(' ').map((name) => `transmit_${name}`),
].map((name) => `node_network_${name}_total`);

export const netdev: Collector =
  ({ root }) =>
  async (page, each) => {
    for await (const { name: device, fields } of each(parseNetDev(mustRead(`${root}/proc/net/dev`)), 'interfaces')) {
      const labels = labelText({ device });
      TRAFFIC.forEach((name, at) => page.counter(name, numberOf(fields[at]), labels));
      const unhandled = readNumber(`${root}/sys/class/net/${device}/statistics/rx_nohandler`);
      page.counter('node_network_receive_nohandler_total', unhandled, labels);
    }
  };

/** The metrics of an interface, by their files. */
const LINK_FILES = Object.entries({
  addr_assign_type: 'address_assign_type',
  carrier: 'carrier',
  carrier_changes: 'carrier_changes_total',
  carrier_down_count: 'carrier_down_changes_total',
  carrier_up_count: 'carrier_up_changes_total',
  dev_id: 'device_id',
  dormant: 'dormant',
  flags: 'flags',
  ifindex: 'iface_id',
  iflink: 'iface_link',
  link_mode: 'iface_link_mode',
  mtu: 'mtu_bytes',
  name_assign_type: 'name_assign_type',
  netdev_group: 'net_dev_group',
  tx_queue_len: 'transmit_queue_length',
  type: 'protocol_type',
});

/** These files are read at each scrape. The others are read when one of these has changed, and once a minute. */
const CHANGING_FILES = ['operstate', 'carrier_changes', 'flags', 'mtu'];
const LOCKED_FILES = ['carrier', 'speed', 'duplex'];
const LINKS_AT_ONCE = Math.floor(PATHS_MAX / LOCKED_FILES.length);

interface Link {
  readonly device: string;
  readonly path: string;
  /** The contents of its files, by their names. */
  readonly words: Map<string, string>;
  readonly readAt: Millis;
  /** True until another process has read its `LOCKED_FILES`. */
  isDue: boolean;
}

function linkNow(directory: string, device: string, last: Link | undefined, now: Millis): Link {
  const path = `${directory}/${device}`;
  const words = new Map(CHANGING_FILES.map((file) => [file, readWord(`${path}/${file}`)]));
  const same = CHANGING_FILES.every((file) => last?.words.get(file) === words.get(file)) ? last : undefined;
  if (same !== undefined && now - same.readAt < RARELY_MS) return same;
  // A link that has not changed keeps these while their answer is late.
  for (const file of LOCKED_FILES) words.set(file, same?.words.get(file) ?? '');
  return { device, path, words, readAt: now, isDue: true };
}

/** It has one request under way at a time, so a lock that is never released costs one process. */
async function readLockedFiles(links: readonly Link[], readWords: IsolatedRead): Promise<void> {
  for (let at = 0; at < links.length; at += LINKS_AT_ONCE) {
    const some = links.slice(at, at + LINKS_AT_ONCE);
    const paths = some.flatMap(({ path }) => LOCKED_FILES.map((file) => `${path}/${file}`));
    const answers = [...(await readWords(paths.map((path) => Buffer.from(path).toString('latin1'))))];
    if (answers.length !== paths.length) continue;
    for (const link of some) {
      for (const file of LOCKED_FILES) link.words.set(file, answers.shift()?.replace(MISSING, '') ?? '');
      link.isDue = false;
    }
  }
}

function addLink(page: Page, { device, path, words }: Link): void {
  const read = (file: string) => cached(words, file, () => readWord(`${path}/${file}`));
  const operstate = read('operstate');
  // It has just been removed, or it is the file bonding_masters.
  if (operstate === '') return;
  const labels = labelText({ device });
  for (const [file, name] of LINK_FILES)
    page.add(name.endsWith('_total') ? 'counter' : 'gauge', `node_network_${name}`, numberOf(read(file)), labels);
  page.gauge('node_network_speed_bytes', (numberOf(read('speed')) * 1e6) / 8, labels);
  page.gauge('node_network_up', Number(operstate === 'up'), labels);
  const facts = ['address', 'broadcast', 'duplex', 'ifalias'].map((file) => [file, read(file)]);
  page.gauge('node_network_info', 1, labelText({ ...Object.fromEntries(facts), device, operstate }));
}

export const netclass: Collector = ({ root, monotonic, readWords, waitFor }) => {
  const directory = `${root}/sys/class/net`;
  let known = new Map<string, Link>();
  let isReading = false;
  return async (page, each) => {
    const now = monotonic();
    const links: Link[] = [];
    for await (const device of each(namesIn(directory), 'interfaces'))
      links.push(linkNow(directory, device, known.get(device), now));
    known = new Map(links.map((link) => [link.device, link]));
    const due = links.filter(({ isDue }) => isDue);
    if (due.length > 0 && !isReading) {
      isReading = true;
      await waitFor(readLockedFiles(due, readWords).finally(() => (isReading = false)));
    }
    for await (const link of each(links, 'interfaces')) addLink(page, link);
  };
};

export const bonding: Collector =
  ({ root }) =>
  async (page, each) => {
    const directory = `${root}/sys/class/net`;
    // This file lists the bonds, but reading it may wait for the lock.
    if (!existsSync(`${directory}/bonding_masters`)) throw ABSENT;
    for await (const master of each(namesIn(directory), 'interfaces')) {
      const ports = readBondPorts(directory, master);
      page.gauge('node_bonding_slaves', ports?.length, labelText({ master }));
      page.gauge('node_bonding_active', ports?.filter(Boolean).length, labelText({ master }));
    }
  };
