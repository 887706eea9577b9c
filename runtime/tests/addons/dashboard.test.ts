/** Tests sign-in, rights and certificates of the dashboard over HTTPS, without a browser. */

import { once } from 'node:events';
import net from 'node:net';
import t from 'tap';
import { sentencesOf } from '../../base/problems/problem.ts';
import { authorityRef } from '../../components/certificates/own-objects.ts';
import { createAuthority, issue } from '../../components/certificates/signing.ts';
import { filledSecret } from '../../components/certificates/tls-secret.ts';
import { maxRunningViews } from '../../components/dashboard/serve.ts';
import { lastingDates } from '../../config/lasting-dates.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { until } from '../../testing/until.ts';
import { openDashboardNode } from './testing/dashboard-node.ts';

const { client, settings, state, links, ask, signIn, dashboard, node, restart } = await openDashboardNode(t);
const codeOf = async (...words: Parameters<typeof ask>) => (await ask(...words)).code;
const reader = { namespace: 'shop', name: 'reader' };

t.before(async () => {
  for (const [namespace, name] of [
    ['shop', 'till'],
    ['office', 'payroll'],
  ] as const) {
    const metadata = { namespace, name };
    const containers = [{ name, image: name, env: [{ name: 'PASSWORD', value: 'hidden' }] }];
    await client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } });
    const spec = { accessModes: ['ReadWriteOnce' as const], resources: { requests: { storage: '1Gi' } } };
    await client.create(resources.persistentVolumeClaims, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata,
      spec,
    });
    await client.create(resources.events, {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { namespace, name: `${name}.1` },
      involvedObject: { kind: 'Pod', ...metadata },
      message: 'No room',
    });
  }
  await client.create(resources.roles, {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata: reader,
    rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }],
  });
  await client.create(resources.roleBindings, {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: reader,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'reader' },
    subjects: [{ kind: 'User', name: 'alice' }],
  });
});

t.test('a link works once and for five minutes, whatever the wall clock does', async (t) => {
  const [first, second] = (await links()).tokens;
  t.equal(await codeOf('GET /api/site', first), 401, 'a link is no session');
  state.jumped = 86_400_000;
  t.same([await codeOf('POST /api/session', first), await codeOf('POST /api/session', first)], [201, 401]);
  state.jumped = -86_400_000;
  state.passed += 300_000;
  t.equal(await codeOf('POST /api/session', second), 401);
  state.jumped = 0;
});

t.test('a session ends after its hours, and at sign-out', async (t) => {
  const [one, other] = [await signIn(await links()), await signIn(await links())];
  await ask('DELETE /api/session', one);
  t.same([await codeOf('GET /api/site', one), await codeOf('GET /api/site', other)], [401, 200]);
  state.passed += 12 * 3_600_000;
  t.equal(await codeOf('GET /api/site', other), 401);
});

t.test('a session has a budget of requests, and ends with its credential', async (t) => {
  const check = Promise.withResolvers<boolean>();
  const credential = { owner: 'alice', isValid: () => check.promise };
  const session = await signIn(await dashboard().issue({ user: masterUser, credential }));
  const all = Array.from({ length: maxRunningViews + 1 }, () => codeOf('GET /api/site', session));
  t.equal(await Promise.race(all), 429);
  check.resolve(false);
  await Promise.all(all);
  t.equal(await codeOf('GET /api/site', session), 401);
});

t.test('a session and an unused link end when their operator leaves the team', async (t) => {
  let isInTeam = true;
  const issued = await dashboard().issue({ user: masterUser, credential: null, isInTeam: () => isInTeam });
  const session = await signIn(issued);
  t.equal(await codeOf('GET /api/site', session), 200);
  isInTeam = false;
  t.same(
    [await codeOf('GET /api/site', session), await codeOf('POST /api/session', issued.tokens[1])],
    [401, 401],
  );
});

t.test('other origins and writes are refused', async (t) => {
  const issued = await links();
  const session = await signIn(issued);
  for (const headers of [
    { origin: 'https://127.0.0.1' },
    { origin: 'null' },
    { 'sec-fetch-site': 'same-site' },
  ]) {
    t.equal(await codeOf('GET /api/site', session, headers), 403);
    t.equal(await codeOf('POST /api/session', issued.tokens[1], headers), 403);
  }
  t.equal(
    await codeOf('POST /api/session', issued.tokens[1], { origin: `https://127.0.0.1:${issued.port}` }),
    201,
  );
  t.equal(await codeOf('PUT /api/site', session), 405);
  t.equal(await codeOf('GET /api/graphs?hours=x', session), 400);
  t.match(await ask('GET /'), {
    text: /main\.js/,
    headers: { 'content-security-policy': /^default-src 'none'/ },
  });
});

t.test('an operator sees problems, events and volumes, but no environment', async (t) => {
  const session = await signIn(await links());
  const { text } = await ask('GET /api/site', session);
  t.match(text, /salaries.*kubectl -n office describe pod payroll.*Pod office\/payroll is starting/);
  t.match(JSON.parse(text), {
    machines: [{ role: 'leader', load: { cores: Number } }],
    volumes: [{ sizeBytes: 2 ** 30 }],
  });
  const details = await ask('GET /api/application?kind=Pod&namespace=shop&name=till', session);
  t.match(details.text, 'No room');
  t.notMatch(text + details.text, 'hidden');
  t.match((await ask('GET /api/system', session)).text, 'trivet update status --server 127.0.0.1');
});

t.test('a user sees only what RBAC allows, also after a restart without a quorum', async (t) => {
  const { fingerprint } = await links();
  node.obstacle = 'no leader';
  await restart();
  const issued = await links({ user: 'alice' });
  t.equal(issued.fingerprint, fingerprint);
  const session = await signIn(issued);
  const { text } = await ask('GET /api/site', session);
  t.match(text, /"backup":"off".*"hasQuorum":false.*"machines":null.*"name":"till".*"volumes":\[\]/);
  t.notMatch(text, /office|payroll/);
  const [own, foreign] = ['kind=Pod&namespace=shop&name=till', 'kind=Pod&namespace=office&name=payroll'];
  t.match((await ask(`GET /api/application?${own}`, session)).text, '"events":null');
  for (const path of [`application?${foreign}`, `graphs?hours=1&${foreign}`])
    t.equal(await codeOf(`GET /api/${path}`, session), 404, path);
  for (const path of ['system', 'graphs?hours=1', `graphs?hours=1&${own}`, 'logs?namespace=shop&pod=till'])
    t.equal(await codeOf(`GET /api/${path}`, session), 403, path);

  node.obstacle = null;
  await client.remove(refIn(resources.roleBindings, reader));
  state.passed += 1000;
  t.notMatch((await ask('GET /api/site', session)).text, 'till');
});

t.test('a link says whether its user has no rights', async (t) => {
  t.same([(await links({ user: 'alise' })).hasNoRights, (await links()).hasNoRights], [true, undefined]);
});

t.test('a missing Secret is reported, and is used when it exists', async (t) => {
  settings.tlsSecret = 'own';
  node.configure({});
  t.match(
    await until('a warning', () => dashboard().problems?.().map(sentencesOf)[0]),
    /own does not exist.*create secret tls own/,
  );
  t.equal(await codeOf('GET /'), 200);
  const authority = await createAuthority('company');
  const pair = await issue(authority, ['127.0.0.1'], { notBefore: 0, notAfter: Date.now() + 1e10 });
  await client.create(
    resources.secrets,
    filledSecret({ metadata: { namespace: 'kube-system', name: 'own' } }, pair, ''),
  );
  node.configure({});
  state.ca = authority.chain;
  t.equal(await until('the certificate is used', () => codeOf('GET /')), 200);
  t.same(dashboard().problems?.(), []);
});

t.test('an occupied port is reported, and is opened when it is free', async (t) => {
  const other = net.createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  settings.port = (other.address() as net.AddressInfo).port;
  node.configure({});
  t.match(
    await until('a warning', () => dashboard().problems?.().map(sentencesOf)[0]),
    /it is in use.*--set port=/,
  );
  other.close();
  t.equal((await links()).port, settings.port);
});

t.test('the end of the site’s CA is reported', async (t) => {
  settings.tlsSecret = '';
  const { notAfter } = lastingDates;
  lastingDates.notAfter = new Date(Date.now() + 10 * 86_400_000);
  const ending = await createAuthority('company');
  lastingDates.notAfter = notAfter;
  await client.update(resources.secrets, filledSecret(await client.get(authorityRef), ending, 'itself'));
  node.configure({});
  t.match(
    await until('a warning', () => dashboard().problems?.().map(sentencesOf)[0]),
    /needs a new CA of the site.*expires at.*trivet-site-ca/,
  );
});
