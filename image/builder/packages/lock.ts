/**
 * The lock file lists every input of an image. A build writes it beside the image. A build with `--lock` uses
 * exactly these inputs, and so makes the same bytes again.
 */
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { digestPattern } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { type Architecture, architectureNames, architectureOf } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { readLockedPackages } from '../binary/locked-package.ts';
import type { Package } from './package.ts';
import { packageSchema } from './package.ts';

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
  /** The installed packages of Node projects. `inputs` is a hash of npm's lock file and the platform. */
  nodePackages: z
    .array(z.strictObject({ name: z.string(), inputs: z.string(), digest: digestSchema }))
    .optional(),
});

export type ApplicationLock = z.infer<typeof applicationSchema> & Pick<Lock, 'dates'>;

const hostSchema = z.strictObject({
  tools: z.array(packageSchema),
  compiler: z.array(packageSchema),
  /** The programs that compile `kernel.drivers`. */
  kbuild: z.array(packageSchema).optional(),
});

const lockSchema = z.strictObject({
  format: z.literal(1),
  image: z.strictObject({ name: z.string(), version: z.string(), architecture: z.string() }),
  /** Debian packages of the image: `base` for every image, `extra` for what the recipe adds. */
  base: z.array(packageSchema),
  extra: z.array(packageSchema),
  /** Debian packages of the container images of the recipe and of the addons. */
  images: z.array(imagePackagesSchema).default([]),
  /** Debian packages of the programs that build the image, for each kind of host. */
  hosts: z.partialRecord(z.enum(architectureNames), hostSchema),
  /** Debian packages with the headers and static libraries of the compiled programs. */
  libraries: z.array(packageSchema),
  /** The kernel's headers, if the recipe has `kernel.drivers`. */
  headers: z.array(packageSchema).optional(),
  /** When each archive's lists were signed. A build without security updates has only the main archive. */
  dates: z.partialRecord(packageSchema.shape.archive, z.iso.datetime()).optional(),
  /**
   * npm packages that are part of the executable or were used to make it, with their `integrity` from npm's
   * lock file.
   */
  npm: z.array(z.strictObject({ name: z.string(), version: z.string(), integrity: z.string() })),
  ...applicationSchema.shape,
  node: z.string(),
  kernel: z.string(),
});

/** A lock file with `toolchain` is from a build on x86_64 that used the host's own compiler. */
const releasedSchema = lockSchema
  .omit({ hosts: true, libraries: true, dates: true })
  .extend({ tools: z.array(packageSchema), toolchain: z.array(z.string()) })
  .transform(({ tools, toolchain: _, ...rest }) => ({
    ...rest,
    hosts: { x86_64: { tools, compiler: [] } },
    libraries: [],
  }));

export type Lock = z.infer<typeof lockSchema>;
/** The lock file's content, except for the versions that become known later in the build. */
export type InputLock = Omit<Lock, 'node' | 'kernel'>;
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
  const result = (Object.hasOwn(Object(data), 'toolchain') ? releasedSchema : lockSchema).safeParse(data);
  if (result.success) return result.data;
  const issue = result.error.issues[0]!;
  throw new BuildError(
    'lock',
    `The lock file ${file} does not have the format of this version: ${issue.path.join('.')}: ${issue.message}`,
  );
}

/**
 * Checks that the lock file fits the recipe's architecture, and the npm packages of this Trivet.
 * @throws BuildError `lock`, which names the difference.
 */
export function checkLockAgainst(lock: Lock, current: Pick<Lock, 'npm' | 'image'>, file: string): void {
  if (lock.image.architecture !== current.image.architecture) {
    throw new BuildError(
      'lock',
      `The lock file ${file} belongs to an image for ${lock.image.architecture}, but the recipe is for ${current.image.architecture}.`,
    );
  }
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

/**
 * The npm packages that influence the executable's bytes: the production dependencies, and the tools that
 * make the executable, such as esbuild.
 */
export async function readNpmInputs(checkout: string, architecture: Architecture): Promise<Lock['npm']> {
  const foreign = new Set(architectureNames.map((name) => architectureOf(name).nodePackage));
  foreign.delete(architecture.nodePackage);
  return Object.entries(await readLockedPackages(checkout))
    .map(([place, { version, integrity }]) => ({
      name: place.replace(/^.*node_modules\//, ''),
      version,
      integrity,
    }))
    .filter(({ name }) => !foreign.has(name))
    .sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.version < b.version ? -1 : 1));
}

/** The packages of `all` that are not in `base`, compared by digest. */
export function packagesBeyond(all: readonly Package[], base: readonly Package[]): readonly Package[] {
  const known = new Set(base.map((item) => item.sha256));
  return all.filter((item) => !known.has(item.sha256));
}
