import { createPrivateKey } from 'node:crypto';
import t from 'tap';
import { openKeeper, secretRef } from '../../testing/open-keeper.ts';
import { inChart, objectOf } from '../../testing/releases.ts';
import { covers, hasKey, isSignedBy } from './certificate-facts.ts';
import { describeInvalidRules, type Rules, withRules } from './declarations.ts';
import { parseText, recoverValue, formatReference as ref } from './text.ts';

t.setTimeout(300_000);

const secret = (name: string, rules: Rules) => withRules(objectOf('Secret', name), rules);
const fixed = (name: string, stringData: object) =>
  objectOf('Secret', name, { metadata: { name, namespace: 'default' }, stringData });
const db = secret('db', { password: { generate: 'password' } });
const web = secret('web', { url: { text: `pg://a:${ref('db/password', 'url')}@db/$$1` } });
const other = objectOf('ConfigMap', 'other');

t.test('a site makes a value once, and keeps it whatever happens to its Secret', async (t) => {
  const [site, second] = [await openKeeper(t), await openKeeper(t)];
  for (const one of [site, second]) await one.apply(1, [web, db]);
  const first = await site.secret('db');
  t.match(first.password, /^[A-Za-z\d]{32}$/);
  t.notSame(await second.secret('db'), first);
  t.same(await site.secret('web'), { url: `pg://a:${first.password}@db/$1` });
  site.beforeWrite = async (path) => t.fail(`an idle site writes ${path}`);
  await site.apply(1, [web, db]);
  site.beforeWrite = async () => null;

  await site.apply(2, [other]);
  t.same(await site.secret('db'), {});
  await site.apply(3, [db]);
  t.same(await site.secret('db'), first, 'after a version without it');
  await site.apply(4, [fixed('db', { password: 'fixed' })], 'trial');
  await site.apply(3, [db], 'restored');
  t.same(await site.secret('db'), first, 'after the undo of a fixed value');
  await site.apply(5, [
    withRules(inChart(objectOf('Secret', 'db'), 'pre-install,pre-upgrade'), {
      password: { generate: 'hex' },
    }),
  ]);
  t.same(await site.secret('db'), first, 'as a hook with another rule');

  await site.apply(6, [web, db]);
  await site.enter('db', { password: 'my/own' });
  await site.apply(6, [web, db]);
  t.same(await site.secret('web'), { url: 'pg://a:my%2Fown@db/$1' });
  await site.client.remove(secretRef('db'));
  await site.apply(6, [web, db]);
  t.same(await site.secret('db'), { password: 'my/own' });
});

t.test('existing values are adopted, also from inside a text', async (t) => {
  const site = await openKeeper(t);
  const hidden = { generate: 'password', hidden: true } as const;
  const file = secret('file', {
    ini: { text: `a=2\nkey=${ref('a')}\n` },
    token: { text: `sk-${ref('b')}` },
    a: hidden,
    b: hidden,
  });
  await site.apply(1, [fixed('db', { password: 'old' })]);
  await site.client.create(secretRef('file'), fixed('file', { ini: 'a=1\nkey=theirs\n', token: 'own' }));
  await t.rejects(
    site.client.patch(secretRef('db'), { kind: 'apply', body: db, force: true }),
    'a leader that does not know the rules cannot apply them',
  );
  await site.apply(2, [{ ...db, type: 'kubernetes.io/basic-auth' }, file]);
  t.same(await site.secret('db'), { password: 'old' });
  t.same(await site.secret('file'), { ini: 'a=2\nkey=theirs\n', token: 'own' });
});

t.test('a value that somebody writes during a round is not overwritten', async (t) => {
  const site = await openKeeper(t);
  await site.apply(1, [db]);
  site.beforeWrite = async (path) => path.endsWith('/db') && site.enter('db', { password: 'restored' });
  await site.apply(2, [{ ...db }]);
  t.same(await site.secret('db'), { password: 'restored' });
});

t.test('values fit together after a power cut at each write', async (t) => {
  const site = await openKeeper(t);
  for (let allowed = 0; allowed < 8; allowed += 1) {
    const [ca, tls] = [`ca${allowed}`, `tls${allowed}`];
    const list = [
      secret(tls, {
        key: { generate: 'ecdsa' },
        crt: { generate: 'certificate', privateKey: 'key', issuer: `${ca}/crt` },
      }),
      secret(ca, { key: { generate: 'ecdsa', hidden: true }, crt: { generate: 'ca', privateKey: 'key' } }),
    ];
    let writes = 0;
    site.beforeWrite = async () => writes++ < allowed || Promise.reject(new Error('no power'));
    await site.apply(1, list).catch(() => {});
    site.beforeWrite = async () => null;
    await site.apply(1, list);
    const { crt = '', key = '' } = await site.secret(tls);
    t.ok(hasKey(crt, key) && isSignedBy(crt, (await site.secret(ca)).crt ?? ''), `after ${allowed} writes`);
  }
});

t.test('a certificate gets a new host from its CA, and keeps its key', async (t) => {
  const site = await openKeeper(t);
  const list = (...hosts: string[]) => [
    secret('tls', {
      own: { generate: 'ed25519', hidden: true },
      ca: { generate: 'ca', privateKey: 'own' },
      key: { generate: 'rsa', format: 'traditional' },
      crt: { generate: 'certificate', privateKey: 'key', issuer: 'ca', hosts },
    }),
  ];
  await site.apply(1, list('a.test'));
  const first = await site.secret('tls');
  t.equal(createPrivateKey(first.key!).asymmetricKeyDetails?.modulusLength, 2048);
  await site.apply(2, list('a.test', '*.b.test', '::1'));
  const second = await site.secret('tls');
  t.same(second, { ...first, crt: second.crt });
  t.ok(covers(second.crt!, ['*.b.test', '::1']) && isSignedBy(second.crt!, first.ca!));
  const moved = await openKeeper(t);
  await moved.client.create(secretRef('tls'), fixed('tls', first));
  await moved.apply(2, list('c.test'));
  t.same(await moved.secret('tls'), first, 'without the key of the CA, an adopted certificate stays');
});

t.test('invalid rules are named', async (t) => {
  const fault = (rules: Rules) => describeInvalidRules([secret('a', rules)]);
  t.match(fault({ a: { text: ref('a') } }), /Secret a: a uses default\/a\/a, which uses other values/);
  t.match(fault({ a: { text: ref('HOME') } }), /write \$\$/);
  t.match(fault({ a: { generate: 'uuid', length: 9 } }), /a\.length: is only for/);
  t.match(fault({ a: { generate: 'ca', privateKey: 'a' } }), /must be declared as rsa/);
  t.equal(recoverValue(parseText(`x\nkey=${ref('a')}\n`, 'a/b'), 0, 'key=1\nkey=2\n'), null, 'two lines fit');
});
