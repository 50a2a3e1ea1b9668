// The collectors for the counts that XFS, ZFS and NFS keep.
import { namesIn, readText, readWord } from '../host/files.ts';
import { type Collector, labelText, mustRead, namePart, numberOf, numbersByName, type Page, rowsOf } from './page.ts';

/** For each line of XFS's statistics, the prefix of its metrics and the names of its columns. */
const XFS_LINES = Object.entries({
  extent_alloc: 'extent_allocation_ extents_allocated blocks_allocated extents_freed blocks_freed',
  abt: 'allocation_btree_ lookups compares records_inserted records_deleted',
  blk_map:
    'block_mapping_ reads writes unmaps extent_list_insertions extent_list_deletions extent_list_lookups extent_list_compares',
  bmbt: 'block_map_btree_ lookups compares records_inserted records_deleted',
  dir: 'directory_operation_ lookup create remove getdents',
  ig: 'inode_operation_ attempts found recycled missed duplicates reclaims attribute_changes',
  rw: ' write_calls read_calls',
  vnodes: 'vnode_ active allocate get hold release reclaim remove',
});

export const xfs: Collector =
  ({ root }) =>
  async (page, each) => {
    for await (const device of each(namesIn(`${root}/sys/fs/xfs`), 'file systems')) {
      const lines = numbersByName(readText(`${root}/sys/fs/xfs/${device}/stats/stats`));
      const labels = labelText({ device });
      for (const [line, columns] of XFS_LINES) {
        const [prefix, ...names] = columns.split(' ');
        names.forEach((name, at) => page.counter(`node_xfs_${prefix}${name}_total`, lines.get(line)?.[at], labels));
      }
    }
  };

/** The tables of ZFS, by their files. */
const ZFS_TABLES = Object.entries({
  abdstats: 'abd',
  dbufstats: 'dbuf',
  dmu_tx: 'dmu_tx',
  dnodestats: 'dnode',
  fm: 'fm',
  vdev_cache_stats: 'vdev_cache',
  vdev_mirror_stats: 'vdev_mirror',
  xuio_stats: 'xuio',
  zfetchstats: 'zfetch',
  zil: 'zil',
});
const POOL_STATES = ['online', 'degraded', 'faulted', 'offline', 'removed', 'unavail', 'suspended'];

/** Each line has a name, a type and a value. The types 3 and 4 are integers. */
function addZfsTable(page: Page, prefix: string, text: string, labels = ''): void {
  for (const [, name = '', value] of text.matchAll(/^(\S+) +[34] +(-?\d+)$/gm))
    page.add('untyped', `node_zfs_${prefix}_${namePart(name)}`, numberOf(value), labels);
}

export const zfs: Collector =
  ({ root }) =>
  async (page, each) => {
    const directory = `${root}/proc/spl/kstat/zfs`;
    addZfsTable(page, 'arc', mustRead(`${directory}/arcstats`));
    for (const [file, prefix] of ZFS_TABLES) addZfsTable(page, prefix, readText(`${directory}/${file}`));
    for (const zpool of namesIn(directory)) {
      const files = namesIn(`${directory}/${zpool}`);
      if (files.length === 0) continue;
      const now = readWord(`${directory}/${zpool}/state`).toLowerCase();
      for (const state of now === '' ? [] : POOL_STATES)
        page.gauge('node_zfs_zpool_state', Number(state === now), labelText({ state, zpool }));
      const [, names = [], values = []] = rowsOf(readText(`${directory}/${zpool}/io`));
      names.forEach((name, at) =>
        page.add('untyped', `node_zfs_zpool_${namePart(name)}`, numberOf(values[at]), labelText({ zpool })),
      );
      const datasets = files.filter((name) => name.startsWith('objset-'));
      for await (const file of each(datasets, `datasets of ${zpool}`)) {
        const text = readText(`${directory}/${zpool}/${file}`);
        const dataset = /^dataset_name +\d+ +(.*)/m.exec(text)?.[1] ?? '';
        addZfsTable(page, 'zpool_dataset', text, labelText({ dataset, zpool }));
      }
    }
  };

/** The procedures of NFS in the order of the kernel's counts, as node_exporter spells them. One with `-` has no series. */
const VERSION_2 =
  'Null GetAttr SetAttr Root Lookup ReadLink Read WrCache Write Create Remove Rename Link SymLink MkDir RmDir ReadDir FsStat';
const VERSION_3 = `Null GetAttr SetAttr Lookup Access ReadLink Read Write Create MkDir SymLink MkNod Remove RmDir Rename Link ReadDir
  ReadDirPlus FsStat FsInfo PathConf Commit`;
const CLIENT_4 = `Null Read Write Commit Open OpenConfirm OpenNoattr OpenDowngrade Close Setattr FsInfo Renew SetClientID
  SetClientIDConfirm Lock Lockt Locku Access Getattr Lookup LookupRoot Remove Rename Link Symlink Create Pathconf StatFs ReadLink
  ReadDir ServerCaps DelegReturn GetACL SetACL FsLocations ReleaseLockowner Secinfo FsidPresent ExchangeID CreateSession
  DestroySession Sequence GetLeaseTime ReclaimComplete LayoutGet GetDeviceInfo LayoutCommit LayoutReturn SecinfoNoName TestStateID
  FreeStateID GetDeviceList BindConnToSession DestroyClientID Seek Allocate DeAllocate LayoutStats Clone`;
const SERVER_4 = `- - - Access Close Commit Create DelegPurge DelegReturn GetAttr GetFH Link Lock Lockt Locku Lookup LookupRoot Nverify
  Open OpenAttr OpenConfirm OpenDgrd PutFH - - Read ReadDir ReadLink Remove Rename Renew RestoreFH SaveFH SecInfo SetAttr SetClientID
  SetClientIDConfirm Verify Write RelLockOwner`;

/** @param counts begin with their own number. */
function addRequests(page: Page, metric: string, proto: number, methods: string, counts: readonly number[] = []): void {
  methods.split(/\s+/).forEach((method, at) => {
    if (method !== '-') page.counter(metric, counts[at + 1] ?? 0, labelText({ method, proto }));
  });
}

export const nfs: Collector =
  ({ root }) =>
  (page) => {
    const lines = numbersByName(mustRead(`${root}/proc/net/rpc/nfs`));
    const [, udp, tcp, connections] = lines.get('net') ?? [];
    const [calls, retransmissions, refreshes] = lines.get('rpc') ?? [];
    page.counter('node_nfs_packets_total', udp, labelText({ protocol: 'udp' }));
    page.counter('node_nfs_packets_total', tcp, labelText({ protocol: 'tcp' }));
    page.counter('node_nfs_connections_total', connections);
    page.counter('node_nfs_rpcs_total', calls);
    page.counter('node_nfs_rpc_retransmissions_total', retransmissions);
    page.counter('node_nfs_rpc_authentication_refreshes_total', refreshes);
    addRequests(page, 'node_nfs_requests_total', 2, VERSION_2, lines.get('proc2'));
    addRequests(page, 'node_nfs_requests_total', 3, VERSION_3, lines.get('proc3'));
    addRequests(page, 'node_nfs_requests_total', 4, CLIENT_4, lines.get('proc4'));
  };

export const nfsd: Collector =
  ({ root }) =>
  (page) => {
    const lines = numbersByName(mustRead(`${root}/proc/net/rpc/nfsd`));
    const count = (name: string, line: string, at: number, labels = '') =>
      page.counter(`node_nfsd_${name}_total`, lines.get(line)?.[at], labels);
    ['hits', 'misses', 'nocache'].forEach((name, at) => count(`reply_cache_${name}`, 'rc', at));
    ['read', 'written'].forEach((name, at) => count(`disk_bytes_${name}`, 'io', at));
    ['udp', 'tcp'].forEach((proto, at) => count('packets', 'net', at + 1, labelText({ proto })));
    ['fmt', 'auth', 'cInt'].forEach((error, at) => count('rpc_errors', 'rpc', at + 2, labelText({ error })));
    count('connections', 'net', 3);
    count('server_rpcs', 'rpc', 0);
    count('file_handles_stale', 'fh', 0);
    count('read_ahead_cache_not_found', 'ra', 11);
    page.gauge('node_nfsd_read_ahead_cache_size_blocks', lines.get('ra')?.[0]);
    page.gauge('node_nfsd_server_threads', lines.get('th')?.[0]);
    addRequests(page, 'node_nfsd_requests_total', 2, VERSION_2.replace('Null', '-'), lines.get('proc2'));
    addRequests(page, 'node_nfsd_requests_total', 3, VERSION_3.replace('Null', '-'), lines.get('proc3'));
    addRequests(page, 'node_nfsd_requests_total', 4, SERVER_4, lines.get('proc4ops'));
  };
