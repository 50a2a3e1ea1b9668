// Brings the status pages that earlier releases stored into today's form.
import { takePublicName, withoutAddress } from '../features/checks/guess.ts';

/** Up to release 0.6.0, a check's title became its public name, even if it was made from the address of the check. */
export function migratePublicNames(checks: Readonly<Record<string, string>>): Record<string, string> {
  const taken = new Set(Object.keys(checks));
  return Object.fromEntries(
    Object.entries(checks).map(([shown, check]) => {
      const plain = withoutAddress(shown, check);
      return [plain === shown ? shown : takePublicName(plain, taken), check];
    }),
  );
}
