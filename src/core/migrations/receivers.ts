// Brings the receivers that earlier releases stored into today's form.
import { INHERITED, lacksSecurity, withSecurity } from '../alerts/receivers/mail-security.ts';
import type { Receiver } from '../alerts/receivers/receiver.ts';

/** Up to release 0.6.0, mail without a password went in the clear if the server offered no STARTTLS. Nobody knows which servers do. */
export const migrateReceiver = (stored: Receiver): Receiver =>
  lacksSecurity(stored) ? withSecurity(stored, INHERITED) : stored;
