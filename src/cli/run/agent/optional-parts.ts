// Loads the parts that most agents do without.
import type { LastWordsPorts } from '../../../actors/agent/watch/last-words.ts';
import type { ScraperPorts } from '../../../actors/agent/watch/scrape/scraper.ts';
import type { Values } from '../../common/flags.ts';
import { httpOptionsOf } from '../../common/http-flags.ts';
import { reloadOnHangUp } from '../../common/process/process.ts';

export async function loadWanted(values: Values, isScraping: boolean) {
  const scraping = isScraping ? await loadScraping() : null;
  const checks = values.switch('run-checks') ? await loadChecks() : null;
  const journal = values.switch('journal') ? await loadJournal() : null;
  const tls = values.switch('certificates') ? await import('../../../actors/transports/served-certificate.ts') : null;
  const counting = values.switch('count-logs') || journal !== null ? await import('./log-counts.ts') : null;
  return { scraping, checks, journal, tls, counting };
}

async function loadChecks() {
  const { startCheckRunner } = await import('../../../actors/agent/watch/checks/runner.ts');
  const { createNodeProbe } = await import('../../../actors/transports/probes/node-probe.ts');
  return { startCheckRunner, probe: createNodeProbe() };
}

async function loadJournal() {
  const { startLastWords } = await import('../../../actors/agent/watch/last-words.ts');
  const { createJournalLog } = await import('../../../actors/agent/watch/containers/journal-log.ts');
  const { createJournalctl } = await import('../../../actors/transports/host/journalctl.ts');
  return {
    start: (ports: Omit<LastWordsPorts, 'journalctl'>) => startLastWords({ ...ports, journalctl: createJournalctl() }),
    containerLog: createJournalLog(createJournalctl(), process.getuid?.()),
  };
}

export async function loadScraping() {
  const { startScraper } = await import('../../../actors/agent/watch/scrape/scraper.ts');
  const { fetchPage } = await import('../../../actors/transports/fetch-page.ts');
  const { withTargetSync } = await import('../../../actors/agent/watch/scrape/target-sync.ts');
  const { createIsNear } = await import('../../../actors/transports/host/near.ts');
  type Ports = Parameters<typeof withTargetSync>[0] & Omit<ScraperPorts, 'fetchPage'>;
  return {
    start: (options: ReturnType<typeof httpOptionsOf>, ports: Ports) =>
      withTargetSync(ports, (sharing) => {
        const scraper = startScraper({
          ...ports,
          ...sharing,
          // The agents of a group share their targets, so an address means the same to all of them.
          isNear: ports.group === '' ? createIsNear(ports.clock) : undefined,
          fetchPage: (url, signal, own) =>
            fetchPage(url, signal, { ...options, ...own, headers: { ...own?.headers, ...options.headers } }),
        });
        if (ports.watchConfig !== undefined) reloadOnHangUp(() => scraper.reload());
        return scraper;
      }),
  };
}
