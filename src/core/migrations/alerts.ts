// Brings the alerts that earlier releases recorded into today's form.
import type { vedette } from '../data/proto/proto.ts';

/** These rules of release 0.1.0 are about brokers and receivers. */
const ABOUT_OTHERS = ['broker-down', 'broker-clock-in-doubt', 'receiver-failing'];

const hostOf = ({ rule, subject }: vedette.v1.IAlert): string =>
  !subject || subject === 'cluster' || subject.includes('=') || ABOUT_OTHERS.includes(rule ?? '') ? '' : subject;

/** Release 0.1.0 recorded no severity, and the subject instead of the host. */
export const migrateAlert = (saved: vedette.v1.IAlert): vedette.v1.IAlert =>
  saved.severity ? saved : { ...saved, host: hostOf(saved) };
