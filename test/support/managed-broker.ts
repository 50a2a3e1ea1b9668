// A broker on virtual time that takes an alertmanager.yml, and the messages that it sends.
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { NotSent } from '../../src/actors/alerts/send/send-message.ts';
import { planReceivers } from '../../src/actors/features/provisioning/receiver-names.ts';
import { parseRuleFile } from '../../src/cli/manage/alerts/rule-file.ts';
import { answerOf } from './scenes.ts';
import { scrapedBroker } from './scraped-broker.ts';
import type { Fault, Payload } from '../../src/core/alerts/receivers/kind.ts';

export async function managedBroker() {
  const sent: Payload[] = [];
  const service = { faultOf: (_: Payload): Fault | null => null };
  const broker = await scrapedBroker(async (_, payload) => {
    const fault = service.faultOf(payload);
    if (fault !== null) throw new NotSent({ fault, reason: 'it does not work', afterMs: null });
    sent.push(payload);
  });
  const { cluster, alerts } = broker;
  const ask = <T>(answer: Promise<T>): Promise<T> => answerOf(cluster, 'the broker answers', answer);
  await ask(alerts().deleteReceiver('ops'));
  return {
    ...broker,
    service,
    ask,
    drill: (request: Json<'NewDrill'>) => ask(alerts().drill(request)),
    async apply(content: object): Promise<void> {
      const file = parseRuleFile(JSON.stringify(content), 'alertmanager.yml');
      if (file.alertmanager === undefined) throw new Error(file.problems.join());
      const stored = new Map(
        alerts()
          .receivers()
          .map((receiver) => [receiver.name, { ...receiver }]),
      );
      const { named, leftOver } = planReceivers(file.alertmanager.integrations, stored, new Map(), '');
      for (const [name, body] of named) await ask(alerts().putReceiver(name, body));
      for (const [name, body] of file.inhibitions) await ask(alerts().inhibitions.put(name, body));
      for (const [name, body] of file.routes) await ask(alerts().routes.put(name, body));
      for (const name of leftOver) await ask(alerts().deleteReceiver(name));
    },
    /** Lets the time pass, and returns the messages since the last call. */
    async messages(ms: number): Promise<Payload[]> {
      await cluster.advance(ms);
      return sent.splice(0);
    },
  };
}
