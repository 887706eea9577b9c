import t from 'tap';
import { addonSettings } from '../../config/addons/list.ts';
import { AcmeError } from './acme/transport.ts';
import { nextFailure } from './attempts.ts';
import { findMachineName } from './machine-names.ts';
import { type Observed, planCertificate } from './plan-certificate.ts';
import { wantedSecrets } from './wanted-secrets.ts';

const day = 86_400_000;
const hosts = ['shop.example.net'];
const wanted = { hosts, isDefault: false, issuer: '' };
const settings = { ...addonSettings({ addons: {} }, 'certificates'), enabled: true };
const acme = { ...settings, acmeServer: 'https://acme' };
const days = (from: number, to: number) => ({ notBefore: from * day, notAfter: to * day });
const issued = (issuer: string, from: number, to: number) =>
  ({ owner: 'addon', issuer, certificate: { ...days(from, to), hosts, isCa: false } }) as const;

function plan(today: number, more: Partial<Observed> = {}) {
  const secret = issued('site-a', -24, 365);
  return planCertificate({
    wanted,
    secret,
    settings,
    siteIssuer: 'site-a',
    nowMilliseconds: today * day,
    isClockSet: false,
    ...more,
  });
}

t.test('the CA of the site renews after a third of the lifetime, and for a new CA or host', async (t) => {
  t.strictSame([plan(121), plan(122)], [{}, { sign: days(98, 487) }]);
  t.ok(plan(1, { siteIssuer: 'site-b' }).sign);
  t.ok(plan(1, { wanted: { ...wanted, hosts: ['a.local'] } }).sign);
});

t.test('a wrong clock never makes a certificate invalid, and causes one renewal', async (t) => {
  t.strictSame(plan(-9_000), { sign: days(-9_024, 365) });
  t.strictSame(plan(9_000), { sign: days(-24, 9_365) });
  const secret = issued('site-a', -24, 9_365);
  for (const today of [9_000, 1]) {
    t.equal(plan(today, { secret }).sign, undefined);
    t.match(plan(today, { secret }).problem, /Apple’s devices refuse/);
  }
  t.strictSame(plan(1, { secret, isClockSet: true }), { sign: days(-23, 366) });
});

t.test('an ACME certificate is kept through months without a network, with a warning', async (t) => {
  const on = (today: number) => plan(today, { settings: acme, secret: issued(acme.acmeServer, 0, 90) });
  t.strictSame([on(-500), on(59), on(60)], [{ order: 'check' }, { order: 'check' }, { order: 'renewal' }]);
  t.match(on(70).problem, /expires at 1970-04-01/);
  t.strictSame(Object.keys(on(300)), ['problem', 'order']);
  t.strictSame(plan(1, { settings: acme }), { order: 'new' });
  t.strictSame(plan(1, { settings: acme, wanted: { ...wanted, issuer: 'site' } }), {});
});

t.test('certificates of users only get a warning, and foreign domains get none', async (t) => {
  const secret = { ...issued('', 0, 90), owner: 'user' } as const;
  t.strictSame(Object.keys(plan(80, { secret })), ['problem']);
  t.strictSame(plan(200, { settings: { ...settings, enabled: false } }), {});
  t.match(
    plan(1, { settings: { ...settings, domains: ['ample.net'] } }).problem,
    /outside of the allowed domains/,
  );
  t.strictSame(plan(1, { settings: { ...settings, domains: ['example.net'] } }), {});
});

t.test('wantedSecrets joins hosts, stays in the namespace, and leaves objects to cert-manager', async (t) => {
  const object = (spec: object, annotations = {}) => ({
    kind: '',
    apiVersion: '',
    metadata: { namespace: 'n', name: 'x', annotations },
    spec,
  });
  const found = wantedSecrets({
    hasCertManager: true,
    ingresses: [
      object({ tls: [{}, { secretName: 's', hosts: ['b'] }], rules: [{ host: 'r' }, {}] }),
      object({ tls: [{ secretName: 'm', hosts: ['c'] }] }, { 'cert-manager.io/issuer': 'i' }),
    ],
    gateways: [
      object({
        listeners: [
          { hostname: 'a', tls: { certificateRefs: [{ name: 's' }, { name: 't', namespace: 'other' }] } },
        ],
      }),
    ],
  });
  t.strictSame(
    found.map(({ key, hosts, issuer }) => `${key} ${hosts} ${issuer}`),
    ['n/trivet-tls-x r ', 'n/s a,b ', 'n/m c none'],
  );
});

t.test('nextFailure notices a returning network, and obeys Retry-After', async (t) => {
  const after = (failures: number, error: Error) =>
    nextFailure({ failures, waitMilliseconds: 0 }, error).waitMilliseconds;
  t.strictSame(
    [0, 1, 900].map((count) => after(count, new AcmeError('unreachable', ''))),
    [3_000, 12_000, 600_000],
  );
  t.equal(after(0, new AcmeError('busy', '', { waitMilliseconds: 7_200_000 })), 7_200_000);
});

t.test('a site that was stored for 15 months signs for a time that Apple’s devices accept', async (t) => {
  t.strictSame(plan(459), { sign: days(-24, 800) });
  t.strictSame(plan(459, { secret: issued('site-a', -24, 800) }), {});
});

t.test('the CA of the site signs no new certificate for the machines’ own names', async (t) => {
  const names = ['node-1', 'node-1.local', 'api.example.net'];
  for (const host of ['192.168.77.11', 'node-1.local', '*.com', '*.local', '*.example.net'])
    t.equal(findMachineName(['shop.local', host], names), host);
  t.equal(findMachineName(['shop.local', '*.shop.example.net'], names), undefined);
  const [forged, earlier] = [false, true].map((isSigned) => ({ machineName: { host: 'node-1', isSigned } }));
  t.same(Object.keys(plan(200, forged)), ['problem']);
  t.same(Object.keys(plan(200, earlier)), ['sign', 'problem']);
  t.same(Object.keys(plan(200, { ...earlier, wanted: { ...wanted, hosts: ['node-2'] } })), ['problem']);
  t.same(Object.keys(plan(200, { ...forged, settings: { ...settings, machineNames: 'allow' } })), ['sign']);
  t.same(plan(200, { ...forged, settings: acme }), { order: 'new' }, 'an ACME server decides by itself');
});
