// Fills the secrets of a release, at each install and upgrade:
//
//   certificates ─▶ the brokers start, and found the cluster ─▶ `founded` in the ConfigMap ─▶ tokens ─▶ the agents start
//
// Invariants
//   1. What is still good is kept, so the job may end at any step and run again.
//   2. The authority is stored before anything that it has signed.
//   3. `founded` is stored before any token, so no sample is in the cluster while an empty volume could found a second one.
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { SETTINGS, SERVICE_ACCOUNT, VEDETTE_CERTS, KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env;
/** `secrets` has the names of those that the chart owns, by role. */
const { namespace, configMap, secrets, brokerSecret, hosts } = JSON.parse(SETTINGS);
const RENEW_BEFORE_MS = 365 * 24 * 3_600_000;

// The first process of a container ignores signals that it does not handle.
process.on('SIGTERM', () => process.exit(143));

/** Reads an object, or merges `patch` into it. */
async function callApi(path, patch) {
  const call = request({
    host: KUBERNETES_SERVICE_HOST,
    port: KUBERNETES_SERVICE_PORT,
    path: `/api/v1/namespaces/${namespace}/${path}`,
    method: patch === undefined ? 'GET' : 'PATCH',
    ca: readFileSync(`${SERVICE_ACCOUNT}/ca.crt`),
    headers: {
      authorization: `Bearer ${readFileSync(`${SERVICE_ACCOUNT}/token`, 'utf8').trim()}`,
      'content-type': 'application/merge-patch+json',
    },
    agent: false,
    signal: AbortSignal.timeout(20_000),
  });
  const [response] = await once(call.end(JSON.stringify(patch)), 'response');
  const answer = JSON.parse(await text(response));
  if (response.statusCode !== 200) throw new Error(`${path}: ${answer.message}`);
  return answer;
}

const recode = (data, from, to) =>
  Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, from).toString(to)]));
const readSecret = async (name) => recode((await callApi(`secrets/${name}`)).data ?? {}, 'base64', 'utf8');

async function writeSecret(name, data) {
  await callApi(`secrets/${name}`, { data: recode(data, 'utf8', 'base64') });
  console.log(`stored ${Object.keys(data).join(', ')} in the secret ${name}`);
}

const vedette = (...words) => execFileSync('vedette', words, { encoding: 'utf8', stdio: 'pipe' });
const readFile = (name) => readFileSync(`${VEDETTE_CERTS}/${name}`, 'utf8');
const writeFile = (name, content) => writeFileSync(`${VEDETTE_CERTS}/${name}`, content, { mode: 0o600 });

function isGood(secret, authority) {
  if (!secret['tls.crt'] || !secret['tls.key'] || secret['ca.crt'] !== authority) return false;
  const { validTo, subjectAltName } = new X509Certificate(secret['tls.crt']);
  const names = subjectAltName.split(', ');
  return Date.parse(validTo) - Date.now() > RENEW_BEFORE_MS && hosts.every((host) => names.includes(`DNS:${host}`));
}

async function makeCertificates() {
  const stored = await readSecret(secrets.authority);
  for (const name of ['ca.crt', 'ca.key']) {
    if (stored[name]) writeFile(name, stored[name]);
    else rmSync(`${VEDETTE_CERTS}/${name}`, { force: true });
  }
  vedette('certs', 'init', '--dir', VEDETTE_CERTS, '--hosts', hosts.join());
  const authority = readFile('ca.crt');
  if (!stored['ca.crt']) await writeSecret(secrets.authority, { 'ca.crt': authority, 'ca.key': readFile('ca.key') });
  for (const role of ['broker', 'dashboard']) {
    if (isGood(await readSecret(secrets[role]), authority)) continue;
    const files = { 'ca.crt': authority, 'tls.crt': readFile(`${role}.crt`), 'tls.key': readFile(`${role}.key`) };
    await writeSecret(secrets[role], files);
  }
}

/** The brokers' key lets the job create tokens. */
async function useBrokerKey() {
  const secret = await readSecret(brokerSecret);
  for (const [key, name] of Object.entries({ 'ca.crt': 'ca.crt', 'tls.crt': 'broker.crt', 'tls.key': 'broker.key' })) {
    if (!secret[key]) throw new Error(`the secret ${brokerSecret} has no ${key}`);
    writeFile(name, secret[key]);
  }
  for (const name of [secrets.admin, secrets.agent, secrets.follower])
    if (name !== undefined && (await readSecret(name))['ca.crt'] !== secret['ca.crt'])
      await writeSecret(name, { 'ca.crt': secret['ca.crt'] });
}

async function makeTokens() {
  const { tokens, complete, incompleteReason } = JSON.parse(vedette('tokens', 'list', '--json'));
  if (complete === false) throw new Error(incompleteReason);
  await callApi(`configmaps/${configMap}`, { data: { founded: 'true' } });
  // The role `rules` is last, because it waits until all brokers are upgraded.
  for (const [role, name] of Object.entries({ admin: secrets.admin, agent: secrets.agent, rules: secrets.follower })) {
    if (name === undefined) continue;
    const stored = await readSecret(name);
    if (stored.token && tokens.some(({ id }) => id === stored.id)) continue;
    // The volumes outlive the secrets, and so would the token of an earlier installation.
    for (const old of tokens) if (old.name === name && old.role === role) vedette('tokens', 'revoke', old.id);
    const { id, token } = JSON.parse(vedette('tokens', 'create', '--role', role, '--name', name, '--json'));
    await writeSecret(name, { id, token });
  }
}

/** Volumes and images may take any time, so this never gives up. It logs each new reason. */
async function retry(what, step) {
  for (let logged = ''; ; await sleep(2_000)) {
    try {
      return await step();
    } catch (error) {
      const reason = (error.stderr || error.message).trim();
      if (reason !== logged) console.log(`waiting to ${what}: ${reason}`);
      logged = reason;
    }
  }
}

if (secrets.authority !== undefined) await retry('make the certificates', makeCertificates);
await retry("read the brokers' certificate", useBrokerKey);
await retry('make the tokens', makeTokens);
console.log('the certificates and tokens are ready');
