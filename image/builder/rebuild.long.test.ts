/**
 * Tests `trivet verify --rebuild` with the recipe from which the image was built, and with a changed recipe.
 */
import {
  cpSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { parseSums, signSums } from './disk/sums.ts';
import type { BuildReport } from './report.ts';
import { readKeyDirectory } from './signing/key-directory.ts';
import { signerOf } from './signing/signer.ts';

/** An image with an update source also contains a signed document, which a rebuild cannot sign again. */
const recipe = `extends: cloud-x86_64
name: edge
update: { source: "https://updates.example/edge/" }
`;

const timeout = 3_600_000;
t.setTimeout(timeout);

t.test(
  'verify --rebuild makes the same image without the private keys, and refuses a recipe that gives a different image',
  { timeout },
  async (t) => {
    const directory = t.testdir();
    const at = (name: string): string => path.join(directory, name);
    writeFileSync(at('edge.yaml'), recipe);
    await builderCommand.output(['keys', 'create', '--dir', at('keys')]);
    const built = JSON.parse(
      await builderCommand.output([
        'build',
        at('edge.yaml'),
        '--out',
        at('out'),
        '--json',
        '--keys',
        at('keys'),
      ]),
    ) as BuildReport;
    t.equal(built.keys, 'operator');
    // A verifier has only the public key and a copy of the published files.
    mkdirSync(at('elsewhere'));
    for (const name of readdirSync(at('out')))
      linkSync(path.join(at('out'), name), path.join(at('elsewhere'), name));
    cpSync(path.join(at('keys'), 'image.pub'), at('image.pub'));
    renameSync(at('keys'), at('keys-of-the-maker'));
    const signer = signerOf(await readKeyDirectory(at('keys-of-the-maker'), new Date()));
    rmSync(at('keys-of-the-maker'), { recursive: true });
    const verify = (): { status: number | null; checks: { name: string; ok: boolean; detail: string }[] } => {
      const image = path.join(at('elsewhere'), built.files.raw);
      const words = ['verify', image, '--rebuild', '--public-key', at('image.pub'), '--json'];
      const { code, out } = builderCommand.runSync(words);
      return { status: code, checks: JSON.parse(out).checks };
    };
    const good = verify();
    t.equal(good.status, 0);
    t.match(good.checks.at(-1), { name: 'rebuild', ok: true, detail: built.sha256.raw });
    t.strictSame(
      good.checks.filter(({ ok }) => !ok),
      [],
    );
    // Change the secret in the recipe beside the image. The recipe's digest in SHA256SUMS is then wrong, so
    // nothing is rebuilt.
    const recipeFile = path.join(at('elsewhere'), built.files.recipe);
    const text = readFileSync(recipeFile, 'utf8');
    rmSync(recipeFile);
    writeFileSync(recipeFile, text.replace(/secret: .*/, 'secret: another-secret-than-it-was'));
    const wrongRecipe = verify();
    t.equal(wrongRecipe.status, 1);
    t.match(
      wrongRecipe.checks.filter(({ ok }) => !ok).map(({ name, detail }) => [name, detail]),
      [
        ['digests', built.files.recipe],
        ['rebuild', 'not started, because an earlier check has failed'],
      ],
    );
    // Sign the digest of the changed recipe, as the owner of the keys could. Now only the rebuild shows that
    // the image was built from another recipe.
    const sums = path.join(at('elsewhere'), 'SHA256SUMS');
    const names = [...parseSums(readFileSync(sums, 'utf8')).keys()];
    rmSync(sums);
    rmSync(path.join(at('elsewhere'), 'SHA256SUMS.sig'));
    rmSync(path.join(at('elsewhere'), 'image.pub'));
    await signSums(at('elsewhere'), names, {}, signer);
    const lie = verify();
    t.equal(lie.status, 1);
    t.match(
      lie.checks.filter(({ ok }) => !ok).map(({ name, detail }) => [name, detail]),
      [
        [
          'rebuild',
          /^the rebuilt image differs: partition root-a differs, first in byte \d+ .*; the file etc\/trivet\/config\.yaml differs, first in byte \d+$/,
        ],
      ],
    );
  },
);
