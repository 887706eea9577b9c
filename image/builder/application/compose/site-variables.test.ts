// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Compose files
import t from 'tap';
import { ownValuesSecret } from '../../../../runtime/components/manifests/apply/generated/own-values.ts';
import { findMissingValue } from '../../../../runtime/components/manifests/apply/generated/site-values.ts';
import { checksumField } from '../../../../runtime/components/manifests/read/defaults/restart-on-change.ts';
import { openKeeper, secretRef } from '../../../../runtime/components/manifests/testing/open-keeper.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { openCompose } from './testing/open-compose.ts';

t.setTimeout(300_000);
const recipeWith = (sign = '${values.sign}', secret = 'db/password') => `compose:
  files: compose.yaml
  variables: { PASSWORD: { secret: ${secret} }, SIGN: '${sign}' }
pullImages: false
secrets: [{ name: db, key: password, generate: password }]`;

t.test('a site fills in its secret and its values, and restarts the users of a changed one', async (t) => {
  const { objects, find, pod } = await openCompose(t).render(
    `x-shared: &shared { PASSWORD: $PASSWORD }
services:
  db: { image: db:1, environment: *shared, secrets: [password], configs: [sign] }
  other: { image: db:1, environment: { A: b } }
  web:
    image: web:1
    command: [serve, --sign, $SIGN]
    environment:
      URL: postgres://shop:\${PASSWORD}@db/$$1?key=$PASSWORD
      TOKEN: https://$PASSWORD@a/$PASSWORD
      DSN: host=http://db:1 password=$PASSWORD
      SIGN: $SIGN
      PLAIN: $\${password} $$(SIGN)
secrets: { password: { environment: PASSWORD } }
configs: { sign: { environment: SIGN } }`,
    recipeWith('<${values.sign}> ${site.name | url} $${site.name}'),
  );
  const site = await openKeeper(t);
  const valuesOf = (title: string) => site.secret(stringAt(find(title), 'metadata', 'name'));
  const checksums = async () =>
    (await site.client.list({ ...resources.deployments, namespace: 'default' })).items.map((one) =>
      stringAt(one, ...checksumField),
    );
  const missing = /the site has no values\.sign: list it under \\?"recipeValues/;
  t.match(await findMissingValue(site.client, objects as ApiObject[]), missing);
  await t.rejects(site.apply(1, objects), missing);
  t.same(await valuesOf('Secret web-environment'), {}, 'no pod can start with an empty value');

  const sign = `Kårí's "$HOME" $(URL) \${password} $$`;
  const ref = secretRef(ownValuesSecret.name, ownValuesSecret.namespace);
  const stringData = { 'values.sign': sign, 'site.name': 'a&b' };
  await site.client.create(ref, { apiVersion: 'v1', kind: 'Secret', metadata: ownValuesSecret, stringData });
  await site.enter('db', { password: 'p@ss/w:rd' });
  await site.apply(1, objects);
  t.equal(await findMissingValue(site.client, objects as ApiObject[]), null);
  const filled = Buffer.from(`<${sign}> a%26b \${site.name}`).toString('latin1');
  const { TRIVET_WORD_1: _, ...variables } = await valuesOf('Secret web-environment');
  t.has(variables, {
    URL: 'postgres://shop:p%40ss%2Fw%3Ard@db/$1?key=p%40ss%2Fw%3Ard',
    TOKEN: 'https://p%40ss%2Fw%3Ard@a/p@ss/w:rd',
    DSN: 'host=http://db:1 password=p@ss/w:rd',
    SIGN: filled,
    PLAIN: '${password} $(SIGN)',
  });
  t.match(JSON.stringify(pod('web')), '"args":["serve","--sign","$(TRIVET_WORD_1)"');
  t.same(await valuesOf('Secret db-environment'), { PASSWORD: 'p@ss/w:rd' });
  t.same(await valuesOf('Secret password'), { value: 'p@ss/w:rd' });
  t.same(await valuesOf('Secret sign'), { value: filled });

  const before = await checksums();
  site.beforeWrite = async (path) => t.fail(`an idle site writes ${path}`);
  await site.apply(1, objects);
  site.beforeWrite = async () => null;
  await site.client.patch(ref, { kind: 'merge', body: { stringData: { 'values.sign': 'Luca' } } });
  await site.apply(1, objects);
  t.match((await valuesOf('Secret web-environment')).SIGN, '<Luca>');
  const isSame = (await checksums()).map((one, index) => one === before[index]);
  t.same(isSame, [false, true, false], 'db and web restart');
});

t.test('a value that only the site knows is refused where the build needs it', async (t) => {
  const { render } = openCompose(t);
  const refuses = (fields: string, pattern: RegExp, recipe = recipeWith()) =>
    t.rejects(render(`services: { web: { image: web:1, ${fields} } }`, recipe), pattern);
  await refuses('labels: { a: $SIGN }', /line 1: services\.web\.labels\.a: only the site knows SIGN/);
  await refuses('build: { args: { A: $PASSWORD } }', /build\.args\.A: only the site knows PASSWORD/);
  await refuses('environment: [$SIGN=1]', /only the site knows SIGN/);
  await refuses('tty: true', /variables\.SIGN: .* one of the filters/, recipeWith('${values.a | number}'));
  await refuses('tty: true', /must be site\.name/, recipeWith('${site.city}'));
  await refuses('tty: true', /reserved/, recipeWith(`trivetsite${'0'.repeat(24)}`));
  await refuses('environment: [PASSWORD]', /uses default\/db\/pin, which is not/, recipeWith('', 'db/pin'));
});
