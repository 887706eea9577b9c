import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, lstatSync, mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { packageFile } from './fetch.ts';
import type { Package } from './package.ts';
import { unpackPackages } from './unpack.ts';

t.test('unpackPackages puts the files of /lib into /usr/lib, and refuses a damaged package', async (t) => {
  const directory = t.testdir({
    old: {
      DEBIAN: { control: 'Package: old\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\n' },
      lib: { modules: { 'old.ko': 'module' } },
    },
    'base-files': {
      DEBIAN: {
        control: 'Package: base-files\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\n',
      },
      lib: t.fixture('symlink', 'usr/lib'),
    },
  });
  const cache = openCache({ XDG_CACHE_HOME: path.join(directory, 'cache') });
  const make = (name: string): Package => {
    const file = path.join(directory, `${name}.deb`);
    execFileSync('dpkg-deb', ['--build', '--root-owner-group', path.join(directory, name), file]);
    const sha256 = createHash('sha256').update(readFileSync(file)).digest('hex');
    const item: Package = {
      name,
      version: '1',
      architecture: 'all',
      archive: 'debian' as Package['archive'],
      path: `${name}.deb`,
      sizeBytes: lstatSync(file).size,
      sha256,
    };
    mkdirSync(path.dirname(packageFile(cache, item)), { recursive: true });
    cpSync(file, packageFile(cache, item));
    return item;
  };
  const [old, base] = [make('old'), make('base-files')];
  for (const packages of [[old], [old, base], [base, old]]) {
    const tree = await unpackPackages(cache, packages);
    t.equal(readFileSync(path.join(tree, 'usr/lib/modules/old.ko'), 'utf8'), 'module');
    if (packages.length === 1) t.throws(() => lstatSync(path.join(tree, 'lib')), { code: 'ENOENT' });
    else t.equal(readlinkSync(path.join(tree, 'lib')), 'usr/lib');
  }
  const damaged = { ...old, sha256: '0'.repeat(64) };
  writeFileSync(packageFile(cache, damaged), 'no package');
  await t.rejects(unpackPackages(cache, [damaged]), { code: 'damaged-input', message: /delete the file/ });
});
