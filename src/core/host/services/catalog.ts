// The services that vedette knows: one for each file in services/.
import { SERVICES } from '../../../../gen/services/catalog.ts';
import type { ServiceFacts } from './tables.ts';

export { SERVICES };

export const serviceNamed = (name: string | undefined): ServiceFacts | undefined =>
  SERVICES.find((service) => service.name === name);
