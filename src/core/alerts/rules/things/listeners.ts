// The built-in rules about the listeners of a host, and about the certificates that they serve.
import { type Entries, IS_SET, sharing } from './entry.ts';

const CERTIFICATE = 'The certificate of {labels.site} on {host}';
const RENEW = 'Renew it, and reload the server.';

export const OF_LISTENERS: Entries = sharing(IS_SET, {
  'listener-gone': {
    metric: 'system.network.listen.gone',
    for: '30s',
    severity: 'critical',
    means: 'down',
    about: 'port',
    knowsCause: false,
    words: 'A program no longer listens, and connections fail since',
    message:
      'Nothing listens on port {labels.port} in {labels.container.name} on {host}, and connections fail: {labels.process.executable.name}: {labels.systemd.unit.name}',
    resolved:
      'Connections to port {labels.port} in {labels.container.name} on {host} no longer fail: {labels.process.executable.name}: {labels.systemd.unit.name}',
    why: 'Start its program again. If it has moved, give its clients the new address.',
  },
  'served-certificate-expires': {
    metric: 'tls.certificate.expiry',
    about: 'certificate',
    words:
      'A certificate that a host serves is in its last 14 days; with a lifetime below 90 days, in its last 9 days and its last quarter',
    message: `${CERTIFICATE} expires on {labels.until}, at port {labels.port}`,
    resolved: `${CERTIFICATE} was replaced or removed, at port {labels.port}`,
    why: RENEW,
  },
  'served-certificate-expired': {
    metric: 'tls.certificate.expiry',
    threshold: 1.5,
    severity: 'critical',
    about: 'certificate',
    stopsWork: true,
    words: 'A certificate that a host serves has expired',
    message: `${CERTIFICATE} has expired`,
    resolved: `${CERTIFICATE} was replaced or removed`,
    why: `Clients refuse it. ${RENEW}`,
  },
});
