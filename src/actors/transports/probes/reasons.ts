// Says in a few words why a run failed. The messages of Node.js are never passed on, because they may quote a URL or a header.

/** A failure whose message is the reason as users see it. */
export class Down extends Error {}

/** A failure of the agent, which says nothing about the service. */
export class CannotRun extends Down {}

export const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';

const REASONS: readonly (readonly [code: RegExp, reason: string])[] = [
  [/^ECONNREFUSED$/, 'connection refused'],
  [/^(?:ECONNRESET|EPIPE|ERR_STREAM_PREMATURE_CLOSE)$/, 'connection closed by the server'],
  [/^ETIMEDOUT$/, 'connection timed out'],
  [/^EHOST(?:UNREACH|DOWN)$/, 'host unreachable'],
  [/^(?:ENETUNREACH|ENETDOWN|EADDRNOTAVAIL|EAFNOSUPPORT)$/, 'network unreachable'],
  [/^(?:EACCES|EPERM)$/, "connection forbidden on the agent's host"],
  [/^E[MN]FILE$/, 'the agent has too many open files'],

  [/^ENOTFOUND$/, 'name not found'],
  [/^ENODATA$/, 'name has no address'],
  [/^EBADNAME$/, 'name not valid in DNS'],
  [/^ESERVFAIL$/, 'DNS server failure'],
  [/^EREFUSED$/, 'DNS server refused the query'],
  [/^ETIMEOUT$/, 'no answer from the DNS server'],
  [/^(?:EBADRESP|EFORMERR|ENOTIMP)$/, 'invalid answer from the DNS server'],

  [/^CERT_HAS_EXPIRED$/, 'certificate expired'],
  [/^CERT_NOT_YET_VALID$/, 'certificate not yet valid'],
  [/^DEPTH_ZERO_SELF_SIGNED_CERT$/, 'certificate is self-signed'],
  [/^ERR_TLS_CERT_ALTNAME_INVALID$/, 'certificate is for another name'],
  [/^(?:SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_GET_ISSUER_CERT)/, 'certificate from an unknown authority'],
  [/^UNABLE_TO_VERIFY_LEAF_SIGNATURE$/, 'certificate from an unknown authority, or its chain is incomplete'],
  [/^ERR_SSL_(?:WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/, 'the server does not speak TLS'],
  [/^ERR_SSL_.*(?:PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL)$/, 'the server needs TLS older than 1.2'],
  [/^ERR_SSL_.*CERTIFICATE_REQUIRED$/, 'the server wants a client certificate'],
  [/^ERR_SSL_.*UNRECOGNIZED_NAME$/, 'the server has no certificate for this name'],
  [/^ERR_(?:SSL_.*KEY_TOO_SMALL|TLS_DH_PARAM_SIZE)$/, 'TLS handshake failed: a key of the server is too short'],
  [/^ERR_SSL_.*HANDSHAKE_FAILURE$/, 'TLS handshake failed: no common cipher, or the server wants a client certificate'],
  [/^(?:ERR_SSL_|EPROTO$)/, 'TLS handshake failed'],

  [/^HPE_HEADER_OVERFLOW$/, 'headers of the response too large'],
  [/^HPE_.*CONTENT_LENGTH$/, 'response has conflicting lengths'],
  [/^HPE_.*CHUNK/, 'a chunk of the body is damaged'],
  [/^HPE_/, 'response is not valid HTTP'],
  [/^(?:Z_|ERR_+(?:BROTLI|ERROR)_)/, 'compressed body is damaged'],
  [/^ERR_(?:INVALID_CHAR|INVALID_HTTP_TOKEN)$/, 'a header of the check cannot be sent'],
];

export const reasonFor = (code: string): string | undefined => REASONS.find(([pattern]) => pattern.test(code))?.[1];

export function reasonOf(error: unknown): string {
  if (error instanceof Down) return error.message;
  const code = codeOf(error);
  // A resolver uses the code of a refused connection for every server that it cannot reach.
  if (code === 'ECONNREFUSED' && (error as NodeJS.ErrnoException).syscall?.startsWith('query') === true)
    return 'DNS server unreachable';
  return reasonFor(code) ?? `failed with ${code || (error instanceof Error ? error.name : 'an unknown error')}`;
}
