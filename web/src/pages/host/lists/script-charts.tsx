import type { ShownHost } from '../shown-host.ts';
export const ScriptCharts = (_props: { host: ShownHost }) => null;
