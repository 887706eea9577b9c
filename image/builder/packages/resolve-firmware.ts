/** Resolves the packages with firmware and microcode, without their dependencies. */
import { BuildError } from '../../base/build-error.ts';
import type { BuildContext } from '../context.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { openApt, updateLists } from './apt.ts';
import { MirrorError } from './mirrors/download.ts';
import type { Package } from './package.ts';
import { resolvePackages } from './resolve.ts';

export async function resolveFirmware(
  options: Pick<BuildContext, 'cache' | 'offline' | 'warn'> & {
    readonly plan: Pick<ImagePlan, 'architecture' | 'firmwarePackages'>;
  },
): Promise<readonly Package[]> {
  const { plan, cache } = options;
  const names = plan.firmwarePackages;
  if (names.length === 0) return [];
  const apt = await openApt(cache, plan.architecture.debian, ['main', 'non-free-firmware']);
  try {
    await updateLists(apt, options.offline);
  } catch (error) {
    // A company's mirror may have only `main`. Other faults pass, and must not change the image.
    const cause = error instanceof BuildError ? error.cause : null;
    if (!(cause instanceof MirrorError && cause.code === 'missing')) throw error;
    options.warn(
      'the image gets no firmware and no microcode, because the mirror lacks the area non-free-firmware: choose another mirror, or add to the recipe: kernel: { firmware: false }',
    );
    return [];
  }
  return (await resolvePackages(apt, cache, names)).filter(({ name }) => names.includes(name));
}
