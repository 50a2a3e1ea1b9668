// The series of `agent --connections`. Agents, brokers and the page of a host agree on these names.

export const SOCKETS = 'vedette.agent.sockets';
export const PEER_CONNECTIONS = 'system.network.peer.connections';
export const PEER_WAITING = 'system.network.peer.waiting';
export const PORT_WAITING = 'system.network.port.waiting';
export const PEER_ADDRESS = 'network.peer.address';
export const PEER_PORT = 'network.peer.port';
/** The peer, if it is a container of the same host. */
export const PEER_CONTAINER = 'network.peer.container';
/** Marks a `port` that is not one of the host. */
export const IN_CONTAINER = { 'network.scope': 'container' };
export const WAIT_REASON = 'network.wait.reason';
/** Stands for a program that the agent could not name. */
export const USER_NAME = 'user.name';
/** The address of all peers that got no series of their own. */
export const OTHER_PEERS = 'other';

/**
 * `answer`: the client spoke last. `greeting`: neither side has spoken. `delivery`: the client's packets are not acknowledged.
 * `unread`: the server has not accepted the connection, or not read its data.
 */
export const REASONS = ['answer', 'greeting', 'delivery', 'unread'] as const;
export type Reason = (typeof REASONS)[number];

export const endpointText = (address: string, port: number | string): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
