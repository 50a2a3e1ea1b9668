// Nothing inside vedette can tell of its own death. `vedette doctor` and `vedette install server` say so while no outside service listens.
import type { AskBrokers } from '../common/ask-brokers.ts';
import type { Finding } from './doctor.ts';

const about = 'heartbeat';

export async function checkHeartbeat(ask: AskBrokers): Promise<Finding> {
  const { receivers } = await ask('GET /api/v1/alerts/receivers');
  const receiver = receivers.find(({ kind }) => kind === 'heartbeat');
  if (receiver !== undefined) return { about, state: 'ok', text: `${receiver.name} notices if vedette dies` };
  return {
    about,
    state: 'warning',
    text: 'nobody is told if vedette itself dies',
    advice: `Add a heartbeat receiver, with the URL of a service such as Healthchecks: sudo vedette api PUT /api/v1/alerts/receivers/heartbeat '{"kind": "heartbeat", "url": "URL"}'`,
  };
}
