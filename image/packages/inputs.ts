/**
 * Provides all Debian packages that a build needs: resolves them or takes them from a lock file, fetches and
 * unpacks them.
 */

import { findToolchain } from '../binary/static/toolchain.ts';
import { BuildError } from '../build-error.ts';
import type { Cache } from '../cache/cache.ts';
import { checkout } from '../checkout.ts';
import { resolveAddonPackages } from '../containers/addon-images.ts';
import { installerNeeds } from '../installer/needs.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { hostArchitecture, toolPackages } from '../tools/tools.ts';
import { openApt, updateLists } from './apt.ts';
import { barePackages } from './base-packages.ts';
import { fetchPackages } from './fetch.ts';
import {
  checkLockAgainst,
  type ImagePackages,
  type Lock,
  packagesBeyond,
  readLock,
  readNpmInputs,
} from './lock.ts';
import type { Package } from './package.ts';
import { resolvePackages } from './resolve.ts';
import { unpackPackages } from './unpack.ts';

export interface InputOptions {
  readonly plan: ImagePlan;
  readonly cache: Cache;
  /** Use exactly the packages in this file instead of resolving them. */
  readonly lockFile: string | null;
  readonly offline: boolean;
}

/** The lock file's content, except for the versions that become known later in the build. */
export type InputLock = Omit<Lock, 'node' | 'kernel'>;

export interface Inputs {
  readonly lock: InputLock;
  /** How many packages had to be fetched, because the cache lacked them. */
  readonly fetched: number;
  /** Paths of the unpacked packages in the cache. */
  readonly packageTree: string;
  readonly extraTree: string | null;
  /** The packages that are used only in container images. Null when there are none. */
  readonly imageOnly: { readonly packages: readonly Package[]; readonly tree: string } | null;
  readonly toolTree: string;
}

export async function provideInputs(options: InputOptions): Promise<Inputs> {
  const { cache, offline } = options;
  const lock =
    options.lockFile === null ? await resolveAll(options) : await takeFrom(options.lockFile, options.plan);
  const fetched =
    (await fetchPackages(cache, devicePackages(lock), {
      offline,
      apt: () => openApt(cache, options.plan.architecture.debian, options.plan.components),
    })) +
    (await fetchPackages(cache, lock.tools, { offline, apt: () => openApt(cache, hostArchitecture.debian) }));
  const imageOnly = packagesBeyond(devicePackages(lock), [...lock.base, ...lock.extra]);
  return {
    lock,
    fetched,
    packageTree: await unpackPackages(cache, lock.base),
    extraTree: lock.extra.length === 0 ? null : await unpackPackages(cache, lock.extra),
    imageOnly:
      imageOnly.length === 0 ? null : { packages: imageOnly, tree: await unpackPackages(cache, imageOnly) },
    toolTree: await unpackPackages(cache, lock.tools),
  };
}

/**
 * All packages that have files in the appliance image, each listed once. This includes the packages of its
 * container images.
 */
export function devicePackages({ base, extra, images }: InputLock): readonly Package[] {
  const all = [...base, ...extra, ...images.flatMap(({ packages }) => packages)];
  return [...new Map(all.map((item) => [item.sha256, item])).values()];
}

async function resolveAll({ plan, cache, offline }: InputOptions): Promise<InputLock> {
  const target = await openApt(cache, plan.architecture.debian, plan.components, plan.target.needsBackports);
  await updateLists(target, offline);
  const base = await resolvePackages(target, cache, plan.basePackages);
  const all =
    plan.extraPackages.length === 0
      ? base
      : await resolvePackages(target, cache, [...plan.basePackages, ...plan.extraPackages]);
  const bare = (await resolvePackages(target, cache, barePackages)).filter(({ name }) =>
    barePackages.includes(name),
  );
  const images: ImagePackages[] = [];
  for (const { name, debian } of plan.images)
    if (debian !== undefined)
      images.push({ name, packages: [...(await resolvePackages(target, cache, debian))] });
  images.push(...(await resolveAddonPackages(target, cache)));
  const host = await openApt(cache, hostArchitecture.debian);
  await updateLists(host, offline);
  const tools = await resolvePackages(host, cache, [
    ...toolPackages,
    ...(plan.installer ? installerNeeds.tools : []),
  ]);
  return {
    format: 1,
    image: { name: plan.name, version: plan.version, architecture: plan.architecture.name },
    base: [...base, ...packagesBeyond(bare, base)],
    extra: [...packagesBeyond(all, base)],
    images,
    tools: [...tools],
    npm: await readNpmInputs(checkout, plan.architecture),
    toolchain: [...(await findToolchain(plan.architecture)).identity],
  };
}

async function takeFrom(file: string, plan: ImagePlan): Promise<InputLock> {
  const lock = await readLock(file);
  const image = { name: plan.name, version: plan.version, architecture: plan.architecture.name };
  const npm = await readNpmInputs(checkout, plan.architecture);
  const toolchain = [...(await findToolchain(plan.architecture)).identity];
  checkLockAgainst(lock, { image, npm, toolchain }, file);
  if (plan.installer && !lock.tools.some(({ name }) => name === installerNeeds.tools[0]))
    throw new BuildError(
      'lock',
      `The lock file ${file} lacks the packages for the recipe's installer: build once without --lock.`,
    );
  const { node: _node, kernel: _kernel, ...inputs } = lock;
  return { ...inputs, image };
}
