/**
 * The executables and images of released versions. `TRIVET_RELEASED` names a folder that has them, as
 * `COMMIT/FILE`. Without it, the long tests build them from the clone's history.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { checkout } from '../base/checkout.ts';

export const releasedCommits = {
  '0.1.0': '6a6d59a',
  '0.2.0': 'b9ca5c5',
  '0.3.0': '4475c1f',
  '0.4.0': 'd86bd6a',
  '0.5.0': 'a579bec',
} as const;

const folder = path.resolve(process.env.TRIVET_RELEASED || path.join(checkout, 'out/released'));

export const firstImage = path.join(folder, releasedCommits['0.1.0'], 'trivet-cloud-x86_64-0.1.0.raw.zst');

export function releasedExecutable(commit: string): string {
  return path.join(folder, commit, 'trivet-x86_64.zst');
}

/** The reason to skip a test that needs this file, or false. */
export function whyMissing(file: string): string | false {
  if (existsSync(file)) return false;
  const remedy = process.env.TRIVET_RELEASED
    ? 'add it to the folder TRIVET_RELEASED'
    : 'npm run test:long builds it, in a clone with the whole history';
  return `${path.relative(folder, file)} is missing: ${remedy}`;
}

export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', commit], { cwd: checkout }).status === 0;
}

/** Unpacks the sources of a release, installs their packages, and returns their directory. */
export function unpackSources(commit: string): string {
  const directory = path.join(checkout, 'out', commit);
  mkdirSync(directory, { recursive: true });
  execFileSync('sh', ['-c', 'git archive "$0" | tar -x -C "$1"', commit, directory], { cwd: checkout });
  // npm 12 no longer reads the lock file under the name that it had up to 0.4.0.
  const shrinkwrap = path.join(directory, 'npm-shrinkwrap.json');
  if (existsSync(shrinkwrap)) copyFileSync(shrinkwrap, path.join(directory, 'package-lock.json'));
  const script = ['image/dev/prepare.sh', 'image/host/prepare.sh'].find((file) =>
    existsSync(path.join(directory, file)),
  );
  execFileSync('sh', [script!, 'build'], { cwd: directory });
  return directory;
}

/** Builds the missing files that tests with these sources use. Each takes some minutes, once. */
export function provideReleases(texts: readonly string[]): void {
  if (process.env.TRIVET_RELEASED) return;
  const isUsed = (name: string): boolean => texts.some((text) => text.includes(`${name}(`));
  if (isUsed('unpackReleasedProgram'))
    for (const commit of Object.values(releasedCommits))
      provide(releasedExecutable(commit), ['binary', '--arch', 'x86_64'], (out, file) =>
        writeFileSync(file, zstdCompressSync(readFileSync(path.join(out, 'trivet-x86_64')))),
      );
  if (isUsed('unpackReleasedImage'))
    provide(firstImage, ['build', 'recipes/cloud-x86_64.yaml'], (out, file) =>
      copyFileSync(path.join(out, path.basename(firstImage)), file),
    );
}

/** An old version may no longer build, because Debian drops its inputs. Then only its tests are skipped. */
function provide(file: string, words: readonly string[], write: (out: string, file: string) => void): void {
  const commit = path.basename(path.dirname(file));
  if (existsSync(file) || !hasCommit(commit)) return;
  const name = path.relative(folder, file);
  console.log(`building ${name} from the history`);
  try {
    const cwd = unpackSources(commit);
    const out = path.join(cwd, 'out', words[0]!);
    execFileSync('node_modules/.bin/node', ['image/main.ts', ...words, '--out', out], { cwd, stdio: 'pipe' });
    mkdirSync(path.dirname(file), { recursive: true });
    write(out, `${file}.${process.pid}`);
    renameSync(`${file}.${process.pid}`, file);
  } catch (error) {
    console.error(`${name} cannot be built: supply it in TRIVET_RELEASED. ${(error as Error).message}`);
  }
}
