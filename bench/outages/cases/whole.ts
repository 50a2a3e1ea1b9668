// Sites that fail wholly: a deploy breaks every page, and no server goes down. Behind each front, one site has a check and one has none.
import type { Host } from '../case.ts';
import { deploy, type Site, siteOutage } from '../site.ts';

const FRONTS: readonly Site['front'][] = ['nginx', 'apache', 'caddy', 'haproxy', 'containers'];
const BAD_DEPLOY = (['index', 'cart', 'search'] as const).map((page) => deploy(page, 'totl();')).join('\n');

const brokenSite = (name: string, front: Site['front']): Host =>
  siteOutage(
    name,
    { front },
    { kind: 'refuses', cause: BAD_DEPLOY, symptom: /^\/ 500 \/cart.php 500 \/search.php 500$/ },
  );

const withoutCheck = (host: Host): Host => ({ ...host, cases: host.cases.map((one) => ({ ...one, checks: {} })) });

export const whole: readonly Host[] = FRONTS.flatMap((front) => [
  brokenSite(`all-fails-${front}`, front),
  withoutCheck(brokenSite(`all-fails-unchecked-${front}`, front)),
]);
