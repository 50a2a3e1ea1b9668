// Adds the fields that the files of earlier releases lack. Without them, a reader would take the saved state for damaged.
import type { vedette } from '../../../core/data/proto/proto.ts';

/** Release 0.5.0 kept only the last slow run of a check. */
export const migratePace = (saved: object): object => ({ secondMs: 0, thirdMs: 0, ...saved });

/** Release 0.5.0 did not keep the mean duration of a site's slow requests. */
export const migrateJudgment = (saved: object): object => ({ badMs: 0, ...saved });

export function migrateScrape(scrape: vedette.v1.QueuedScrape): vedette.v1.QueuedScrape {
  // The queued scrapes of release 0.2.0 have no `target`. They come from --scrape, whose targets have this key.
  scrape.target ||= `${scrape.hostId}/${scrape.job}`;
  // Release 0.7.0 queued native histograms in a field of their own.
  scrape.bodies = [...scrape.bodies, ...scrape.histogramBodies];
  return scrape;
}
