// Keeps the certificate of --domain fresh. It is renewed when a third of its life is left, which suits lives of days and of months.
import { describeError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { HOLD_TEXT } from '../../core/features/upkeep/recovery.ts';
import type { CertificateReport } from '../../core/features/upkeep/reports.ts';
import { ageText } from '../../core/base/text/units.ts';
import { createProblemLog } from '../../streams/problem-log.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { poll } from '../../streams/time/poll.ts';

export interface Validity {
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

export interface RenewalPorts<Certificate extends Validity> {
  readonly domain: string;
  readonly stored: Certificate | null;
  readonly renew: () => Promise<Certificate>;
  /** True while a restored cluster may be a trial. Its attempts would fail, and count against the account of the real one. */
  readonly isHeld: () => Promise<boolean>;
  readonly clock: Clock;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export interface Renewal<Certificate> {
  current(): Certificate | null;
  report(): CertificateReport;
  stop(): void;
}

/** The authority has said when to ask again. */
export class AskLater extends Error {
  readonly waitMs: Millis;

  constructor(message: string, waitMs: Millis) {
    super(message);
    this.waitMs = waitMs;
  }
}

const { retryLeastMs, retryMostMs, pauseMostMs, failuresTold } = limits.upkeep.acme;
/** A certificate of 90 days is tried every hour, so that a short trouble of the authority alerts nobody. */
const RETRIES_IN_A_LIFE = 2_000;

const dueMsOf = ({ fromMs, toMs }: Validity): Millis => toMs - (toMs - fromMs) / 3;

export function keepRenewed<Certificate extends Validity>(ports: RenewalPorts<Certificate>): Renewal<Certificate> {
  const { domain, clock, say, warn } = ports;
  let current = ports.stored;
  let failures = 0;
  let failingSince: Millis = 0;
  let reason = '';
  const reportHold = createProblemLog(`renewing the certificate for ${domain}`, ports);
  const { stop } = poll(clock, { pauseMs: (waitMs) => waitMs, first: 0 }, renewIfDue);

  const announce = ({ toMs }: Validity) =>
    say(`the certificate for ${domain} is valid until ${new Date(toMs).toISOString()}`);

  function retryMs(): Millis {
    const isValid = current !== null && current.toMs > clock.now();
    const ms = current && isValid ? (current.toMs - current.fromMs) / RETRIES_IN_A_LIFE : retryLeastMs * 2 ** failures;
    // Attempts become rare while the failure lasts, but not just before the certificate's end.
    const leftMs = current && isValid ? current.toMs - clock.now() : Number.POSITIVE_INFINITY;
    const patientMs = Math.min(clock.monotonic() - failingSince, leftMs) / 10;
    return Math.max(Math.min(ms, retryMostMs), retryLeastMs, patientMs);
  }

  /** Resolves to the time until the next check. */
  async function renewIfDue(): Promise<Millis> {
    // Timers stand still while a machine sleeps, so the wall clock is read at least every hour.
    if (current !== null && clock.now() < dueMsOf(current))
      return Math.min(dueMsOf(current) - clock.now(), retryMostMs);
    // A first certificate is for a name that somebody has just given to this server.
    const isHeld = current !== null && (await ports.isHeld());
    reportHold(isHeld ? `it waits, because ${HOLD_TEXT}` : '');
    if (isHeld) return retryLeastMs;
    try {
      current = await ports.renew();
      failures = 0;
      announce(current);
      // If this clock is far ahead, the new one seems due, too.
      return clock.now() < dueMsOf(current) ? 0 : retryMostMs;
    } catch (error) {
      if (failures === 0) failingSince = clock.monotonic();
      const waitMs = Math.min(Math.max(retryMs(), error instanceof AskLater ? error.waitMs : 0), pauseMostMs);
      // A long wait must not put off the alert.
      failures += Math.ceil(waitMs / retryMostMs);
      reason = describeError(error);
      warn(`cannot get the certificate for ${domain}: ${reason}. The next attempt is in ${ageText(waitMs)}`);
      return waitMs;
    }
  }

  function problem(): string {
    if (failures < failuresTold) return '';
    if (current === null) return `cannot be issued for ${domain}: ${reason}`;
    const leftMs = current.toMs - clock.now();
    return `${leftMs > 0 ? `expires in ${ageText(leftMs)}` : 'has expired'}, and cannot be renewed: ${reason}`;
  }

  if (current !== null && current.toMs > clock.now()) announce(current);
  return {
    current: () => current,
    report: () => ({ name: domain, expiresMs: current?.toMs ?? null, problem: problem() }),
    stop,
  };
}
