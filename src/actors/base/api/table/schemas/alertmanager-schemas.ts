// The parts of an alertmanager.yml that brokers store (docs/from-alertmanager.md).
import { z } from 'zod';
import { completeness, mayBeOld, text, texts, version } from './common-schemas.ts';

const asInTheFile = z.record(text, z.unknown());

/** For the schemas of receivers. */
export const grouping = {
  groupBy: texts.exactOptional().describe('Only alerts with the same values in these labels share a message.'),
  alertmanager: asInTheFile
    .exactOptional()
    .describe('The `receiver`, `type` and settings of the integration of an alertmanager.yml that it stands for.'),
};

const tree = {
  route: asInTheFile.describe('As in alertmanager.yml, like the time intervals.'),
  time_intervals: z.array(asInTheFile).exactOptional(),
  mute_time_intervals: z.array(asInTheFile).exactOptional(),
  templates: texts.exactOptional().describe('The texts of the files with templates.'),
};

const RouteTree = z.object({ name: text, version, ...tree, ...mayBeOld });

export const alertmanagerSchemas = {
  RouteTree,
  NewRouteTree: z.strictObject({ ...tree, version: version.exactOptional().describe('The version to replace.') }),
  RouteTreeList: z.object({ routes: z.array(RouteTree), ...completeness }),
};
