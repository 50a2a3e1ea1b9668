// Chooses the broker for the calls that an agent makes beside its session.
export interface AnyBrokerPorts<Client> {
  /** The address of the broker that has the agent's session; null while there is none. */
  readonly broker: () => string | null;
  /** The seed addresses. They are asked if the broker that has the session fails. */
  readonly brokers: readonly string[];
  readonly clients: (address: string) => Client;
}

/**
 * Returns a function that makes one attempt. After a failure, the next attempt goes to the next broker. Regular calls stay with a broker
 * that works. Rare calls begin at the session's broker again, because the one that answered last may have hung since.
 */
export function createAnyBroker<Client>(ports: AnyBrokerPorts<Client>, { isRare = false } = {}) {
  let turn = 0;
  return async <T>(ask: (client: Client) => Promise<T>): Promise<T> => {
    const addresses = [...new Set([ports.broker() ?? [], ports.brokers].flat())];
    try {
      const answer = await ask(ports.clients(addresses[turn % addresses.length] ?? ''));
      if (isRare) turn = 0;
      return answer;
    } catch (error) {
      turn++;
      throw error;
    }
  };
}
