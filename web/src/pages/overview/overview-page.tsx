// The first page: whether everything is all right, then checks, jobs and services, then the live hosts.
import './overview.css';
import { freshValue, lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { AllSites } from '../host/sites.tsx';
import type { Page } from '../page.ts';
import { Gaps } from '../services/gaps.tsx';
import { FailureDemo, Itself, LatestChanges, SitesAndJobs, Tiles } from './boxes.tsx';
import { FirstSteps } from './first-steps.tsx';
import { createShownFleet, FleetSummary } from './fleet-summary.tsx';
import { MessageHold } from './message-hold.tsx';
import { createOverviewData } from './overview-data.ts';
import { VerdictCard } from './verdict-card.tsx';

const UPKEEP_EVERY_MS = 30_000;
/** The hold on messages may end at any moment. */
const HELD_EVERY_MS = 3_000;
const GAPS_SHOWN = 3;

function Overview() {
  const shown = createShownFleet();
  const data = createOverviewData(shown.fleet);
  const upkeep = createRouteAnswer('GET /api/v1/upkeep', {
    everyMs: (last) => (last?.holdsMessages ? HELD_EVERY_MS : UPKEEP_EVERY_MS),
  });
  return (
    <div class="overview">
      <MessageHold isHeld={lastValue(upkeep())?.holdsMessages === true} />
      <VerdictCard data={data} />
      <FailureDemo />
      <Tiles data={data} />
      <Gaps data={data.coverage} services={data.coverage.services()} most={GAPS_SHOWN} isBrief />
      <FirstSteps data={data} upkeep={freshValue(upkeep())} />
      <div class="overview-columns">
        <div>
          <FleetSummary shown={shown} isKnown={data.isKnown('hosts') && data.isKnown('alerts')} />
          <AllSites />
          <SitesAndJobs data={data} />
        </div>
        <div>
          <LatestChanges />
          <Itself data={data} upkeep={upkeep()} />
        </div>
      </div>
    </div>
  );
}

export const overviewPage: Page = {
  path: /^\/$/,
  section: 'Overview',
  title: () => 'Overview',
  keys: [],
  view: Overview,
};
