// The start of the command by which a job calls. It must outlast a restart of vedette. curl obeys Retry-After, which is a second, so it
// needs many retries.
export const JOB_CURL = 'curl -fsS -m 30 --retry 300 --retry-max-time 300 --retry-connrefused';

/** Every host with an installed agent has this file. */
export const INSTALLED_AUTHORITY = '/etc/vedette/certs/ca.crt';
