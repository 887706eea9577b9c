import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { readOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import { checkPartialConfig } from '../../../runtime/config/partial.ts';
import { planImage } from '../plan/plan.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { formatResolvedRecipe } from '../recipe/resolve.ts';
import { chooseBuildKeys, type KeyOptions } from './build-keys.ts';
import { exampleSecret } from './complete-recipe.ts';
import { developmentKeys } from './development-keys.ts';
import { fingerprintOfDirectory } from './find-keys.ts';
import { isSignedBy } from './image-keys.ts';
import { completeKeyDirectory, createKeyDirectory } from './key-directory.ts';

const base = t.testdir();
process.env.XDG_CONFIG_HOME = base;
const [own, other] = [path.join(base, 'trivet/keys/shop'), path.join(base, 'other')];
const ownKeys = await createKeyDirectory(own, new Date());
const otherKeys = await createKeyDirectory(other, new Date());
const fingerprint = `keyFingerprint: ${await fingerprintOfDirectory(own)}`;

function choose(lines: string, options: KeyOptions = {}, cluster = '{ name: lab }') {
  const text = `name: edge\narchitecture: x86_64\ntarget: cloud\ncluster: ${cluster}\n${lines}\n`;
  return chooseBuildKeys(parseRecipe(text, 'r.yaml'), path.join(base, 'r.yaml'), options, () => {});
}

const configurationOf = async (chosen: ReturnType<typeof choose>) =>
  parse(planImage((await chosen).located, '1').configuration);

function copyWithout(t: Test, ...names: string[]): { directory: string } {
  const directory = t.testdir();
  cpSync(own, directory, { recursive: true });
  for (const name of names) rmSync(path.join(directory, name), { recursive: true });
  return { directory };
}

t.test('chooseBuildKeys finds keys by --keys, by "keys" and by their fingerprint', async (t) => {
  t.equal(
    (await choose('keys: other', { keys: { directory: own } })).signer.publicKeyPem,
    ownKeys.publicKeyPem,
  );
  t.equal(
    (await choose('keys: other')).signer.publicKeyPem,
    otherKeys.publicKeyPem,
    'relative to the recipe',
  );
  t.equal((await choose(fingerprint)).signer.publicKeyPem, ownKeys.publicKeyPem);
});

t.test('chooseBuildKeys refuses missing and other keys, and says what to do', async (t) => {
  const refused = (message: RegExp) => ({ code: 'keys', message });
  await t.rejects(choose(''), refused(/names no keys.*--development/));
  await t.rejects(choose('keys: gone'), refused(/keys: there is no directory .*gone/));
  await t.rejects(
    choose(`keyFingerprint: SHA256:${'0'.repeat(64)}`),
    refused(/does not have these keys\. Copy/),
  );
  await t.rejects(
    choose(fingerprint, { keys: { directory: other } }),
    refused(/other keys than "keyFingerprint"/),
  );
  await t.rejects(choose(fingerprint, {}, `{ name: lab, secret: ${exampleSecret} }`), {
    message: /is the example/,
  });
});

t.test('chooseBuildKeys makes no key that a copy of the directory lacks', async (t) => {
  const cases = {
    secret: ['secret'],
    'operator.pub': ['operator.key', 'operator.pub'],
    'root/1.json': ['root', 'root.key', 'index.key'],
  };
  for (const [name, without] of Object.entries(cases)) {
    const keys = copyWithout(t, ...without);
    const before = readdirSync(keys.directory);
    const lines = 'update: { source: "https://updates.example/" }';
    await t.rejects(choose(lines, { keys }), { code: 'keys', message: new RegExp(`${name}.*backup`) });
    t.strictSame(readdirSync(keys.directory), before);
  }
});

t.test('a directory without update.key and operator.key builds the same image', async (t) => {
  const keys = copyWithout(t, 'update.key', 'operator.key');
  const [copy, whole] = [await choose(fingerprint, { keys }), await choose(fingerprint)];
  t.equal(copy.signer.updateKey, whole.signer.updateKey);
  t.strictSame(planImage(copy.located, '1'), planImage(whole.located, '1'));
  t.strictSame(await completeKeyDirectory(keys.directory), ['update.key'], 'the operator stays the same');
});

t.test('the image gets the secret and the operator of the keys, unless the recipe has its own', async (t) => {
  const secret = readFileSync(path.join(own, 'secret'), 'utf8').trim();
  const operators = [{ name: 'operator', key: readOperatorKey(own).publicKey }];
  t.strictSame(await configurationOf(choose(fingerprint)), { cluster: { name: 'lab', secret }, operators });
  t.strictSame(
    await configurationOf(
      choose(`${fingerprint}\noperators: []`, {}, '{ name: lab, secret: 0123456789abcdef }'),
    ),
    {
      cluster: { name: 'lab', secret: '0123456789abcdef' },
      operators: [],
    },
  );
  const keys = copyWithout(t);
  writeFileSync(path.join(keys.directory, 'secret'), `\uFEFF${secret}\r\n`);
  t.equal((await configurationOf(choose('', { keys }))).cluster.secret, secret, 'as Notepad saves it');
  writeFileSync(path.join(keys.directory, 'secret'), 'short');
  await t.rejects(choose('', { keys }), { message: /secret is damaged/ });
});

t.test('the recipe beside the image gives the same plan without any key', async (t) => {
  const { located } = await choose('keys: other');
  const plan = planImage(located, '1.0');
  t.doesNotThrow(
    () => checkPartialConfig(plan.configuration, 'c.yaml'),
    'a device accepts the configuration',
  );
  const written = formatResolvedRecipe(located, plan);
  t.notMatch(written, /PRIVATE/);
  t.strictSame(planImage(parseRecipe(written, 'e.yaml'), '9'), plan);
});

t.test('a development build has none of the owner’s secrets, and a personal operator key', async (t) => {
  const chosen = choose(fingerprint, { keys: 'development' });
  const { signer, updateSigner, located } = await chosen;
  t.strictSame(
    [signer.kind, signer.updateKey, updateSigner.updateKey],
    ['development', undefined, undefined],
  );
  t.notMatch(planImage(located, '1').osRelease, /FINGERPRINT/);
  t.strictSame(await configurationOf(chosen), {
    cluster: { name: 'lab', secret: exampleSecret },
    operators: [{ name: 'operator', key: readOperatorKey(path.join(base, 'trivet')).publicKey }],
  });
});

t.test('an update is for the keys that the machines have, and the image for the new ones', async (t) => {
  const bytes = Buffer.from('manifest');
  const cases: [KeyOptions, string, string | undefined][] = [
    [{}, ownKeys.publicKeyPem, ownKeys.updateKey],
    [{ isPlain: true }, ownKeys.publicKeyPem, undefined],
    [{ fromKeys: { directory: other } }, otherKeys.publicKeyPem, otherKeys.updateKey],
    [{ fromKeys: 'development', isPlain: true }, (await developmentKeys()).publicKeyPem, undefined],
  ];
  for (const [options, publicKey, updateKey] of cases) {
    const { signer, updateSigner } = await choose(fingerprint, options);
    t.strictSame([signer.publicKeyPem, signer.updateKey], [ownKeys.publicKeyPem, ownKeys.updateKey]);
    t.ok(isSignedBy(publicKey, bytes, updateSigner.signFile(bytes)));
    t.equal(updateSigner.updateKey, updateKey);
  }
  t.match(ownKeys.updateKey, /^[0-9a-f]{64}$/);
  t.not(ownKeys.updateKey, otherKeys.updateKey);
});
