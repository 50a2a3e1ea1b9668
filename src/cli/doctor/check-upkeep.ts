// The part of `vedette doctor` that asks the cluster how it is watched and kept.
import { kindOf } from '../../core/alerts/receivers/all.ts';
import { expiryText } from '../../actors/transports/certificates.ts';
import { ageText } from '../../core/base/text/units.ts';
import { HOLD_ADVICE, HOLD_TEXT, isGap, lossText } from '../../core/features/upkeep/recovery.ts';
import type { AskBrokers } from '../common/ask-brokers.ts';
import type { Finding } from './doctor.ts';

const about = 'heartbeat';

const NO_BACKUP: Finding = {
  about: 'backup',
  state: 'warning',
  text: 'no backups are scheduled',
  advice: 'On an installed server, this makes one every night: sudo vedette install backup --to DIR',
};

const HELD: Finding = {
  about: 'messages',
  state: 'bad',
  text: HOLD_TEXT,
  advice: HOLD_ADVICE,
};

/** Nothing inside vedette can tell of its own death. `vedette install server` gives this advice, too. */
export async function checkHeartbeat(ask: AskBrokers): Promise<Finding> {
  const { receivers } = await ask('GET /api/v1/alerts/receivers');
  const receiver = receivers.find((each) => kindOf(each).isWatchdog);
  if (receiver !== undefined) return { about, state: 'ok', text: `${receiver.name} notices if vedette dies` };
  return {
    about,
    state: 'warning',
    text: 'nobody is told if vedette itself dies',
    advice: `Add a heartbeat receiver, with the URL of a service such as Healthchecks: sudo vedette api PUT /api/v1/alerts/receivers/heartbeat '{"kind": "heartbeat", "url": "URL"}'`,
  };
}

/** The certificates that visitors get, and the nightly backups, as the cluster knows them. */
export async function checkUpkeep(ask: AskBrokers): Promise<Finding[]> {
  const { dashboards, backups, holdsMessages, losses = [] } = await ask('GET /api/v1/upkeep');
  const ofCertificates = dashboards.flatMap(({ name: host, answers, certificate }): Finding[] => {
    if (!answers || certificate === undefined || (certificate.name.endsWith('.crt') && certificate.problem === ''))
      return [];
    const { name, expiresMs, problem } = certificate;
    const state = problem !== '' ? 'bad' : expiresMs === null ? 'warning' : 'ok';
    const fact = problem || (expiresMs === null ? 'has not been issued yet' : expiryText(expiresMs - Date.now()));
    const advice = `On ${host}, "journalctl -u vedette-dashboard" shows each attempt`;
    return [
      { about: 'certificates', state, text: `the certificate of ${name} ${fact}`, ...(state !== 'ok' && { advice }) },
    ];
  });
  const ofBackups = backups.map(({ broker, savedMs, problem }): Finding => {
    const fact = savedMs === null ? 'has not run yet' : `was made ${ageText(Date.now() - savedMs)} ago`;
    return {
      about: 'backup',
      state: problem === '' ? 'ok' : 'bad',
      text: `the backup of ${broker} ${problem || fact}`,
    };
  });
  // Every restore leaves a gap, and nobody can do anything about it.
  const ofLosses = losses.map(
    (loss): Finding => ({
      about: 'history',
      state: isGap(loss) ? 'ok' : 'warning',
      text: `answers say that ${lossText(loss)}`,
    }),
  );
  return [
    ...ofCertificates,
    ...(backups.length > 0 ? ofBackups : [NO_BACKUP]),
    ...ofLosses,
    ...(holdsMessages ? [HELD] : []),
  ];
}
