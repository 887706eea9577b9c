import t from 'tap';
import { filledSecret } from '../../certificates/tls-secret.ts';
import { ingressOf, objectsOf, pemFor } from '../testing/objects.ts';
import { planRoutes } from './plan-routes.ts';

function issued(name: string, host: string, issuer = 'site-a') {
  const pem = pemFor(host);
  return filledSecret({ metadata: { namespace: 'default', name } }, { chain: pem, key: pem }, issuer);
}

const withTls = (name: string, ...hosts: readonly string[]) =>
  ingressOf(name, { spec: { tls: hosts.map((host) => ({ hosts: [host] })) } });

t.test('a public host beside a .local alias gets the second Secret, until the alias is gone', async (t) => {
  const secrets = [issued('trivet-tls-shop', 'shop.local'), issued('trivet-public-tls-shop', 'shop.test')];
  const chosen = (...hosts: readonly string[]) =>
    planRoutes(objectsOf([withTls('shop', ...hosts), ...secrets])).certificates.map(
      ({ owner }) => owner.metadata.name,
    );
  t.strictSame(chosen('shop.test', 'shop.local'), ['trivet-public-tls-shop', 'trivet-tls-shop']);
  t.strictSame(chosen('shop.test'), ['trivet-tls-shop']);
});

t.test('two of Trivet’s certificates for one host conflict only if their issuers differ', async (t) => {
  const host = 'shop.test';
  const objects = [withTls('a', host), withTls('b', host), issued('trivet-tls-a', host)];
  const reasons = (issuer: string) =>
    planRoutes(objectsOf([...objects, issued('trivet-tls-b', host, issuer)])).problems.map(
      ({ reason }) => reason,
    );
  t.strictSame([reasons('site-a'), reasons('https://acme.test')], [[], ['CertificateConflict']]);
});
