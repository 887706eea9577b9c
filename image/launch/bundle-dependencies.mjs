/**
 * Puts the locked dependencies into the sources of the npm package, because npm reads no lock file when it
 * installs a package. It is JavaScript, because it runs on the user's Node.
 *
 *   node bundle-dependencies.mjs CHECKOUT SOURCES
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const [checkout, sources] = process.argv.slice(2);
const read = (...names) => JSON.parse(readFileSync(path.join(...names), 'utf8'));
/** npm must choose these programs for the user's system. Their versions are exact. */
const isForOneSystem = (name) => /(^|\/)(esbuild$|node-linux-)/.test(name);

for (const [folder, { version, dev }] of Object.entries(read(sources, 'image/launch/locked-packages.json'))) {
  if (dev || isForOneSystem(folder)) continue;
  const installed = read(checkout, folder, 'package.json').version;
  if (installed !== version) {
    console.error(
      `pack: ${folder} has version ${installed}, but the last commit locks ${version}. Commit your change, or run: npm ci`,
    );
    process.exit(1);
  }
  cpSync(path.join(checkout, folder), path.join(sources, folder), { recursive: true });
}
const manifest = read(sources, 'package.json');
manifest.bundleDependencies = Object.keys(manifest.dependencies).filter((name) => !isForOneSystem(name));
writeFileSync(path.join(sources, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
