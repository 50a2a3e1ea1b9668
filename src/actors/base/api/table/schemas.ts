// The schemas of all bodies and answers, by name. This file loads zod: import it for types only, or with `loadSchemas` (../check-body.ts).
import { accessSchemas } from './schemas/access-schemas.ts';
import { alertFateSchemas } from './schemas/alert-fate-schemas.ts';
import { alertSchemas } from './schemas/alerts-schemas.ts';
import { checkSchemas } from './schemas/checks-schemas.ts';
import { clusterSchemas } from './schemas/cluster-schemas.ts';
import { Failure } from './schemas/common-schemas.ts';
import { dashboardSchemas } from './schemas/dashboards-schemas.ts';
import { faultSchemas } from './schemas/faults-schemas.ts';
import { followSchemas } from './schemas/follow-schemas.ts';
import { hostSchemas } from './schemas/hosts-schemas.ts';
import { logSchemas } from './schemas/logs-schemas.ts';
import { machineSchemas } from './schemas/machines-schemas.ts';
import { processSchemas } from './schemas/processes-schemas.ts';
import { protocolSchemas } from './schemas/protocols-schemas.ts';
import { serviceSchemas } from './schemas/services-schemas.ts';
import { statusPageSchemas } from './schemas/status-pages-schemas.ts';
import { signOnSchemas } from './schemas/sign-on-schemas.ts';
import { upkeepSchemas } from './schemas/upkeep-schemas.ts';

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
