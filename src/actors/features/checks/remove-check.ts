// Deletes a check, and what it would leave to a later one of its name.
import { acceptanceKind } from '../../../core/alerts/judge/acceptance.ts';
import { filterValues } from '../../../core/base/collections.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { StoredCheck } from '../../../core/features/checks/stored-check.ts';
import { statusPageKind } from '../../../core/features/status-pages/status-page.ts';
import { type DocumentPorts, missingDocument, openStore } from '../../cluster/control/document-store.ts';
import { newCheckKind } from './schedule.ts';

/** Returns false if nothing has named the check. */
async function removeUses(name: string, ports: DocumentPorts): Promise<boolean> {
  const pages = openStore(statusPageKind, ports);
  const listing = [...pages.all()].filter(([, { checks }]) => Object.values(checks).includes(name));
  const acceptances = openStore(acceptanceKind, ports);
  const accepted = [...acceptances.all()].filter(([, { host, subject }]) => host === '' && subject === name);
  const others = openStore(newCheckKind, ports);
  const depending = [...others.all()].filter(([, { check }]) => check.dependsOn?.includes(name));
  await Promise.all(
    depending.map(([other, stored]) => {
      const dependsOn = (stored.check.dependsOn ?? []).filter((parent) => parent !== name);
      return others.write(other, { ...stored, check: { ...stored.check, dependsOn } }, stored.version);
    }),
  );
  await Promise.all(
    listing.map(([page, { title, checks }]) =>
      pages.write(page, { title, checks: filterValues(checks, (check) => check !== name) }, pages.versionOf(page)),
    ),
  );
  for (const [id] of accepted) await acceptances.remove(id);
  return depending.length + listing.length + accepted.length > 0;
}

/**
 * The check goes first, so one that still exists has lost nothing. The rest is removed even if the check is gone, so a second call
 * completes one that has failed.
 */
export async function removeCheck(
  name: string,
  ports: DocumentPorts,
  forgetCalls: (name: string) => Promise<void>,
): Promise<StoredCheck | undefined> {
  const checks = openStore(newCheckKind, ports);
  await ports.caughtUp();
  const exists = checks.versionOf(name) !== 0;
  const removed = exists ? await checks.remove(name) : undefined;
  await forgetCalls(name);
  const wasUsed = await removeUses(name, ports).catch((error: unknown) => {
    if (!(error instanceof VedetteError)) throw error;
    throw new VedetteError(
      error.code,
      `the check ${JSON.stringify(name)} is deleted, but other checks, status pages or accepted alerts may still name it: ${error.message}. Delete it again`,
    );
  });
  if (!exists && !wasUsed) throw missingDocument(newCheckKind, name);
  return removed;
}
