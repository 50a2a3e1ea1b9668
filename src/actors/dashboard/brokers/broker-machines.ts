// Asks a broker for its statecharts, and those of its agents, over HTTP.
import { VedetteError } from '../../../core/base/errors.ts';
import type { FetchJson } from '../cluster-routes.ts';
import type { OtherProcess } from '../../base/inspector/machine-questions.ts';
import { pathOf } from '../../base/inspector/machine-routes.ts';

const OK = 200;
const NOT_FOUND = 404;

export function machinesOf(
  broker: { readonly id: string; readonly httpAddress: string },
  fetchJson: FetchJson,
): OtherProcess {
  const { id, httpAddress } = broker;
  return {
    name: id,
    async ask(question) {
      if (httpAddress === '') throw new VedetteError('UNAVAILABLE', `${id} has no HTTP address`);
      const { status, body } = await fetchJson(httpAddress, pathOf(question)).catch((cause: unknown) => {
        throw new VedetteError('UNAVAILABLE', `${id} does not answer`, { cause });
      });
      if (status === OK) return body;
      const { error } = body as { readonly error?: { readonly message?: string } };
      throw new VedetteError(status === NOT_FOUND ? 'NOT_FOUND' : 'UNAVAILABLE', error?.message ?? `${id} fails`);
    },
  };
}
