import { spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import { nodeIdOf } from '../../peers/trust.ts';
import {
  createCertificateAuthority,
  createServingRequest,
  issueCrossCertificate,
  issueNodeCertificate,
  issueRequestedCertificate,
} from './certificates.ts';

t.test('the API’s certificates pass the strict check of OpenSSL, also during a rotation', async (t) => {
  const [old, next] = [
    await createCertificateAuthority('a', '1'),
    await createCertificateAuthority('b', '1'),
  ];
  const authority = { ...next, cross: await issueCrossCertificate(old, next) };
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const nodeId = nodeIdOf(publicKey);
  const node = await issueNodeCertificate(
    authority,
    { clusterId: '1', nodeId },
    publicKey.export({ format: 'pem', type: 'spki' }).toString(),
    0,
  );
  const request = await createServingRequest(privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(), {
    names: [],
    addresses: [],
  });
  const outcome = await issueRequestedCertificate(
    authority,
    request,
    ['digital signature', 'server auth'],
    { notBefore: new Date(0), notAfter: new Date(0) },
    nodeId,
  );
  const serving = outcome.kind === 'signed' ? outcome.certificate : '';
  const cwd = t.testdir({
    old: old.certificate,
    next: next.certificate,
    cross: authority.cross,
    node,
    serving,
  });
  for (const trusted of ['old', 'next']) {
    const words = `verify -x509_strict -CAfile ${trusted} -untrusted cross node serving`.split(' ');
    const { stdout, stderr } = spawnSync('openssl', words, { cwd, encoding: 'utf8' });
    t.equal(stdout + stderr, 'node: OK\nserving: OK\n', trusted);
  }
});
