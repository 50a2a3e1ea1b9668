// Lists the TCP sockets of this host through netlink. Node.js cannot do that without the addon.
import { constants } from 'node:os';
import { getSystemErrorName } from 'node:util';
import { limits } from '../../../core/base/limits.ts';
import type { SocketList } from '../../../core/host/waits/socket-list.ts';
import { nativeListSockets } from '../../base/stores/native-functions.ts';

const { socketsMax } = limits.connections;
const NO_ADDON =
  '--connections is off, because it needs the native addon, which is missing. Install a C++ compiler, and run "npm run setup"';

const reasonOf = (errno: number): string =>
  errno === constants.errno.E2BIG
    ? `this host has more than ${socketsMax} sockets, so none is reported`
    : `the kernel does not list its sockets (${getSystemErrorName(-errno)}). --connections needs AF_NETLINK, and the module tcp_diag`;

export const listSockets = (): Promise<SocketList> =>
  new Promise((resolve, reject) => {
    if (nativeListSockets === null) return reject(new Error(NO_ADDON));
    nativeListSockets(socketsMax, (errno, numbers, addresses) =>
      errno === 0 ? resolve({ numbers, addresses }) : reject(new Error(reasonOf(errno))),
    );
  });
