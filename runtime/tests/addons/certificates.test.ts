/** Runs the addon `certificates` in this process, with a real API, OpenSSL and Pebble. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { authorityRef, readProblems, removeOwnObjects } from '../../components/certificates/own-objects.ts';
import { filledSecret, pairIn } from '../../components/certificates/tls-secret.ts';
import { ingressResources } from '../../components/ingress-api/classes.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { removeCaKeys } from '../../migrations/objects/remove-ca-keys.ts';
import { until } from '../../testing/until.ts';
import { openSite, secretRef } from './testing/certificate-site.ts';
import { startPebble } from './testing/pebble.ts';

t.setTimeout(600_000);

t.test('the CA of the site fills Secrets, and leaves those of users alone', async (t) => {
  const { client, addIngress, issued, reported, stop } = await openSite(t);
  await client.create(resources.secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'default', name: 'opaque' },
  });
  for (const name of ['opaque', 'shop', 'own']) await addIngress(name);
  const input = await issued('shop', /Trivet site CA/);
  const cwd = t.testdirName;
  writeFileSync(`${cwd}/ca.pem`, pairIn(await client.get(authorityRef)).chain);
  const openssl = (words: string) =>
    execFileSync('openssl', words.split(' '), { cwd, input, stdio: 'pipe' }).toString();
  t.equal(
    openssl('verify -x509_strict -purpose sslserver -verify_hostname shop.example.net -CAfile ca.pem'),
    'stdin: OK\n',
  );
  await reported(/default\/opaque: It has other content/);

  openssl('req -x509 -newkey rsa:2048 -nodes -subj /CN=Company -days 999 -out tls.crt -keyout tls.key');
  const data = Object.fromEntries(
    ['tls.crt', 'tls.key'].map((name) => [name, readFileSync(`${cwd}/${name}`, 'base64')]),
  );
  await issued('own', /Trivet site CA/);
  for (const ref of [secretRef('own'), authorityRef])
    await client.patch(ref, { kind: 'merge', body: { data } });
  const leaf = new X509Certificate(await issued('shop', /Company/));
  t.ok(leaf.verify(new X509Certificate(readFileSync(`${cwd}/tls.crt`)).publicKey), 'the user’s own CA signs');
  t.same((await client.get(secretRef('own'))).data, data);

  stop();
  const left = async (withData: boolean) => {
    await removeOwnObjects(client, withData);
    return (await client.list({ ...resources.secrets, namespace: '' })).items.map(
      ({ metadata }) => metadata.name,
    );
  };
  t.strictSame(await left(false), ['opaque', 'own', 'shop', 'trivet-site-ca']);
  t.strictSame(await left(true), ['opaque', 'own', 'trivet-site-ca']);
});

t.test(
  'the key in the file of an intermediate CA reaches no Secret, and old copies are removed',
  async (t) => {
    const { client, addIngress, issued, reported } = await openSite(t);
    const cwd = t.testdirName;
    const create = (name: string, more = '') => {
      const words = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -days 999 -out ${name}.crt -keyout ${name}.key${more}`;
      execFileSync('openssl', words.split(' '), { cwd, stdio: 'pipe' });
      return {
        chain: readFileSync(`${cwd}/${name}.crt`, 'utf8'),
        key: readFileSync(`${cwd}/${name}.key`, 'utf8'),
      };
    };
    create('Root');
    const branch = create('Branch', ' -CA Root.crt -CAkey Root.key');
    await addIngress('shop');
    await issued('shop', /Trivet site CA/);
    const both = btoa(branch.chain + branch.key);
    await client.patch(authorityRef, { kind: 'merge', body: { data: { 'tls.crt': both, 'tls.key': both } } });
    const chain = await issued('shop', /Branch/);
    t.equal(chain, `${new X509Certificate(chain)}${branch.chain}`);

    const old = { ...pairIn(await client.get(secretRef('shop'))), chain: chain + branch.key };
    const metadata = { namespace: 'default', name: 'unused' };
    await client.create(resources.secrets, filledSecret({ metadata }, old, 'site-0'));
    await reported(/default\/unused: It has the key of the CA/);
    for (const _ of [1, 2]) await removeCaKeys.run({ client, log: createLog(() => {}) });
    await reported(/trivet-site-ca: Its private key was readable in the Secret default\/unused.* Replace it/);
    t.strictSame(pairIn(await client.get(secretRef('unused'))), { chain, key: old.key });
    await client.remove(authorityRef);
    await until('a new CA ends the warning', async () => (await readProblems(client)).length === 0);
  },
);

t.test('an Ingress without a host gets a certificate for the addresses, if that is allowed', async (t) => {
  const { client, settings, issued, reported } = await openSite(t);
  const metadata = { namespace: 'default', name: 'web' };
  const defaultBackend = { service: { name: 'web', port: { number: 80 } } };
  const spec = { ingressClassName: 'trivet', defaultBackend, tls: [{}] };
  await client.create(ingressResources.ingresses, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec,
  });
  await reported(/no certificate for 192\.0\.2\.11.* machineNames=allow/);
  // No order goes to this server.
  Object.assign(settings, { machineNames: 'allow', acmeServer: 'https://127.0.0.1:1/' });
  const first = await issued('trivet-tls-web', /Trivet site CA/);
  const body = { status: { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } } };
  await client.patch(
    { ...ingressResources.ingresses, ...metadata, subresource: 'status' },
    { kind: 'merge', body },
  );
  t.equal(
    new X509Certificate(await issued('trivet-tls-web', /Trivet site CA/, first)).subjectAltName,
    'IP Address:192.0.2.11, IP Address:192.0.2.200, DNS:edge.local',
  );
  t.strictSame(await readProblems(client), []);
});

t.test('Pebble issues and renews a certificate, and its refusals are reported', async (t) => {
  const { ingress, settings, time, addIngress, issued, reported } = await openSite(t);
  const pebble = await startPebble(t, {
    address: '127.0.0.1',
    target: ingress,
    validSeconds: 6 * 3_600,
  });
  Object.assign(settings, { acmeServer: pebble.url, acmeEmail: 'admin@example.net' });
  for (const name of ['blocked', 'elsewhere', 'shop']) await addIngress(name);
  await reported(/shop: The ACME server cannot be reached .* the setting acmeCa/);
  await issued('shop', /Trivet site CA/);

  settings.acmeCa = readFileSync(pebble.caFile, 'utf8');
  const first = await issued('shop', /Pebble/);
  await reported(/blocked: The ACME server refuses .* Correct the host name/);
  await reported(/elsewhere: The ACME server refuses .* port 80 of the ingress/);
  time.aheadMinutes = 100_000;
  await reported(/shop: .* clock is ahead of the ACME server/);
  t.equal(await issued('shop', /Pebble/), first, 'a wrong clock orders nothing');

  time.aheadMinutes = 0;
  await t.test('with a short lifetime', async (t) => {
    const short = await startPebble(t, {
      address: '127.0.0.1',
      target: ingress,
      validSeconds: 5,
    });
    Object.assign(settings, { acmeServer: short.url, acmeCa: readFileSync(short.caFile, 'utf8') });
    const before = await issued('shop', /Pebble/, first);
    const renewed = new X509Certificate(await issued('shop', /Pebble/, before));
    t.ok(renewed.validToDate > new X509Certificate(before).validToDate);
  });
});
