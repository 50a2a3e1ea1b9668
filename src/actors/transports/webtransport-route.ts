// Tells pages how to connect with WebTransport.
import { type Route, route } from '../api/http-route.ts';
import type { WebTransportServer } from './quic/webtransport-server.ts';

export const webTransportRoute = ({ offer }: Pick<WebTransportServer, 'offer'>): Route =>
  route('GET', '/api/v1/webtransport', 'viewer', ({ headers, caller }) => offer(headers, caller));
