import t from 'tap';
import { DialError } from '../../peers/dial.ts';
import { RpcError } from '../../peers/rpc.ts';
import { caHashOf, createToken } from '../../peers/token.ts';
import type { NodeId } from '../../raft/types.ts';
import { fc } from '../../testing/fast-check.ts';
import { createCertificateAuthority } from '../certificates/certificates.ts';
import { introductionSchema } from './enrolment.ts';
import { explainSilence, findCluster, validateIntroduction } from './find-cluster.ts';

const at = { host: '2001:db8::1', port: 7443 };

t.test('validateIntroduction accepts only the cluster whose CA the token names', async (t) => {
  const [own, other] = [
    await createCertificateAuthority('edge', '0'.repeat(16)),
    await createCertificateAuthority('edge', '0'.repeat(16)),
  ];
  const token = createToken(own.certificate);
  t.equal(token.caHash, caHashOf(own.certificate));
  const of = (caCertificate: string, objection: string | null = null) =>
    validateIntroduction(
      { clusterName: 'edge', clusterId: '0'.repeat(16), caCertificate, objection },
      token,
      at,
    );
  t.equal(of(own.certificate).kind, 'found');
  t.equal(
    of(other.certificate + own.certificate).kind,
    'found',
    'while a cluster replaces its CA, a token may name the old or the new one',
  );
  for (const foreign of [other.certificate, '', 'no PEM', own.certificate.replaceAll('M', 'N')])
    t.match(of(foreign), { kind: 'refused', message: /"edge" at \[2001:db8::1\]:7443 does not have the CA/ });
  t.match(
    of(own.certificate, 'This token has expired.'),
    { message: 'The cluster "edge" says: This token has expired.' },
    'the right cluster may refuse the token',
  );
});

t.test('explainSilence explains each failure, and whether asking again can help', async (t) => {
  const cases: readonly (readonly [unknown, string, RegExp])[] = [
    [new DialError('wrongSecret', ''), 'refused', /mistyped\. Copy it again/],
    [new DialError('otherCluster', ''), 'refused', /does not know this token/],
    [new DialError('unreachable', 'it cannot be reached'), 'silent', /^it cannot be reached$/],
    [new RpcError('notMember', 'Not a member.'), 'silent', /no answer that can be used: Not a member\./],
    [introductionSchema.safeParse({}).error, 'silent', /this version does not understand it\.$/],
  ];
  for (const [error, kind, message] of cases) t.match(explainSilence(error, at), { kind, message });
});

t.test('findCluster names each endpoint that does not answer', async (t) => {
  const lookup = {
    addresses: async () => ({ kind: 'failed' as const, reason: 'no such name' }),
    services: async () => ({ kind: 'failed' as const, reason: 'no such name' }),
    cancel: () => {},
  };
  const token = createToken((await createCertificateAuthority('edge', '0'.repeat(16))).certificate);
  const endpoints = [
    { host: 'nowhere.example', port: 7443 },
    { host: '127.0.0.1', port: 1 },
  ];
  const finding = await findCluster(endpoints, token, '0'.repeat(16) as NodeId, lookup);
  t.match(finding, {
    kind: 'silent',
    message: /nowhere\.example cannot be looked up.* 127\.0\.0\.1:1 cannot be reached/,
  });
});

t.test('validateIntroduction refuses any introduction without the right CA', async () => {
  const value = fc.oneof(
    fc.anything(),
    fc.record({
      clusterName: fc.string(),
      clusterId: fc.string(),
      caCertificate: fc.string(),
      objection: fc.anything(),
    }),
  );
  const token = createToken((await createCertificateAuthority('edge', '0'.repeat(16))).certificate);
  await fc.assert(
    fc.property(value, (said) => {
      const { data } = introductionSchema.safeParse(said);
      return data === undefined || validateIntroduction(data, token, at).kind === 'refused';
    }),
  );
});
