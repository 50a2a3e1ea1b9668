// Describes problems with connections: why a broker cannot be reached and what to do about it, and why a server cannot listen.
import { describeError, NOTHING_LISTENS, VedetteError } from '../../core/base/errors.ts';

const RENEW = 'run "vedette certs init" again, and copy the new files to its host';

const UNKNOWN_HOST = 'this host name is unknown';
const NO_ROUTE = 'there is no route to this address';

/** Maps the error messages of Node.js, OpenSSL and grpc-js to clearer ones. */
const PROBLEMS: readonly (readonly [words: RegExp, problem: string])[] = [
  [/ECONNREFUSED/, NOTHING_LISTENS],
  [/ENOTFOUND|^Name resolution failed/, UNKNOWN_HOST],
  [/EHOSTUNREACH|ENETUNREACH/, NO_ROUTE],
  // The clients of a process share their connections, and grpc-js does not tell a new client why one has failed.
  [/^null$/, 'it cannot be reached'],
  [/wrong version number|packet length too long/, 'it uses no certificates, but this process has --certs'],
  [
    /no application protocol|^Protocol error/,
    "it does not speak gRPC; is this the HTTP port, or the dashboard's? The gRPC port of a broker is usually 7411",
  ],
  [/^Failed to connect|socket hang up/, 'it closed the connection; if it has certificates, use --certs'],
  [
    /self-signed certificate|unable to (?:verify|get)|signature failure/,
    'its certificate was signed by another authority; --certs needs the ca.crt that was made with it',
  ],
  [/certificate has expired/, `its certificate has expired; ${RENEW}`],
  [/certificate is not yet valid/, 'its certificate is not valid yet; compare the clocks of both hosts'],
  [/is not a broker's/, "its certificate is not a broker's; is this the address of a dashboard?"],
  [/does not match certificate/, `its certificate is for other addresses; add this one to --hosts: ${RENEW}`],
];

/** @param reason the message of the error. It is returned if there is nothing clearer to say. */
export function connectionProblem(reason: string): string {
  return PROBLEMS.find(([words]) => words.test(reason))?.[1] ?? reason;
}

/** True if a call found no sign of a server. An error about a token or a certificate shows that there is one. */
export const isUnreachable = (error: unknown): boolean =>
  error instanceof VedetteError &&
  (error.code === 'DEADLINE_EXCEEDED' || [NOTHING_LISTENS, UNKNOWN_HOST, NO_ROUTE].includes(error.message));

/** @param field the flag with the address. */
export function cannotListen(address: string, field: string, error: Error): VedetteError {
  const isTaken = /EADDRINUSE|No address added/.test(error.message);
  const reason = isTaken ? 'the port is in use' : describeError(error);
  return new VedetteError('FAILED_PRECONDITION', `cannot listen on ${address}: ${reason}`, { field, cause: error });
}
