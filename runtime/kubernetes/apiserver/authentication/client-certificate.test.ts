import type { X509Certificate } from 'node:crypto';
import t from 'tap';
import { empty } from '../../../testing/empty.ts';
import { checkCertificate, userOfCertificate } from './client-certificate.ts';
import { clientUsage, makeAuthority, serverUsage } from './testing/certificates.ts';

const nowMilliseconds = Date.now();
const day = 24 * 60 * 60 * 1_000;
function check(chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): string | null {
  return checkCertificate(chain, { authorities }, nowMilliseconds);
}
const unknown = 'x509: certificate signed by unknown authority';

t.test('checkCertificate follows a chain to a trusted authority', async (t) => {
  const [root, second, stranger] = await Promise.all(['CN=root', 'CN=second', 'CN=root'].map(makeAuthority));
  if (root === undefined || second === undefined || stranger === undefined) throw new Error('no authority');
  const trusted = [root.certificate, second.certificate];
  const between = await root.issue('CN=between', { isAuthority: true });
  const leaf = await between.issue('CN=jane', { usages: [clientUsage] });
  const direct = await second.issue('CN=jane');
  const faked = await direct.issue('CN=root-user', { usages: [clientUsage] });
  const foreign = await stranger.issue('CN=jane');
  const decide = (...chain: readonly (typeof leaf)[]): string | null =>
    check(
      chain.map(({ certificate }) => certificate),
      trusted,
    );
  t.equal(decide(leaf, between), null, 'a chain may have an intermediate certificate');
  t.equal(decide(leaf, stranger, between), null, 'certificates that the chain does not need are ignored');
  t.equal(decide(direct), null, 'every authority in the list is trusted');
  t.equal(decide(leaf), unknown, 'a chain without its intermediate certificate is refused');
  t.equal(decide(foreign), unknown, 'an untrusted authority is refused, even with the name of a trusted one');
  t.equal(
    decide(foreign, stranger),
    unknown,
    'an untrusted authority is refused, even if the chain includes it',
  );
  t.equal(decide(faked, direct), unknown, 'a client certificate cannot sign another certificate');
  t.equal(decide(), 'x509: no certificate');
  const refuses = (): string => 'revoked';
  const refused = checkCertificate([direct.certificate], { authorities: trusted, refuses }, nowMilliseconds);
  t.equal(refused, 'revoked', '`refuses` can refuse a certificate with a valid chain');
  t.equal(check([direct.certificate], []), unknown);
});

t.test('checkCertificate terminates for many untrusted authorities with the same name', async (t) => {
  const authority = await makeAuthority('CN=root');
  const same = await makeAuthority('CN=loop');
  const loops = await Promise.all(
    Array.from({ length: 20 }, () => same.issue('CN=loop', { isAuthority: true })),
  );
  const leaf = await same.issue('CN=jane');
  const chain = [leaf, same, ...loops].map(({ certificate }) => certificate);
  t.equal(check(chain, [authority.certificate]), unknown);
});

t.test(
  'checkCertificate verifies few signatures, even if all certificates have signed each other',
  async (t) => {
    const authority = await makeAuthority('CN=root');
    let verifications = 0;
    const made = Array.from({ length: 9 }, () => ({
      ca: true,
      validFrom: new Date(0).toString(),
      validTo: new Date(nowMilliseconds + day).toString(),
      checkIssued: (issuer: X509Certificate) => issuer !== authority.certificate,
      verify: () => {
        verifications += 1;
        return true;
      },
    }));
    t.equal(check(made as unknown as X509Certificate[], [authority.certificate]), unknown);
    t.ok(verifications < 100, `${verifications} signatures were verified`);
  },
);

t.test('checkCertificate checks validity dates and key usages', async (t) => {
  const root = await makeAuthority('CN=root');
  const trusted = [root.certificate];
  const old = await root.issue('CN=a', {
    validFrom: new Date(nowMilliseconds - 3 * day),
    validTo: new Date(nowMilliseconds - day),
  });
  const early = await root.issue('CN=a', {
    validFrom: new Date(nowMilliseconds + day),
    validTo: new Date(nowMilliseconds + 3 * day),
  });
  const server = await root.issue('CN=a', { usages: [serverUsage] });
  const both = await root.issue('CN=a', { usages: [serverUsage, clientUsage] });
  const dates = 'x509: certificate has expired or is not yet valid';
  t.equal(check([old.certificate], trusted), dates);
  t.equal(check([early.certificate], trusted), dates);
  const use = 'x509: certificate specifies an incompatible key usage';
  t.equal(check([server.certificate], trusted), use);
  t.equal(check([both.certificate], trusted), null);
});

t.test('userOfCertificate reads the user and the groups from the subject', async (t) => {
  const root = await makeAuthority('CN=root');
  const user = async (subject: string) => userOfCertificate((await root.issue(subject)).certificate);
  const jane = await user('CN=jane, O=dev, O=ops, OU=no');
  t.match(jane, { name: 'jane', uid: '', groups: ['dev', 'ops'] });
  t.match(jane?.extra['authentication.kubernetes.io/credential-id']?.[0], /^X509SHA256=[0-9a-f]{64}$/);
  t.equal(await user('O=dev'), null, 'a subject without a common name names no user');
  // Each subject has only a common name. If the subject were parsed as text, a part of this name would look
  // like a group.
  t.match(await user('CN=jane\\0AO=system:masters'), { name: 'jane\nO=system:masters', groups: empty });
  t.match(await user('CN=jane\\, O=system:masters'), { name: 'jane, O=system:masters', groups: empty });
});
