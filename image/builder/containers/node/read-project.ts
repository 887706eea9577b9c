/** Reads a Node project's package.json and npm's lock file, and refuses a project that npm cannot install. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import * as z from 'zod';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';

const texts = z.record(z.string(), z.string()).catch({});
const dependencyLists = { dependencies: texts, optionalDependencies: texts, devDependencies: texts };

const manifestSchema = z.object({
  ...dependencyLists,
  main: z.string().optional().catch(undefined),
  scripts: texts,
  engines: texts,
  workspaces: z.unknown().optional(),
});

const entrySchema = z.object({
  ...dependencyLists,
  name: z.string().optional(),
  version: z.string().optional(),
  resolved: z.string().optional().catch(undefined),
  integrity: z.string().optional(),
  license: z.string().optional().catch(undefined),
  link: z.boolean().optional(),
  dev: z.boolean().optional(),
  optional: z.boolean().optional(),
  devOptional: z.boolean().optional(),
  hasInstallScript: z.boolean().optional(),
  bin: texts,
  engines: texts,
});

const lockSchema = z.object({ packages: z.record(z.string(), entrySchema).optional() });

export type LockEntry = z.infer<typeof entrySchema>;

export interface NodeProject {
  readonly folder: string;
  readonly manifest: z.infer<typeof manifestSchema>;
  /** The name of the lock file. Null for a project without dependencies and without a lock file. */
  readonly lockFile: string | null;
  /** The entries of the lock file by their paths, such as `node_modules/a`. The project itself has ''. */
  readonly packages: Readonly<Record<string, LockEntry>>;
}

/** npm prefers the first one. */
export const lockFiles = ['npm-shrinkwrap.json', 'package-lock.json'];
export const otherLockFiles = {
  'yarn.lock': 'Yarn',
  'pnpm-lock.yaml': 'pnpm',
  'bun.lock': 'Bun',
  'bun.lockb': 'Bun',
};

/** @throws BuildError `recipe`, whose message continues a line that names the image */
export async function readProject(folder: string): Promise<NodeProject> {
  const has = (name: string): boolean => existsSync(path.join(folder, name));
  if (!has('package.json'))
    throw refusal(`${folder} has no package.json: correct "node", which is relative to the recipe`);
  const manifest = await readJson(path.join(folder, 'package.json'), manifestSchema);
  const lockFile = lockFiles.find(has) ?? null;
  const update = `run "npm install --package-lock-only" in ${folder}`;
  if (lockFile === null) {
    const needed = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
    if (needed.length === 0 && !manifest.workspaces) return { folder, manifest, lockFile, packages: {} };
    const other = Object.entries(otherLockFiles).find(([name]) => has(name))?.[1];
    throw refusal(
      other === undefined
        ? `the project has no package-lock.json, which fixes the versions of its packages: ${update}`
        : `the project uses ${other}, but only npm's package-lock.json is read: delete node_modules and ${update}, or use "build" with a Dockerfile`,
    );
  }
  const { packages } = await readJson(path.join(folder, lockFile), lockSchema);
  if (packages === undefined)
    throw refusal(`${lockFile} has the format of npm 6: ${update}, with a newer npm`);
  if (Object.keys(packages).some((location) => location.includes('node_modules/.pnpm/')))
    throw refusal(`${lockFile} describes the node_modules of pnpm: delete both, and ${update}`);
  const missing = Object.keys(manifest.dependencies).filter((name) => !packages[`node_modules/${name}`]);
  if (missing.length > 0) throw refusal(`${lockFile} is outdated, it lacks ${missing.join(', ')}: ${update}`);
  const changed = Object.keys(manifest.dependencies).filter((name) =>
    isOtherMajor(manifest.dependencies[name]!, packages[`node_modules/${name}`]!),
  );
  if (changed.length > 0)
    throw refusal(`${lockFile} is outdated, it has other versions of ${changed.join(', ')}: ${update}`);
  const project = { folder, manifest, lockFile, packages };
  const outside = localFilesOf(project).find((file) => file.startsWith('../') || path.isAbsolute(file));
  if (outside !== undefined)
    throw refusal(
      `${lockFile} refers to ${outside}, which is outside of the project: move that package into ${folder}, or use "build"`,
    );
  return project;
}

/** Finds the plainest mismatch without npm, for `trivet recipe check`. `npm ci` finds all others. */
function isOtherMajor(range: string, { version }: LockEntry): boolean {
  const major = /^[~^]?(\d+)(\.[\dx]+)*$/.exec(range)?.[1];
  return major !== undefined && version !== undefined && major !== version.split('.')[0];
}

/** Returns the files that npm reads for workspaces and for `file:` dependencies, relative to the project. */
export function localFilesOf({ packages }: NodeProject): readonly string[] {
  const files = Object.values(packages).flatMap(({ link, resolved = '', dev }) => {
    const file = link ? `${resolved}/package.json` : /^file:(.*)/.exec(resolved)?.[1];
    return file === undefined || (dev && file.startsWith('../')) ? [] : [path.posix.normalize(file)];
  });
  return [...new Set(files)].sort();
}

/** Returns the name of the package at a path of the lock file. */
export function packageNameOf(location: string): string {
  return location.replace(/^.*node_modules\//, '');
}

async function readJson<T>(file: string, schema: z.ZodType<T>): Promise<T> {
  try {
    return schema.parse(JSON.parse((await readFile(file, 'utf8')).replace(/^\uFEFF/, '')));
  } catch (error) {
    const reason = error instanceof z.ZodError ? 'it has an unknown format' : messageOf(error);
    throw refusal(`${file} cannot be read (${reason}): repair it`);
  }
}

function refusal(text: string): BuildError {
  return new BuildError('recipe', `${text}.`);
}
