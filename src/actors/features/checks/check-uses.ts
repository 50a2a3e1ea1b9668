// Removes what a check would leave to a later one of its name. Call it before the check is deleted, so that a failure can be tried again.
import { acceptanceKind } from '../../../core/alerts/judge/acceptance.ts';
import { filterValues } from '../../../core/base/collections.ts';
import { checkKind } from '../../../core/features/checks/stored-check.ts';
import { statusPageKind } from '../../../core/features/status-pages/status-page.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

export async function removeUses(name: string, ports: DocumentPorts): Promise<void> {
  await ports.caughtUp();
  if (ports.state.documents.get(checkKind.name, name) === undefined) return;
  const pages = openStore(statusPageKind, ports);
  const listing = [...pages.all()].filter(([, { checks }]) => Object.values(checks).includes(name));
  const acceptances = openStore(acceptanceKind, ports);
  const accepted = [...acceptances.all()].filter(([, { host, subject }]) => host === '' && subject === name);
  await Promise.all(
    listing.map(([page, { title, checks }]) =>
      pages.write(page, { title, checks: filterValues(checks, (check) => check !== name) }, pages.versionOf(page)),
    ),
  );
  for (const [id] of accepted) await acceptances.remove(id);
}
