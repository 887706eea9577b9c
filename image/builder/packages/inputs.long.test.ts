/** Uses Debian's real packages for what their installation scripts would have done. */

import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { contentBytes } from '../../base/file-tree/content.ts';
import { type FileNode, lookUp } from '../../base/file-tree/file-tree.ts';
import { makeDebianImage } from '../containers/debian-image.ts';
import { planImage } from '../plan/plan.ts';
import { guestPackages } from '../recipe/guest-agents.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { authorityFiles } from './authorities.ts';
import { barePackages } from './base-packages.ts';
import { packageFile } from './fetch.ts';
import { provideInputs } from './inputs.ts';
import { warnAboutPackages } from './package-warnings.ts';

t.setTimeout(900_000);

const parsed = parseRecipe(
  `{ name: a, architecture: x86_64, target: cloud, packages: [original-awk, iproute2, openssl],
     images: [{ name: b, debian: [ca-certificates], command: [/usr/bin/openssl] }] }`,
  'the test',
);
const cache = openCache();
const options = { plan: planImage(parsed, '1'), cache, offline: false, warn: t.comment.bind(t) };
const { lock, extraTree } = await provideInputs({ ...options, lockFile: null });

t.test('the build warns about packages that differ from an installation', async (t) => {
  const warnings = await warnAboutPackages(cache, parsed.recipe, lock);
  t.match(warnings, [
    /iproute2 belongs to the base system/,
    /original-awk .* create the link \/usr\/bin\/awk/,
  ]);
  t.equal(warnings.length, 2);
  t.ok(existsSync(`${extraTree}/usr/bin/openssl`), 'a dependency of ca-certificates is still added whole');
});

t.test('a container image with ca-certificates has the bundle', async (t) => {
  const packageFiles = lock.images[0]!.packages.map((item) => packageFile(cache, item));
  const { root } = await makeDebianImage({
    packageFiles,
    workDirectory: t.testdir(),
  });
  const bundle = await text(contentBytes((lookUp(root, authorityFiles.bundle) as FileNode).content));
  t.ok(bundle.split('BEGIN CERTIFICATE').length > 100);
});

t.test('a lock file of 0.3.0 gets the packages that it does not know', async (t) => {
  const lockFile = path.join(t.testdir(), 'lock.json');
  const unknown = [...barePackages, 'grub-pc-bin', 'grub-common', ...guestPackages(options.plan.guestAgents)];
  const base = lock.base.filter(({ name }) => !unknown.includes(name));
  writeFileSync(lockFile, JSON.stringify({ ...lock, base, node: '24', kernel: '6' }));
  t.strictSame((await provideInputs({ ...options, lockFile })).lock.base, lock.base);
});
