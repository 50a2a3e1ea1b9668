// Asks each broker for its retention, because each has its own.
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import { adminClientOf } from '../../common/connect.ts';
import type { Values } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';

const { eachMs } = limits.commands;

export interface BrokerRetention {
  readonly id: string;
  readonly retention: vedette.v1.IRetention;
}

/** Warns of the brokers that do not answer, and leaves them out. */
export async function retentionsOf(
  values: Values,
  { brokers }: Pick<vedette.v1.ClusterStatus, 'brokers'>,
): Promise<BrokerRetention[]> {
  const all = brokers.map(async ({ id, grpc }) => {
    const client = adminClientOf(values, [grpc ?? '']);
    try {
      const status = client.ask(adminDefinition.GetStatus, {});
      const { retention } = await withTimeout(createRealClock(), eachMs, `no answer within ${eachMs / 1000} s`, status);
      return retention ? [{ id: id ?? '', retention }] : [];
    } catch (error) {
      hint(`warning: the retention of ${id} is unknown: ${describeError(error)}`);
      return [];
    } finally {
      client.close();
    }
  });
  return (await Promise.all(all)).flat();
}
