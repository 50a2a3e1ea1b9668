// Puts the result of a drill into the terms of alertmanager.yml. It names the receivers of that file, as `amtool config routes test` does,
// and not their integrations. A receiver without integrations is named, too.
import { isMuted } from '../../../core/alerts/alertmanager/route-tree.ts';
import { type Routed, routesTo } from '../../../core/alerts/alertmanager/routed.ts';
import type { Selectable } from '../../../core/alerts/send/selection.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

type Drill = Omit<Json<'Drill'>, 'warnings'>;
type Told = Drill['receivers'][number];

const MUTED = 'a time interval mutes its route';

/** @param isFree false if the alert is silenced or held back. */
export function withRoutes(
  drill: Drill,
  routed: Routed,
  all: ReadonlyMap<string, Receiver>,
  alert: Selectable,
  isFree: boolean,
): Drill {
  const fileNameOf = ({ name }: { readonly name: string }) => all.get(name)?.alertmanager?.receiver;
  const muted = new Set<string>();

  /** @param integrations those that get the alert. */
  function toldOf(name: string, integrations: readonly Told[]): Told[] {
    const { afterMs, via } = integrations[0] ?? { afterMs: 0, via: [] };
    const routes = routesTo(routed, name, alert).filter(
      (route) => !isMuted(route, drill.atMs + afterMs + route.groupWaitMs),
    );
    if (routes.length === 0) muted.add(name);
    if (routes.length === 0) return [];
    return [
      {
        name,
        afterMs: afterMs + Math.min(...routes.map(({ groupWaitMs }) => groupWaitMs)),
        via,
        repeatMs: Math.min(...routes.map(({ repeatMs }) => repeatMs)),
        integrations: integrations.map((each) => each.name),
      },
    ];
  }

  function joined(list: readonly Told[], withEmpty: boolean): Told[] {
    const existing = new Set([...all.keys()].map((name) => fileNameOf({ name })));
    const ofRoutes = routed.routesOf(alert).map(({ receiver }) => receiver);
    const names = new Set([...ofRoutes, ...list.flatMap((told) => fileNameOf(told) ?? [])]);
    const ofFile = [...names].flatMap((name) => {
      const integrations = list.filter((told) => fileNameOf(told) === name);
      return integrations.length > 0 || (withEmpty && !existing.has(name)) ? toldOf(name, integrations) : [];
    });
    return [...ofFile, ...list.filter((told) => fileNameOf(told) === undefined)];
  }

  const receivers = joined(drill.receivers, isFree);
  const later = joined(drill.later, false);
  const others = drill.others.map((other) => ({ ...other, name: fileNameOf(other) ?? other.name }));
  const unique = new Map(
    [...others, ...[...muted].map((name) => ({ name, why: MUTED }))].map((one) => [one.name, one]),
  );
  const why = receivers.length > 0 ? '' : muted.size > 0 ? MUTED : drill.why;
  return { ...drill, receivers, later, others: [...unique.values()], why };
}
