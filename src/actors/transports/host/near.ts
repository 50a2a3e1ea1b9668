// Tells whether a URL leads to this machine or one of its containers, although its spelling does not show that. Another machine may have the
// same address, such as 172.17.0.2 on Docker's bridge, or the same name, such as a service of Compose.
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { isUrl, toUrl } from '../../../core/base/net/url.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { readText } from '../../agent/watch/host/files.ts';
import { isLoopback } from '../loopback.ts';

/** The bridges of Docker, Podman, libvirt and LXC. That of Kubernetes is missing, because its addresses are unique in a cluster. */
const BRIDGE = /^(?:docker\d+|br-[\da-f]{12}|(?:cni-)?podman\d+|virbr\d+|lx[cd]br\d+)$/;
/** In a container, these show that the engine answers for the names of the other containers. */
const ENGINE_DNS = /^(?:nameserver 127\.0\.0\.11|search .*\bdns\.podman)\b/m;
const NAMES_MAX = 20_000;
const ASK_AGAIN_MS: Millis = 10 * 60_000;
const FAILED_AGAIN_MS: Millis = 30_000;
/** A slow name server must not delay the news that a scrape has failed. */
const WAIT_MS: Millis = 1_000;

/** The routes also have a bridge whose containers are all down, unlike the list of interfaces. */
function isOnBridge(address: string, root: string, isContainer: boolean): boolean {
  if (isIP(address) !== 4) return false;
  const bits = Buffer.from(address.split('.').map(Number)).readInt32LE();
  return readText(`${root}/proc/net/route`)
    .split('\n')
    .some((line) => {
      const [name = '', network = '', gateway, , , , , mask = ''] = line.split(/\s+/);
      const isDirect = gateway === '00000000' && mask !== '00000000' && (isContainer || BRIDGE.test(name));
      return isDirect && (bits & Number.parseInt(mask, 16)) === (Number.parseInt(network, 16) | 0);
    });
}

/** The function never rejects. Once it is true for a name, it stays so, because the series must keep their place while the target is down. */
export function createIsNear(clock: Pick<Clock, 'monotonic'>, root = ''): (url: string) => Promise<boolean> {
  const isContainer = ENGINE_DNS.test(readText(`${root}/etc/resolv.conf`));
  const known = new BoundedMap<string, { isNear: boolean; untilAt: Millis }>(NAMES_MAX);
  return async (url) => {
    const name = isUrl(url) ? toUrl(url).hostname.replace(/^\[|\]$/g, '') : '';
    // The name of a container that is down has no address.
    const answer = known.recall(name, () => ({ isNear: isContainer && /^[\w-]+$/.test(name), untilAt: -Infinity }));
    if (name === '' || clock.monotonic() < answer.untilAt) return answer.isNear;
    answer.untilAt = clock.monotonic() + FAILED_AGAIN_MS;
    const asked = lookup(name).then(
      ({ address }) => {
        answer.isNear = isLoopback(address) || isOnBridge(address, root, isContainer);
        answer.untilAt = answer.isNear ? Infinity : clock.monotonic() + ASK_AGAIN_MS;
      },
      () => {},
    );
    await Promise.race([asked, sleep(WAIT_MS, undefined, { ref: false })]);
    return answer.isNear;
  };
}
