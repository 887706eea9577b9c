/**
 * Provides all Debian packages that a build needs: resolves them or takes them from a lock file, fetches and
 * unpacks them.
 */

import { type Architecture, architectureNames, architectureOf } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { checkout } from '../../base/checkout.ts';
import { SideJobs } from '../../base/process/side-jobs.ts';
import {
  compilerRequest,
  jsonLibrary,
  librariesRequest,
  openToolchain,
  type Toolchain,
} from '../binary/static/toolchain.ts';
import { resolveAddonPackages } from '../containers/addon-images.ts';
import type { BuildContext } from '../context.ts';
import { installerNeeds } from '../installer/needs.ts';
import { overlayTools } from '../plan/board-parts.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { guestPackages } from '../recipe/guest-agents.ts';
import { debianPackagesOf, type RecipeImage } from '../recipe/images-schema.ts';
import type { Recipe } from '../recipe/schema.ts';
import { hostArchitecture, toolPackages } from '../tools/tools.ts';
import { openApt, updateLists } from './apt.ts';
import { barePackages, loaderPackages } from './base-packages.ts';
import { fetchPackages } from './fetch.ts';
import { noSecurityWarning } from './lists.ts';
import type { InputLock } from './lock.ts';
import {
  checkLockAgainst,
  type ImagePackages,
  type Lock,
  packagesBeyond,
  readLock,
  readNpmInputs,
} from './lock.ts';
import type { Package } from './package.ts';
import { resolveRequest } from './request.ts';
import { resolvePackages } from './resolve.ts';
import { resolveDriverPackages, resolveHeaders, resolveKbuild } from './resolve-drivers.ts';
import { resolveFirmware } from './resolve-firmware.ts';
import { unpackPackages } from './unpack.ts';

export interface InputOptions extends Pick<BuildContext, 'plan' | 'cache' | 'offline' | 'warn'> {
  /** Use exactly the packages in this file instead of resolving them. */
  readonly lockFile: string | null;
  /** Called before the other packages are ready, because compiling is the longest step of a first build. */
  readonly onToolchain?: (toolchain: Toolchain) => void;
}

export async function provideInputs(options: InputOptions) {
  const { cache, offline } = options;
  const lock =
    options.lockFile === null ? await resolveAll(options) : await takeFrom(options.lockFile, options);
  const { dates, libraries } = lock;
  if (!hasSecurityUpdates(lock)) options.warn(noSecurityWarning);
  const { tools, compiler, kbuild = [] } = lock.hosts[hostArchitecture.name]!;
  const all = [
    ...devicePackages(lock),
    ...tools,
    ...compiler,
    ...libraries,
    ...kbuild,
    ...(lock.headers ?? []),
  ];
  await using jobs = new SideJobs();
  // Offline, one error lists all missing packages.
  const first = await fetchPackages(cache, offline ? all : [...compiler, ...libraries], { offline, dates });
  const others = jobs.add(fetchPackages(cache, all, { offline, dates }));
  const toolchain = await openToolchain(cache, options.plan.architecture, { compiler, libraries });
  options.onToolchain?.(toolchain);
  return {
    lock,
    /** How many packages had to be fetched, because the cache lacked them. */
    fetched: first + (await others),
    packageTree: await unpackPackages(cache, lock.base),
    extraTree: lock.extra.length === 0 ? null : await unpackPackages(cache, lock.extra),
    toolTree: await unpackPackages(cache, tools),
    toolchain,
  };
}

/** Lock files of released versions have no dates, so their packages decide. */
function hasSecurityUpdates({ dates, base }: InputLock): boolean {
  return dates === undefined
    ? base.some(({ archive }) => archive === 'debian-security')
    : 'debian-security' in dates;
}

/**
 * All packages that have files in the appliance image, each listed once. This includes the packages of its
 * container images.
 */
export function devicePackages({ base, extra, images }: InputLock): readonly Package[] {
  const all = [...base, ...extra, ...images.flatMap(({ packages }) => packages)];
  return [...new Map(all.map((item) => [item.sha256, item])).values()];
}

/** Returns a function that gives the checksums of the Debian packages of a container image. */
export function openImagePackages(
  { cache, offline, lock }: Pick<InputOptions, 'cache' | 'offline'> & { readonly lock: InputLock | null },
  planOf: (recipe: Recipe) => ImagePlan,
): (image: RecipeImage, recipe: Recipe) => Promise<readonly string[]> {
  const open = async ({ architecture, components, target }: ImagePlan) => {
    const apt = await openApt(cache, architecture.debian, components, target.needsBackports);
    await updateLists(apt, offline);
    return apt;
  };
  let apt: ReturnType<typeof open> | undefined;
  return async (image, recipe) => {
    if (lock === null) apt ??= open(planOf(recipe));
    const packages = apt
      ? await resolvePackages(await apt, cache, debianPackagesOf(image) ?? [])
      : (lock?.images.find(({ name }) => name === image.name)?.packages ?? []);
    return packages.map(({ sha256 }) => sha256).sort();
  };
}

async function resolveAll(options: InputOptions): Promise<InputLock> {
  const { plan, cache, offline } = options;
  const target = await openApt(cache, plan.architecture.debian, plan.components, plan.target.needsBackports);
  const { dates, warnings } = await updateLists(target, offline);
  for (const warning of warnings) options.warn(warning);
  const base = await resolvePackages(target, cache, plan.basePackages);
  const all =
    plan.extraPackages.length === 0
      ? base
      : await resolvePackages(target, cache, [...plan.basePackages, ...plan.extraPackages]);
  const images: ImagePackages[] = [];
  for (const image of plan.images) {
    const names = debianPackagesOf(image);
    if (names)
      images.push({ name: image.name, packages: [...(await resolvePackages(target, cache, names))] });
  }
  images.push(...(await resolveAddonPackages(target, cache)));
  const ofDrivers = packagesBeyond(await resolveDriverPackages(target, options), all);
  const kernel = plan.hasExternalDrivers ? await resolveHeaders(target, base, options) : null;
  return {
    format: 1,
    image: { name: plan.name, version: plan.version, architecture: plan.architecture.name },
    base: [...base, ...(await resolveBare(base, options)), ...(await resolveFirmware(options))],
    extra: [...packagesBeyond(all, base), ...ofDrivers],
    images,
    hosts: await resolveHosts(options, kernel?.kbuildName),
    libraries: await resolveRequest(cache, librariesRequest(plan.architecture), offline),
    ...(kernel && { headers: kernel.headers }),
    dates,
    npm: await readNpmInputs(checkout, plan.architecture),
  };
}

/**
 * Returns the packages of `barePackages` and of guest agents that `base` lacks, without their dependencies.
 */
async function resolveBare(
  base: readonly Package[],
  { plan, cache, offline }: InputOptions,
): Promise<Package[]> {
  if (plan.target.name === 'linux') return [];
  const names = [...barePackages, ...loaderPackages(plan), ...guestPackages(plan.guestAgents)].filter(
    (name) => !base.some((item) => item.name === name),
  );
  if (names.length === 0) return [];
  const all = await resolveRequest(cache, { architecture: plan.architecture.debian, names }, offline);
  return all.filter(({ name }) => names.includes(name));
}

/** Also resolves the programs for the other kind of host, so that the lock file works there too. */
async function resolveHosts(options: InputOptions, kbuildName?: string): Promise<Lock['hosts']> {
  const hosts: Lock['hosts'] = {};
  for (const name of architectureNames) {
    try {
      const host = architectureOf(name);
      hosts[name] = {
        ...(await resolveHost(host, options)),
        ...(kbuildName && { kbuild: await resolveKbuild(host, kbuildName, options) }),
      };
    } catch (error) {
      // A company's mirror often has only one architecture.
      if (name === hostArchitecture.name || !(error instanceof BuildError)) throw error;
      options.warn(`the lock file pins no tools for building on ${name}. ${error.message}`);
    }
  }
  return hosts;
}

async function resolveHost(
  host: Architecture,
  options: InputOptions,
): Promise<{ tools: Package[]; compiler: Package[] }> {
  const { plan, cache, offline } = options;
  const names = [...toolPackages, ...(plan.installer ? installerNeeds.tools : [])];
  if (plan.overlays.length > 0) names.push(overlayTools);
  if (plan.target.name === 'linux') names.push('dpkg', 'rpm');
  return {
    tools: await addGrub(
      await resolveRequest(cache, { architecture: host.debian, names }, offline),
      host,
      options,
    ),
    compiler: await resolveRequest(cache, compilerRequest(host, plan.architecture), offline),
  };
}

/** Adds the package with grub-mkimage. The other tools have its libraries already. */
async function addGrub(tools: Package[], host: Architecture, options: InputOptions): Promise<Package[]> {
  const names = ['grub-common'];
  const keeps = (name: string): boolean => names.includes(name);
  if (!options.plan.startsFromBios || tools.some(({ name }) => keeps(name))) return tools;
  const request = { architecture: host.debian, names, keeps };
  return [...tools, ...(await resolveRequest(options.cache, request, options.offline))];
}

async function takeFrom(file: string, options: InputOptions): Promise<InputLock> {
  const { plan } = options;
  const lock = await readLock(file);
  const image = { name: plan.name, version: plan.version, architecture: plan.architecture.name };
  checkLockAgainst(lock, { image, npm: await readNpmInputs(checkout, plan.architecture) }, file);
  const tools = Object.values(lock.hosts).flatMap((host) => host.tools);
  if (plan.installer && !tools.some(({ name }) => name === installerNeeds.tools[0]))
    throw new BuildError(
      'lock',
      `The lock file ${file} lacks the packages for the recipe's installer: build once without --lock.`,
    );
  const needed = [
    ...plan.featurePackages,
    ...plan.driverPackages,
    ...(plan.overlays.length > 0 ? [overlayTools] : []),
  ];
  const lacking = needed.find((name) => ![...tools, ...lock.extra].some((item) => item.name === name));
  if (lacking !== undefined)
    throw new BuildError(
      'lock',
      `The lock file ${file} lacks ${lacking}, which the recipe's settings need: build once without --lock.`,
    );
  if (plan.hasExternalDrivers && lock.hosts[hostArchitecture.name]?.kbuild === undefined)
    throw new BuildError(
      'lock',
      `The lock file ${file} lacks the packages that compile kernel.drivers on ${hostArchitecture.name}: build once without --lock.`,
    );
  for (const one of plan.images)
    if (debianPackagesOf(one) && !lock.images.some(({ name }) => name === one.name))
      throw new BuildError(
        'lock',
        `The lock file ${file} lacks the image ${one.name}: build once without --lock.`,
      );
  const bare = await resolveBare(lock.base, options);
  for (const { name } of bare)
    options.warn(`${file} does not pin ${name}, which images need, so Debian's current one is used`);
  const libraries = await completeLibraries(lock.libraries, file, options);
  const { node: _node, kernel: _kernel, ...inputs } = { ...lock, base: [...lock.base, ...bare], libraries };
  if (!plan.hasExternalDrivers) delete inputs.headers;
  if (plan.firmwarePackages.some((name) => !lock.base.some((item) => item.name === name)))
    options.warn(`${file} lacks packages with firmware, and so does the image: build once without --lock`);
  const hasBackports = lock.base.some(
    ({ name, version }) => name.startsWith('linux-image-') && version.includes('~bpo'),
  );
  if (hasBackports !== (plan.target.needsBackports ?? false))
    throw new BuildError(
      'lock',
      `The lock file ${file} has another kernel than kernel.backports asks for: build once without --lock.`,
    );
  if (lock.kernel.includes('-rt-') !== (plan.kernelFlavour === 'rt'))
    throw new BuildError(
      'lock',
      `The lock file ${file} has another kernel than kernel.flavour asks for: build once without --lock.`,
    );
  const locked = lock.hosts[hostArchitecture.name];
  if (locked !== undefined) locked.tools = await addGrub(locked.tools, hostArchitecture, options);
  if (locked !== undefined && locked.compiler.length > 0) return { ...inputs, image };
  options.warn(
    `${file} pins no compiler for building on ${hostArchitecture.name}, so Debian's current one is used. The image can differ from the first build; its new lock file is complete`,
  );
  const current = await resolveHost(hostArchitecture, options);
  return {
    ...inputs,
    image,
    hosts: { ...lock.hosts, [hostArchitecture.name]: { ...current, tools: locked?.tools ?? current.tools } },
  };
}

/** Adds the libraries that the lock file of an earlier version lacks. */
async function completeLibraries(
  locked: Package[],
  file: string,
  { plan, cache, offline, warn }: InputOptions,
): Promise<Package[]> {
  if (locked.some(({ name }) => name === jsonLibrary)) return locked;
  const current = await resolveRequest(cache, librariesRequest(plan.architecture), offline);
  if (locked.length === 0) return current;
  warn(`${file} does not pin ${jsonLibrary}, which images need, so Debian's current one is used`);
  return [...locked, ...current.filter(({ name }) => name === jsonLibrary)];
}
