import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import type { NodeId } from '../../raft/types.ts';
import { until } from '../../testing/until.ts';
import { authorityKey, authoritySealedKey, retiredKey } from '../members/roster.ts';
import { makeIdentity } from '../testing/make-credentials.ts';
import { sealText } from './authority.ts';
import { createCertificateAuthority, issueNodeCertificate } from './certificates.ts';
import { RenewableCredentials } from './renewable-credentials.ts';
import { Renewer } from './renewer.ts';

const clusterId = '0123456789abcdef';
const [old, next] = [
  await createCertificateAuthority('edge', clusterId),
  await createCertificateAuthority('edge', clusterId),
];
const { nodeId, publicKey, privateKey } = makeIdentity();
const [peer, key, other] = [{ clusterId, nodeId }, randomBytes(32), 'other' as NodeId];
/** A member that knows only the old CA. */
const outdated = 'outdated' as NodeId;
const outdatedItems = [
  { key: authorityKey, value: Buffer.from(old.certificate) },
  { key: authoritySealedKey, value: sealText(old.privateKey, key) },
  { key: retiredKey(nodeId), value: Buffer.from('{}') },
];

/** The node has the sealing key. It was off when the CA changed, but another member has renewed it since. */
async function renewOnce(
  t: Test,
  items: typeof outdatedItems,
  leader: NodeId | null,
  members: readonly NodeId[] = [],
) {
  const view = {
    get: (wanted: Uint8Array) => items.find((item) => !Buffer.compare(item.key, wanted)) ?? null,
  };
  const credentials = new RenewableCredentials({
    ...peer,
    privateKey,
    certificate: await issueNodeCertificate(next, peer, publicKey, 9_000),
    caCertificate: next.certificate + old.certificate,
  });
  const request = async (id: NodeId) => {
    const signer = id === outdated ? old : next;
    const certificate = await issueNodeCertificate(signer, peer, publicKey, 9_010);
    return { certificate, caCertificate: signer.certificate };
  };
  const context = {
    clusterId,
    identity: { id: nodeId, publicKey },
    sealing: { key },
    replica: { machine: { view } },
    clock: { now: () => 10 },
    certificates: {
      run: (_name: string, ...values: Parameters<typeof issueNodeCertificate>) =>
        issueNodeCertificate(...values),
    },
    rpc: { request },
    addresses: { book: { entries: () => members.map((id) => ({ id })) } },
    log: createLog(() => {}),
  };
  const renewer = new Renewer({
    context: context as never,
    credentials,
    lifetimeSeconds: () => 100,
    toldBundleHash: () => 'changed',
    refusingMember: () => null,
    leader: () => leader,
    save: async () => {},
    onRenewed: () => {},
  });
  t.teardown(() => renewer.close());
  await until('it renews', () => renewer.count > 0);
  return { renewer, issuedAt: credentials.issuedAt, caCertificate: credentials.caCertificate };
}

t.test('Renewer signs no older certificate than the one that another member has signed', async (t) => {
  t.equal((await renewOnce(t, outdatedItems, nodeId)).issuedAt, 9_000);
});

t.test('Renewer does not go back to the CA of an outdated datastore', async (t) => {
  t.equal((await renewOnce(t, outdatedItems, other)).caCertificate, next.certificate);
});

t.test('Renewer does not go back to the CA of an outdated member, unless that one leads', async (t) => {
  t.equal((await renewOnce(t, outdatedItems, null, [outdated, other])).caCertificate, next.certificate);
  t.equal((await renewOnce(t, outdatedItems, outdated)).caCertificate, old.certificate);
});

t.test('Renewer asks the leader if the node has the sealing key, but no data', async (t) => {
  t.equal((await renewOnce(t, [], other)).issuedAt, 9_010);
});

t.test('Renewer does not renew every second while its datastore is outdated', async (t) => {
  const items = [...outdatedItems];
  const { renewer } = await renewOnce(t, items, other);
  await sleep(2_500);
  t.equal(renewer.count, 1);
  const third = await createCertificateAuthority('edge', clusterId);
  items[0] = { key: authorityKey, value: Buffer.from(third.certificate) };
  await t.resolves(until('other CAs in the datastore cause a renewal', () => renewer.count === 2, 20));
});
