/** Needs no Helm: functions stand in for the templates. */
import { createHash, randomBytes, randomInt, randomUUID } from 'node:crypto';
import t from 'tap';
import { openKeeper } from '../../../../../runtime/components/manifests/testing/open-keeper.ts';
import { chartsSchema } from '../../../recipe/charts-schema.ts';
import { settleChart } from './settle-chart.ts';

t.setTimeout(300_000);

const chart = chartsSchema.parse([{ name: 'a', chart: 'a' }])[0]!;
const alphabet = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const random = (length: number, from = alphabet) =>
  Array.from({ length }, () => from[randomInt(from.length)]).join('');
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');

async function settle(template: (password: string, sample: number) => object) {
  const render = async (sample: number) => {
    const object = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 's' },
      stringData: template(random(10), sample),
    };
    return [{ object, placeOf: () => '' }];
  };
  return (await settleChart(render, { chart, secrets: [] })).objects.map(({ object }) => object);
}

t.test('every build finds the same rules, and a site makes values of the same shape', async (t) => {
  const template = (password: string) => ({
    password,
    url: `pg://ä$${password}@db`,
    hash: sha256(password),
    pin: random(6, '0123456789'),
    bytes: randomBytes(32).toString('base64'),
    fernet: btoa(random(32)),
    file: `id: ${randomUUID()}\nkey: sk${random(20)}\nsalt: ${randomBytes(8).toString('hex')}\n`,
  });
  const builds = await Promise.all(Array.from({ length: 100 }, () => settle(template)));
  t.equal(new Set(builds.map((one) => JSON.stringify(one))).size, 1);
  const site = await openKeeper(t);
  await site.apply(1, builds[0]!);
  const { password = '', ...rest } = await site.secret('s');
  t.match(password, /^[A-Za-z]{10}$/);
  t.matchOnly(rest, {
    url: `pg://\xc3\xa4$${password}@db`,
    hash: sha256(password),
    pin: /^\d{6}$/,
    bytes: /^.{43}=$/,
    fernet: /^\w{43}=$/,
    file: /^id: [\da-f-]{36}\nkey: sk\w{20}\nsalt: [\da-f]{16}\n$/,
  });
});

t.test('a value that only looks random, or has no name of its own, is refused', async (t) => {
  const derived: readonly ((password: string, sample: number) => string)[] = [
    (password) => sha256(`salt${password}`),
    (password) => btoa(`user:${password}`),
    (password) => btoa(`admins:${password}`),
    (password) => password.toUpperCase(),
    () => `[a]\nkey=${random(20)}\n[b]\nkey=${random(20)}\n`,
    () => `user:$2a$10$${random(53)}`,
    (_, sample) => String(1_800_000_000 + sample),
  ];
  for (const derive of derived)
    await t.rejects(
      settle((password, sample) => ({ password, other: derive(password, sample) })),
      /repeat:\n {2}Secret\/s: data\.other\n/,
    );
});

t.test('an adopted password is escaped in a URL', async (t) => {
  const template = (password: string) => ({ password, url: `pg://a:${encodeURIComponent(password)}@db` });
  const site = await openKeeper(t);
  await site.apply(1, await settle(() => template('p@ss/word')));
  await site.apply(2, await settle(template));
  t.same(await site.secret('s'), template('p@ss/word'));
});
