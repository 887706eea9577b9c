/**
 * The lock file lists every input of an image. A build writes it beside the image. A build with `--lock` uses
 * exactly these inputs, and so makes the same bytes again.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import * as z from 'zod';
import { digestPattern } from '../../runtime/kubernetes/node/registries/reference.ts';
import { type Architecture, architectureNames, architectureOf } from '../architecture.ts';
import { lockFile } from '../binary/locked-package.ts';
import { BuildError } from '../build-error.ts';
import type { Package } from './package.ts';

const packageSchema = z.strictObject({
  name: z.string(),
  version: z.string(),
  architecture: z.string(),
  archive: z.enum(['debian', 'debian-security']),
  path: z.string(),
  sizeBytes: z.int().positive(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});

const imagePackagesSchema = z.strictObject({ name: z.string(), packages: z.array(packageSchema) });

const digestSchema = z.string().regex(digestPattern);

/** `objects` is only a hash, because the objects can be Secrets. */
const chartSchema = z.strictObject({
  name: z.string(),
  source: z.string(),
  digest: digestSchema,
  helm: z.string(),
  objects: digestSchema,
});

export type ChartLock = z.infer<typeof chartSchema>;

/**
 * All lists are optional, so that a recipe without them has a lock file in the format of earlier versions.
 */
const applicationSchema = z.strictObject({
  kustomize: z.strictObject({ packages: z.array(packageSchema), objects: z.array(digestSchema) }).optional(),
  charts: z.array(chartSchema).optional(),
  /** Container images from registries. */
  pulled: z.array(z.strictObject({ name: z.string(), digest: digestSchema })).optional(),
});

export type ApplicationLock = z.infer<typeof applicationSchema>;

const lockSchema = z.strictObject({
  format: z.literal(1),
  image: z.strictObject({ name: z.string(), version: z.string(), architecture: z.string() }),
  /** Debian packages of the image: `base` for every image, `extra` for what the recipe adds. */
  base: z.array(packageSchema),
  extra: z.array(packageSchema),
  /** Debian packages of the container images of the recipe and of the addons. */
  images: z.array(imagePackagesSchema).default([]),
  /** Debian packages of the programs that built the image. */
  tools: z.array(packageSchema),
  /**
   * npm packages that are part of the executable or were used to make it, with their `integrity` from npm's
   * lock file.
   */
  npm: z.array(z.strictObject({ name: z.string(), version: z.string(), integrity: z.string() })),
  /**
   * Versions of the host's compilers, and digests of the host's static libraries that are linked into the
   * executable.
   */
  toolchain: z.array(z.string()),
  ...applicationSchema.shape,
  node: z.string(),
  kernel: z.string(),
});

export type Lock = z.infer<typeof lockSchema>;
/** The packages of one container image, dependencies included. */
export type ImagePackages = z.infer<typeof imagePackagesSchema>;

export async function readLock(file: string): Promise<Lock> {
  const text = await readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === 'ENOENT' ? 'there is no such file' : cause.message;
    throw new BuildError('lock', `The lock file ${file} cannot be read: ${reason}`, { cause });
  });
  let data: unknown;
  try {
    data = JSON.parse(text);
  } catch (cause) {
    throw new BuildError('lock', `The lock file ${file} is not JSON: ${(cause as Error).message}`, { cause });
  }
  const result = lockSchema.safeParse(data);
  if (result.success) return result.data;
  const issue = result.error.issues[0]!;
  throw new BuildError(
    'lock',
    `The lock file ${file} does not have the format of this version: ${issue.path.join('.')}: ${issue.message}`,
  );
}

/**
 * Checks the inputs that the lock file pins but the build cannot fetch: npm packages and the host's
 * compilers. The checkout and the host must have the pinned versions.
 * @throws BuildError `lock`, which names the difference.
 */
export function checkLockAgainst(
  lock: Lock,
  current: Pick<Lock, 'npm' | 'image' | 'toolchain'>,
  file: string,
): void {
  if (lock.image.architecture !== current.image.architecture) {
    throw new BuildError(
      'lock',
      `The lock file ${file} belongs to an image for ${lock.image.architecture}, but the recipe is for ${current.image.architecture}.`,
    );
  }
  checkToolchain(lock.toolchain, current.toolchain, file);
  for (const item of lock.npm) {
    // A package can be installed in several versions, for different dependents.
    const own = current.npm.filter((candidate) => candidate.name === item.name);
    if (own.some((candidate) => candidate.integrity === item.integrity)) continue;
    const versions = own.map((candidate) => candidate.version).join(' and ');
    throw new BuildError(
      'lock',
      `The lock file ${file} was made with the npm package ${item.name} ${item.version}, this checkout has ${versions || 'none'}: check out the version of Trivet that made the lock file.`,
    );
  }
}

function checkToolchain(locked: readonly string[], current: readonly string[], file: string): void {
  const difference = locked.findIndex((item, index) => item !== current[index]);
  if (difference < 0) return;
  const found = current[difference] === undefined ? 'nothing like it' : `"${current[difference]}"`;
  throw new BuildError(
    'lock',
    `The lock file ${file} was made with "${locked[difference]}", but this machine has ${found}: install the versions of gcc, binutils and libc6-dev with which the image was built.`,
  );
}

interface PackageLock {
  readonly packages: Readonly<Record<string, PackageEntry>>;
}

interface PackageEntry {
  readonly version?: string;
  readonly integrity?: string;
  /** Whether the package is needed only for developing Trivet. */
  readonly dev?: boolean;
  /** Whether the package is optional, such as esbuild's program for another system. */
  readonly optional?: boolean;
}

/**
 * The npm packages that influence the executable's bytes: the production dependencies, and the tools that
 * make the executable, such as esbuild.
 */
export async function readNpmInputs(checkout: string, architecture: Architecture): Promise<Lock['npm']> {
  const text = await readFile(path.join(checkout, lockFile), 'utf8');
  const packagers = new Set(['@yao-pkg/pkg', 'esbuild', 'postject', architecture.nodePackage]);
  const foreign = new Set(architectureNames.map((name) => architectureOf(name).nodePackage));
  foreign.delete(architecture.nodePackage);
  return Object.entries((JSON.parse(text) as PackageLock).packages)
    .map(([place, entry]) => ({ name: place.replace(/^.*node_modules\//, ''), ...entry }))
    .filter(({ name, dev, optional }) => packagers.has(name) || (dev !== true && optional !== true))
    .filter((entry) => entry.integrity !== undefined && !foreign.has(entry.name))
    .map(({ name, version = '', integrity = '' }) => ({ name, version, integrity }))
    .sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.version < b.version ? -1 : 1));
}

/** The packages of `all` that are not in `base`, compared by digest. */
export function packagesBeyond(all: readonly Package[], base: readonly Package[]): readonly Package[] {
  const known = new Set(base.map((item) => item.sha256));
  return all.filter((item) => !known.has(item.sha256));
}
