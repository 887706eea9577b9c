/** Fetches parts of one npm package, without its dependencies, and checks its hash. */
import { createHash } from 'node:crypto';
import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../build-error.ts';
import { runNpm } from '../process/npm.ts';
import { run } from '../process/run.ts';

interface WantedPackage {
  /** With its version. */
  readonly name: string;
  readonly integrity: string;
  /** The package's content, for messages. */
  readonly purpose: string;
  readonly parts: readonly string[];
}

/** Unpacks the package into `directory/package/`. */
export async function fetchNpmPackage(directory: string, item: WantedPackage): Promise<void> {
  const { name: wanted, integrity, purpose, parts } = item;
  await runNpm(['pack', wanted, '--pack-destination', directory]).catch((cause) => {
    throw new BuildError(
      'command-failed',
      `npm could not fetch ${wanted}, which contains ${purpose}. Check whether npm reaches its registry: npm view ${wanted} version`,
      { cause },
    );
  });
  const archive = path.join(
    directory,
    (await readdir(directory)).find((file) => file.endsWith('.tgz')) ?? '',
  );
  checkIntegrity(await readFile(archive), wanted, integrity);
  await run('tar', ['-xzf', archive, '-C', directory, ...parts.map((part) => `package/${part}`)]);
  await rm(archive);
}

/** @throws BuildError if the hash of the bytes differs from the pinned one. */
export function checkIntegrity(archive: Uint8Array, name: string, integrity: string): void {
  const algorithm = integrity.split('-')[0] ?? '';
  const found = `${algorithm}-${createHash(algorithm).update(archive).digest('base64')}`;
  if (found === integrity) return;
  throw new BuildError(
    'damaged-input',
    `npm delivered ${name} with the hash ${found}; the pinned hash is ${integrity}.`,
  );
}
