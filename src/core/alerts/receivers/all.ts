import type { Receiver } from '../receiver.ts';

interface Traits {
  readonly opensIncidents?: boolean;
  readonly managesAlerts?: boolean;
  readonly isWatchdog?: boolean;
}

const TRAITS: Readonly<Record<string, Traits>> = {
  pagerduty: { opensIncidents: true },
  alertmanager: { managesAlerts: true },
  heartbeat: { isWatchdog: true },
};

export const kindOf = ({ kind }: Pick<Receiver, 'kind'>): Traits => TRAITS[kind] ?? {};
