// Logins are tokens that belong to a person, and expire. A link is a login that nobody has picked up yet.
//
// Invariants
//   1. A person has a fixed number of slots, which are the names of their documents. So the bound holds although any broker issues logins.
//   2. A link becomes its login in one change, which names the link's version. So only one caller gets it.
//   3. The code of a link is no token: no gate knows its hash.
import type { StoredKind } from '../../../core/features/control/document-kind.ts';
import { loginRoom } from '../../../core/features/control/documents.ts';
import { hasCode, invalidArgument, notFound } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Person, type PersonRole, TOKEN_NAME_LENGTH_MAX } from '../../base/api/caller.ts';
import { fieldsOf } from '../../base/api/http-route.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { DocumentPorts, DocumentStore } from '../control/document-store.ts';
import type { AuditTrail } from './audit-trail.ts';
import { findToken, hasExpired, hashOf, lifetimeOf, mintToken, ownerOf, parseToken, type Token } from './tokens.ts';

export interface NewLogin {
  readonly person: Person;
  /** The name to show. */
  readonly name: string;
  readonly role: PersonRole;
  readonly lifetimeMs?: Millis;
}

/** Promises reject only with a VedetteError. */
export interface Logins {
  /** The caller must have made sure who the person is. */
  issue(login: NewLogin): Promise<Json<'Login'>>;
  createLink(link: Json<'NewLoginLink'>): Promise<Json<'LoginLink'>>;
  /** Rejects with NOT_FOUND if the link is wrong, used, revoked or expired. */
  redeem(code: string): Promise<Json<'Login'>>;
}

export interface StoredLogin extends Token {
  /** Set for a link: the life of the login that it gives. */
  readonly givesMs?: Millis;
}

export const loginKind: StoredKind<StoredLogin> = {
  ...loginRoom,
  read(slot, stored) {
    const { id, person, givesMs } = fieldsOf(stored);
    const { issuer, subject } = fieldsOf(person);
    if (typeof id !== 'string' || typeof issuer !== 'string' || typeof subject !== 'string')
      throw invalidArgument('login', `${slot} is not a login`);
    return { ...parseToken(id, stored), person: { issuer, subject }, ...(typeof givesMs === 'number' && { givesMs }) };
  },
};

export interface LoginPorts extends Pick<DocumentPorts, 'caughtUp' | 'clock'> {
  readonly store: DocumentStore<StoredLogin>;
  readonly newSecret: () => string;
  readonly trail: AuditTrail;
}

/** Longer than the id of any other token, so the two never collide. */
const ID_LENGTH = 12;
const IDENTITY_LENGTH_MAX = 500;
const { loginsPerPerson, loginMs, loginMaxMs, linkMs } = limits.access;

const isConflict = (error: unknown): boolean => hasCode(error, 'ABORTED');

function slotsOf({ issuer, subject }: Person): string[] {
  for (const [field, { length }] of Object.entries({ issuer, subject }))
    if (length === 0 || length > IDENTITY_LENGTH_MAX)
      throw invalidArgument(field, `${field} has ${length} characters; it must have 1 to ${IDENTITY_LENGTH_MAX}`);
  const key = hashOf(JSON.stringify([issuer, subject])).slice(0, 32);
  return Array.from({ length: loginsPerPerson }, (_, slot) => `${key}-${slot}`);
}

export function createLogins({ store, caughtUp, clock, newSecret, trail }: LoginPorts): Logins {
  const lasting = (lifetimeMs: Millis) => ({ createdMs: clock.now(), expiresMs: clock.now() + lifetimeMs });

  async function add({ person, role, name, lifetimeMs = loginMs }: NewLogin, link?: { readonly givesMs: Millis }) {
    const slots = slotsOf(person);
    const id = hashOf(newSecret()).slice(0, ID_LENGTH);
    const { token, hash } = mintToken(id, newSecret);
    const shown = (name.trim() || person.subject).slice(0, TOKEN_NAME_LENGTH_MAX);
    const login = { id, role, name: shown, hosts: [], person, hash, ...lasting(lifetimeMs), ...link };
    for (let attempt = 1; ; attempt++) {
      await caughtUp();
      // A free slot has the lowest version, and then comes that of the oldest login.
      const slot = slots.reduce((best, other) => (store.versionOf(other) < store.versionOf(best) ? other : best));
      try {
        await store.write(slot, login, store.versionOf(slot));
        return { login, token };
      } catch (error) {
        if (!isConflict(error) || attempt === loginsPerPerson) throw error;
      }
    }
  }

  return {
    async issue(request) {
      const { login, token } = await add(request);
      await trail.record(ownerOf(login), `logged in as ${login.person.subject} of ${login.person.issuer}`, true);
      return { id: login.id, token, expiresMs: login.expiresMs };
    },
    async createLink({ role, name, expires }) {
      if (name.trim() === '') throw invalidArgument('name', 'name is empty; say who gets the link, such as Anna');
      const givesMs = expires === undefined ? loginMs : lifetimeOf(expires, loginMaxMs);
      const person = { issuer: 'link', subject: name.trim() };
      const { login, token } = await add({ person, role, name, lifetimeMs: linkMs }, { givesMs });
      return { id: login.id, path: `/login-link#${token}`, expiresMs: login.expiresMs };
    },
    async redeem(code) {
      await caughtUp();
      const gone = notFound('code', 'this link is wrong, used or expired; ask an admin for a new one');
      for (const [slot, stored] of store.all()) {
        if (stored.givesMs === undefined || findToken({ all: [stored] }, code) === null) continue;
        if (hasExpired(stored, clock.now())) break;
        const { givesMs, ...link } = stored;
        const { token, hash } = mintToken(link.id, newSecret);
        const login = { ...link, hash, ...lasting(givesMs) };
        // Another use of the link may be stored while the entry is written.
        const version = store.versionOf(slot);
        const run = () => store.write(slot, login, version);
        const action = { who: ownerOf(login), request: 'a login with a link', isLogin: true, run } as const;
        await trail.audited({ ...action, describe: () => 'logged in with a link' }).catch((error: unknown) => {
          throw isConflict(error) ? gone : error;
        });
        return { id: login.id, token, expiresMs: login.expiresMs };
      }
      throw gone;
    },
  };
}
