/** Resolves the packages that drivers from outside the kernel need: sources, headers and build programs. */
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import type { BuildContext } from '../context.ts';
import { type Apt, backports, openApt, updateLists } from './apt.ts';
import type { Package } from './package.ts';
import { resolvePackages } from './resolve.ts';

type Options = Pick<BuildContext, 'plan' | 'cache' | 'offline'>;

/** The programs that DKMS, the kernel's Makefiles and the Makefiles of drivers expect. */
const buildPrograms = 'bash dash coreutils debianutils diffutils findutils grep sed mawk make patch kmod';

/** Returns the packages of `plan.driverPackages`, without their dependencies. */
export async function resolveDriverPackages(apt: Apt, { plan, cache }: Options): Promise<Package[]> {
  const names = plan.driverPackages;
  if (names.length === 0) return [];
  // The newer kernel often needs the newer driver. apt takes the usual version if backports has none.
  const words = plan.target.needsBackports ? ['--target-release', backports, ...names] : names;
  const all = await resolvePackages(apt, cache, words).catch((cause) => {
    if (!(cause instanceof BuildError && cause.code === 'packages')) throw cause;
    const advice = `kernel.drivers: correct the name, or add its area to debian.components, such as contrib.`;
    throw new BuildError('packages', `${advice} ${cause.message}`, { cause });
  });
  return all.filter(({ name }) => names.includes(name));
}

/**
 * Returns the headers of the kernel among the base packages, and the name of the package with the programs
 * of its Makefiles. The build needs those programs for the host's architecture.
 */
export async function resolveHeaders(apt: Apt, base: readonly Package[], { plan, cache }: Options) {
  const kernel = base.find(({ name }) => /^linux-image-\d/.test(name))!;
  const name = kernel.name.replace('linux-image', 'linux-headers');
  const all = await resolvePackages(apt, cache, [plan.target.needsBackports ? `${name}/${backports}` : name]);
  return {
    headers: all.filter((item) => /^linux-(headers|base)-\d/.test(item.name)),
    kbuildName: all.find((item) => item.name.startsWith('linux-kbuild-'))!.name,
  };
}

export async function resolveKbuild(
  host: Architecture,
  kbuildName: string,
  { plan, cache, offline }: Options,
): Promise<Package[]> {
  const apt = await openApt(cache, host.debian, ['main'], plan.target.needsBackports);
  await updateLists(apt, offline);
  const programs = await resolvePackages(apt, cache, [kbuildName, ...buildPrograms.split(' ')]);
  // DKMS is one script. Its dependencies serve the installation of modules.
  const dkms = (await resolvePackages(apt, cache, ['dkms'])).filter(({ name }) => name === 'dkms');
  return [...programs, ...dkms];
}
