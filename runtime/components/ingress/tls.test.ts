/** The certificates of hosts and of clients in a real HAProxy. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import https from 'node:https';
import t from 'tap';
import { planRoutes } from './routes/plan-routes.ts';
import { ingressOf, objectsOf, opaqueSecretOf, pemFor, secretOf } from './testing/objects.ts';
import { openProxy } from './testing/open-proxy.ts';

const secured = (name: string, host: string, pem: string) => [
  secretOf(name, pem),
  ingressOf(name, { host, spec: { tls: [{ secretName: name }] } }),
];
const curve = 'ec -pkeyopt ec_paramgen_curve:P-256';

t.test('the exact name wins over a wildcard with a better key', async (t) => {
  const { serve, get } = await openProxy(t);
  await serve([
    ...secured('pay', 'pay.w.test', pemFor('pay.w.test', 'rsa:2048')),
    ...secured('all', '*.w.test', pemFor('*.w.test')),
    ingressOf('api', {
      host: 'pay.w.test',
      paths: [
        ['Prefix', '/api', 'b'],
        ['Exact', '/.well-known/acme-challenge/x', 'b'],
      ],
    }),
  ]);
  t.has(await get('https://pay.w.test/'), { subject: 'pay.w.test' });
  t.has(await get('https://other.w.test/'), { subject: '*.w.test' });
  t.has(await get('pay.w.test/api'), { status: 308 }, 'a second Ingress of the host redirects too');
  t.has(await get('pay.w.test/.well-known/acme-challenge/x'), { name: 'b' });
});

t.test(
  'a client without a server name gets the certificate for the address that it connects to',
  async (t) => {
    const addresses = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];
    const { serve, get } = await openProxy(t, { maxConnections: 10 }, addresses);
    const visit = (address: string) => get(`https://${address}/`, { address, localAddress: '127.0.0.9' });
    const subjects = async () => (await Promise.all(addresses.map(visit))).map(({ subject }) => subject);
    const named = [
      secretOf('one', pemFor('127.0.0.1')),
      ingressOf('one', { host: '', spec: { tls: [{ secretName: 'one', hosts: ['127.0.0.1'] }] } }),
      ...secured('shop', 'shop.test', pemFor('shop.test')),
    ];
    t.strictSame((await serve(named)).problems, [], 'the certificate is not called wrong');
    t.has(await visit('127.0.0.1'), { subject: '127.0.0.1', name: 'a' });

    const withoutHost = (name: string, host: string) => [
      secretOf(name, pemFor(host)),
      ingressOf(name, {
        host: '',
        paths: [['Prefix', `/${name}`, 'b']],
        spec: { tls: [{ secretName: name }] },
      }),
    ];
    await serve([...named, ...withoutHost('all', 'all.test'), ...withoutHost('two', '127.0.0.2')]);
    t.strictSame(await subjects(), ['127.0.0.1', '127.0.0.2', 'all.test']);
    t.has(await visit('127.0.0.2'), {
      sent: { 'x-forwarded-for': '127.0.0.9', 'x-forwarded-proto': 'https' },
    });
    t.has(await get('https://shop.test/'), { subject: 'shop.test', name: 'a' });
    t.has(await get('https://other.test/'), { subject: 'all.test' });
    const crowd = await Promise.all(Array.from({ length: 40 }, () => visit('127.0.0.2')));
    t.ok(
      crowd.every(({ status }) => status === 200),
      'more visitors than maxConnections wait',
    );

    await serve([...named, ...withoutHost('all', 'all.test')], undefined, true);
    t.has(await visit('127.0.0.1'), { subject: '127.0.0.1', name: 'a' }, 'also while the machine drains');
    await serve(named);
    t.has(await visit('127.0.0.1'), { subject: '127.0.0.1', name: 'a' });
  },
);

t.test('a valid certificate wins over an expired one', async (t) => {
  const objects = objectsOf([
    ...secured('first', 'a.test', pemFor('a.test')),
    ...secured('second', 'a.test', pemFor('a.test', `${curve} -days 90`)),
  ]);
  const winnerAfter = (days: number) =>
    planRoutes({ ...objects, now: Date.now() + days * 86_400_000 }).certificates[0]?.owner.metadata.name;
  t.same([0, 60, 120].map(winnerAfter), ['first', 'second', 'first']);
});

t.test('a host with a CA admits only its clients', async (t) => {
  const { serve, get } = await openProxy(t);
  const [ca, stranger] = [pemFor('ca'), pemFor('stranger')];
  const cwd = t.testdir({ ca, index: '', config: '[ca]\ndefault_ca=ca\ndatabase=index\ndefault_md=sha256' });
  const [till = '', guest = '', stolen = ''] = ['till', 'guest', 'stolen'].map((name) =>
    pemFor(name, `${curve} -CA ${cwd}/ca`),
  );
  const openssl = (words: string) =>
    String(
      execFileSync('openssl', `ca -config config -cert ca -keyfile ca ${words}`.split(' '), {
        cwd,
        stdio: 'pipe',
      }),
    );
  writeFileSync(`${cwd}/stolen`, stolen);
  openssl('-revoke stolen');
  const nginx = {
    'auth-tls-secret': 'default/ca',
    'auth-tls-match-cn': 'CN=(till|stolen)$',
    'auth-tls-pass-certificate-to-upstream': 'true',
  };
  await serve([
    opaqueSecretOf('ca', { 'ca.crt': ca, 'ca.crl': openssl('-gencrl -crldays 1') }),
    opaqueSecretOf('other', { 'ca.crt': stranger }),
    ingressOf('shop', { nginx }),
    ingressOf('sibling', { host: 'shop.test', paths: [['Prefix', '/api', 'b']] }),
    ingressOf('third', {
      host: 'shop.test',
      paths: [['Prefix', '/third', 'b']],
      nginx: { 'auth-tls-secret': 'other' },
    }),
    ingressOf('other', { nginx: { 'auth-tls-secret': 'other', 'auth-tls-verify-client': 'optional' } }),
    ingressOf('open'),
    ingressOf('part', { host: 'a.w.test', paths: [['Prefix', '/api', 'a']], nginx }),
    ingressOf('wildcard', {
      host: '*.w.test',
      paths: [
        ['Prefix', '/', 'b'],
        ['Prefix', '/api/v1', 'b'],
      ],
    }),
  ]);
  const by = (pem: string, options = {}) => ({ agent: new https.Agent({ cert: pem, key: pem, ...options }) });
  const { sent } = await get('https://shop.test/', by(till));
  t.has(sent, {
    'ssl-client-verify': 'SUCCESS',
    'ssl-client-subject-dn': 'CN=till',
    'ssl-client-issuer-dn': 'CN=ca',
  });
  t.equal(decodeURIComponent(String(sent?.['ssl-client-cert'])), String(new X509Certificate(till)));
  t.has(await get('https://shop.test/api', by(till)), { name: 'b' });
  t.has(await get('https://shop.test/third', by(till)), { status: 503 });
  t.has(await get('https://shop.test/', by(guest)), { status: 403 });
  for (const pem of [stranger, stolen]) await t.rejects(get('https://shop.test/', by(pem)));
  for (const url of ['https://shop.test/', 'https://shop.test/api', 'shop.test/', 'shop.test/api'])
    t.has(await get(url), { status: 403 }, url);
  for (const servername of ['other.test', 'open.test', ''])
    t.has(await get('https://shop.test/', by(stranger, { servername })), { status: 421 }, servername);
  for (const url of ['https://a.w.test/other', 'https://a.w.test/API', 'a.w.test/other'])
    t.has(await get(url), { status: 403 }, url);
  t.has(await get('https://a.w.test/other', by(till)), { name: 'b' });
  t.has(await get('https://a.w.test/api/v1', by(till)), { name: 'a' });
  const forged = await get('https://b.w.test/', {
    headers: { 'SSL-Client-Verify': 'SUCCESS', ssl_client_cert: 'a' },
  });
  t.strictSame(
    Object.keys(forged.sent!).filter((name) => name.startsWith('ssl')),
    [],
  );
  const anonymous = await get('https://other.test/', {
    headers: { 'ssl-client-verify': 'SUCCESS', 'ssl-client-subject-dn': 'CN=till' },
  });
  t.strictSame(
    [anonymous.sent?.['ssl-client-verify'], anonymous.sent?.['ssl-client-subject-dn']],
    ['NONE', undefined],
  );
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
    // This agent offers its last session to every host.
    const client = by(stranger, { maxVersion });
    client.agent.getName = () => 'all';
    for (const visit of ['first', 'second'])
      t.has(await get('https://other.test/', client), { status: 200 }, visit);
    await t.rejects(get('https://shop.test/', client));
  }
});
