// The schemas of all bodies and answers, by name. This file loads zod: import it for types only, or with `loadSchemas` (../check-body.ts).
import { accessSchemas } from './access-schemas.ts';
import { alertFateSchemas } from './alert-fate-schemas.ts';
import { alertSchemas } from './alerts-schemas.ts';
import { checkSchemas } from './checks-schemas.ts';
import { clusterSchemas } from './cluster-schemas.ts';
import { Failure } from './common-schemas.ts';
import { dashboardSchemas } from './dashboards-schemas.ts';
import { faultSchemas } from './faults-schemas.ts';
import { followSchemas } from './follow-schemas.ts';
import { hostSchemas } from './hosts-schemas.ts';
import { logSchemas } from './logs-schemas.ts';
import { machineSchemas } from './machines-schemas.ts';
import { processSchemas } from './processes-schemas.ts';
import { protocolSchemas } from './protocols-schemas.ts';
import { serviceSchemas } from './services-schemas.ts';
import { statusPageSchemas } from './status-pages-schemas.ts';
import { signOnSchemas } from './sign-on-schemas.ts';
import { upkeepSchemas } from './upkeep-schemas.ts';

export const schemas = {
  Failure,
  ...hostSchemas,
  ...serviceSchemas,
  ...clusterSchemas,
  ...upkeepSchemas,
  ...alertSchemas,
  ...alertFateSchemas,
  ...checkSchemas,
  ...logSchemas,
  ...statusPageSchemas,
  ...accessSchemas,
  ...signOnSchemas,
  ...dashboardSchemas,
  ...protocolSchemas,
  ...machineSchemas,
  ...followSchemas,
  ...faultSchemas,
  ...processSchemas,
};
