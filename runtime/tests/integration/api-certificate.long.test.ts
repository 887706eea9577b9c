/**
 * Tests the certificate of the API server. It must be valid for the node's addresses, so that clients need no
 * `tls-server-name`.
 */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { hostname, networkInterfaces } from 'node:os';
import tls from 'node:tls';
import t from 'tap';
import { ApiCertificate } from '../../agent/api/certificate.ts';
import { createLog } from '../../base/logging/log.ts';
import * as certificates from '../../cluster/certificates/certificates.ts';
import type { ServerCertificate } from '../../kubernetes/apiserver/http/listener.ts';
import { nodeIdOf } from '../../peers/trust.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(180_000);

/** Returns the certificate that the node's API shows, without verifying it. */
async function certificateOf(node: TestNode, servername = ''): Promise<X509Certificate> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: node.apiPort, rejectUnauthorized: false, servername };
    const socket = tls.connect(options, () => {
      const certificate = socket.getPeerX509Certificate();
      socket.destroy();
      if (certificate) resolve(certificate);
      else reject(new Error('the server showed no certificate'));
    });
    socket.once('error', reject);
  });
}

t.test('the API of every node shows a certificate for all addresses and names of the node', async (t) => {
  const roles = { voters: 1, standbys: 0 };
  const nodes = await makeNodes(t, { size: 2, expect: 2, api: true, more: { roles } });
  for (const node of nodes) node.start();
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address));
  for (const node of nodes) {
    const shown = await until('the certificate names the host', async () => {
      const certificate = await certificateOf(node);
      return certificate.checkHost(hostname()) === undefined ? null : certificate;
    });
    for (const address of [...addresses, '127.0.0.1', '::1', '10.96.0.1'])
      t.ok(shown.checkIP(address), address);
    const service = 'kubernetes.default.svc.cluster.local';
    for (const name of ['kubernetes', 'kubernetes.default', 'kubernetes.default.svc', service, 'localhost'])
      t.ok(shown.checkHost(name), name);
    t.ok(
      (await certificateOf(node, 'kubernetes')).checkHost('kubernetes'),
      'the certificate is also valid if the client sends a server name',
    );
  }
  const [first] = nodes as [TestNode];
  const before = await certificateOf(first);
  await first.stop('SIGKILL');
  first.start();
  const after = await until('the restarted API server answers', () => certificateOf(first));
  t.equal(after.fingerprint256, before.fingerprint256, 'a restart does not change the certificate');
});

t.test('ApiCertificate requests a new certificate when the addresses or the CA change', async (t) => {
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const privateKey = keys.privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
  const node = { clusterId: '0123456789abcdef', nodeId: nodeIdOf(keys.publicKey) };
  const publicKey = keys.publicKey.export({ format: 'pem', type: 'spki' }).toString();
  let authority = await certificates.createCertificateAuthority('c', node.clusterId);
  const credentials = async () => {
    const certificate = await certificates.issueNodeCertificate(authority, node, publicKey, 0);
    return { ...node, privateKey, certificate, caCertificate: authority.certificate };
  };
  let addresses = ['192.0.2.1'];
  const changes: ServerCertificate[] = [];
  const validity = { notBefore: new Date(), notAfter: new Date() };
  const certificate = new ApiCertificate({
    dataDirectory: t.testdir(),
    own: () => ({ names: ['n1'], addresses }),
    sign: async ({ request, usages }) => {
      const outcome = await certificates.issueRequestedCertificate(
        authority,
        request,
        usages,
        validity,
        node.nodeId,
      );
      if (outcome.kind === 'refused') throw new Error(outcome.reason);
      return outcome.certificate;
    },
    createRequest: certificates.createServingRequest,
    log: createLog(() => {}),
    onChange: (next) => changes.push(next),
  });
  t.teardown(() => certificate.close());
  const first = await credentials();
  t.equal(
    certificate.use(first).certificate,
    first.certificate,
    'the API shows the node certificate until it has a certificate of its own',
  );
  const shown = (count: number) =>
    until(`certificate ${count} was issued`, async () =>
      changes.length < count ? null : new X509Certificate(changes.at(-1)?.certificate ?? ''),
    );
  t.ok((await shown(1)).checkIP('192.0.2.1'));
  addresses = ['192.0.2.2', 'fe80::1%eth0'];
  const second = await shown(2);
  t.has([second.checkIP('192.0.2.1'), second.checkIP('192.0.2.2')], [undefined, '192.0.2.2']);
  authority = await certificates.createCertificateAuthority('c', node.clusterId);
  const next = await credentials();
  t.equal(
    certificate.use(next).certificate,
    next.certificate,
    'the API no longer shows the certificate of the old CA, which clients do not trust any more',
  );
  t.ok((await shown(3)).verify(new X509Certificate(authority.certificate).publicKey));
});
