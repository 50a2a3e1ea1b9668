// The order in which an agent should try the brokers after it has left this one. Each silent broker that it tries costs it two seconds.
import type { BrokerInfo, Directory } from '../../cluster/shard/directory.ts';

/**
 * Brokers of other zones come first, because those of this zone may fail together with this one. Brokers that are not up come after those
 * that are, and this broker is last. An agent tries the address that follows that of its current broker, and wraps around at the end of the
 * list. So with this broker last, its next attempt goes to the first address.
 *
 * @param session a number that differs between sessions, so that the agents of a dead broker spread over the others.
 */
export function fallbackOrder({ self, brokers }: Pick<Directory, 'self' | 'brokers'>, session: number): string[] {
  const zone = brokers.find(({ id }) => id === self)?.zone;
  const others = brokers.filter(({ id }) => id !== self);
  const isUp = ({ state }: BrokerInfo) => state === 'up';
  const ranks = [
    others.filter((one) => isUp(one) && one.zone !== zone),
    others.filter((one) => isUp(one) && one.zone === zone),
    others.filter((one) => !isUp(one)),
    brokers.filter(({ id }) => id === self),
  ];
  return ranks
    .flatMap((rank) => rank.map((_, at) => rank[(at + session) % rank.length]?.grpcAddress ?? ''))
    .filter((address) => address !== '');
}
