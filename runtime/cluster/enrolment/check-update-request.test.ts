import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import { oldestProtocol, protocol } from '../../base/protocol.ts';
import type { MemberContext } from '../member-context.ts';
import { bytesOf } from '../own-records.ts';
import { firstRecord } from './admission.ts';
import { checkUpdateRequest } from './check-update-request.ts';
import { enrolmentKey, enrolmentRecord, type StoredToken, tokenKey, tokenRecord } from './records.ts';

const publicKey = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' });
const image = { name: 'shop', architecture: 'x86_64', target: 'cloud', version: '1', root: 0 };

/** The context has no store, so a write would throw. */
function isServed(
  records: readonly [Uint8Array, Uint8Array][],
  { tokenId = '', enrolment = {}, more = {} } = {},
) {
  const get = (wanted: Uint8Array) => {
    const found = records.find(([key]) => Buffer.from(key).equals(wanted));
    return found ? { value: found[1], modifyRevision: 1 } : null;
  };
  const context = {
    replica: { machine: { view: { get, items: () => [] } } },
    removed: { denied: new Set() },
    settings: { now: { cluster: { enrolment } } },
    clock: { now: () => 0 },
  } as unknown as MemberContext;
  const request = { publicKey, serial: null, proof: null, protocol, image, ...more };
  return checkUpdateRequest(context, request, tokenId || null) !== null;
}

t.test('the secret gets an update only while it would admit the machine', async (t) => {
  t.ok(isServed([]));
  t.notOk(isServed([[enrolmentKey, bytesOf(enrolmentRecord, { ...firstRecord, closed: 'removal' })]]));
  t.notOk(isServed([], { enrolment: { vouchers: ['a key'] } }));
  t.notOk(isServed([], { enrolment: { serials: ['another'] } }));
});

t.test('a token gets an update only while it is unused, and outlasts the update', async (t) => {
  const tokenId = '0123abcd';
  const withToken = (change: Partial<StoredToken>, more = {}) => {
    const token = {
      id: tokenId,
      sealedKey: 'AA==',
      expiresAt: 3_600,
      spareOnly: false,
      usedBy: null,
      ...change,
    };
    return isServed([[tokenKey(tokenId), bytesOf(tokenRecord, token)]], { tokenId, more });
  };
  t.ok(withToken({}));
  t.notOk(isServed([], { tokenId }));
  t.notOk(withToken({ usedBy: '0123456789abcdef' as never }));
  t.notOk(withToken({ expiresAt: 60 }));
  t.ok(withToken({ expiresAt: 60 }, { protocol: oldestProtocol - 1 }), 'this machine cannot join first');
});
