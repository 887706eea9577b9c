/** Values whose rules change from one version to the next. */
import t from 'tap';
import { withAnnotation } from '../../objects/edit-object.ts';
import { keepAnnotation } from '../../plan/kept-fields.ts';
import { openKeeper, secretRef } from '../../testing/open-keeper.ts';
import { objectOf } from '../../testing/releases.ts';
import { hasKey, isSignedBy } from './certificate-facts.ts';
import { type Rules, withRules } from './declarations.ts';
import { formatReference as ref } from './text.ts';

t.setTimeout(300_000);

const secret = (name: string, rules: Rules) => withRules(objectOf('Secret', name), rules);
const fixed = (name: string, stringData: object) =>
  objectOf('Secret', name, { metadata: { name, namespace: 'default' }, stringData });
const hidden = { generate: 'password', hidden: true } as const;
const pair = (issuer: string): Rules => ({
  key: { generate: 'ecdsa' },
  crt: { generate: 'certificate', privateKey: 'key', issuer },
});
const withOwnCa = (name: string) =>
  secret(name, {
    ...pair('ca'),
    ca: { generate: 'ca', privateKey: 'own' },
    own: { generate: 'ecdsa', hidden: true },
  });
const issuedBy = (name: string, issuer: string) =>
  secret(name, { ...pair(issuer), ca: { text: ref(issuer) } });
const authority = (name: string) =>
  secret(name, { key: { generate: 'ecdsa' }, crt: { generate: 'ca', privateKey: 'key' } });

t.test('a file is not replaced if its value cannot be found in it', async (t) => {
  const site = await openKeeper(t);
  const ini = 'a=1\nkey = theirs\n';
  const file = (line: string) => secret('file', { ini: { text: `a=2\n${line}=${ref('a')}\n` }, a: hidden });
  await site.apply(1, [fixed('file', { ini })]);
  await t.rejects(site.apply(2, [file('key')]), /^(?!.*theirs).*default\/file\/ini has a value.*keep/);
  await site.apply(3, [withAnnotation(file('key'), keepAnnotation, 'data.ini')]);
  t.same(await site.secret('file'), { ini });
  const second = await openKeeper(t);
  await second.apply(1, [fixed('file', { ini })]);
  await second.apply(2, [file('salt')]);
  t.match(await second.secret('file'), { ini: /salt=\w{32}/ }, 'a new setting gets a value');
});

t.test('an adopted token of another form outlasts a deletion and a further user', async (t) => {
  const site = await openKeeper(t);
  const token = secret('s', { token: { text: `sk-${ref('a')}` }, a: hidden });
  await site.apply(1, [fixed('s', { token: 'own' })]);
  await site.apply(2, [token]);
  await site.client.remove(secretRef('s'));
  await site.apply(2, [token]);
  t.same(await site.secret('s'), { token: 'own' });
  await t.rejects(
    site.apply(3, [token, secret('copy', { a: { text: ref('s/a') } })]),
    /s\/token has a value/,
  );
  t.same(await site.secret('s'), { token: 'own' });
});

t.test('a certificate follows its issuer', async (t) => {
  const site = await openKeeper(t);
  await site.apply(1, [withOwnCa('db')]);
  for (const [index, name] of ['first', 'second'].entries()) {
    await site.apply(2 + index, [issuedBy('db', `${name}/crt`), authority('first'), authority('second')]);
    const [db, ca] = [await site.secret('db'), await site.secret(name)];
    t.ok(hasKey(ca.crt!, ca.key!), `the ${name} CA has its key`);
    t.ok(db.ca === ca.crt && isSignedBy(db.crt!, db.ca!) && hasKey(db.crt!, db.key!), 'and has signed');
  }
});

t.test('a CA keeps its key when a chart adds a Secret before the others', async (t) => {
  const site = await openKeeper(t);
  await site.apply(1, [withOwnCa('master')]);
  const master = await site.secret('master');
  await site.apply(2, [withOwnCa('data'), issuedBy('master', 'data/ca')]);
  t.same(await site.secret('master'), master);
  t.ok(isSignedBy((await site.secret('data')).crt!, master.ca!));
});

t.test('a bundle whose CA has signed nothing in the list gets the new CA', async (t) => {
  const site = await openKeeper(t);
  const list = (name: string) => [withOwnCa(name), secret('bundle', { ca: { text: ref(`${name}/ca`) } })];
  await site.apply(1, list('old'));
  await site.apply(2, list('renamed'));
  t.ok(isSignedBy((await site.secret('renamed')).crt!, (await site.secret('bundle')).ca!));
});
