import { randomBytes } from 'node:crypto';
import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { until } from '../../testing/until.ts';
import { authorityKey, authoritySealedKey, retiredKey } from '../members/roster.ts';
import { makeIdentity } from '../testing/make-credentials.ts';
import { sealText } from './authority.ts';
import { createCertificateAuthority, issueNodeCertificate } from './certificates.ts';
import { RenewableCredentials } from './renewable-credentials.ts';
import { Renewer } from './renewer.ts';

const clusterId = '0123456789abcdef';

t.test('Renewer signs no older certificate than the one that another member has signed', async (t) => {
  const [old, next] = [
    await createCertificateAuthority('edge', clusterId),
    await createCertificateAuthority('edge', clusterId),
  ];
  const { nodeId, publicKey, privateKey } = makeIdentity();
  const [peer, key] = [{ clusterId, nodeId }, randomBytes(32)];
  // The voter was off when the CA changed. Its datastore and its clock are outdated, unlike its certificate.
  const items = [
    { key: authorityKey, value: Buffer.from(old.certificate) },
    { key: authoritySealedKey, value: sealText(old.privateKey, key) },
    { key: retiredKey(nodeId), value: Buffer.from('{}') },
  ];
  const view = {
    get: (wanted: Uint8Array) => items.find((item) => !Buffer.compare(item.key, wanted)) ?? null,
  };
  const credentials = new RenewableCredentials({
    ...peer,
    privateKey,
    certificate: await issueNodeCertificate(next, peer, publicKey, 9_000),
    caCertificate: next.certificate + old.certificate,
  });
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
    log: createLog(() => {}),
  };
  const renewer = new Renewer({
    context: context as never,
    credentials,
    lifetimeSeconds: () => 100,
    toldBundleHash: () => null,
    refusingMember: () => null,
    leader: () => null,
    save: async () => {},
    onRenewed: () => {},
  });
  t.teardown(() => renewer.close());
  await until('it renews', () => renewer.count > 0);
  t.equal(credentials.issuedAt, 9_000);
});
