/** Chooses the size of each virtual disk, and refuses formats and sizes that cannot work. Pure. */
import type { ExtraFormat } from '../../../runtime/base/formats/names.ts';
import { BuildError } from '../../base/build-error.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { containerDataBytes, minDataBytes } from './data-partition.ts';

type Plan = Pick<ImagePlan, 'espBytes' | 'slotBytes' | 'verityBytes' | 'architecture'>;

const gibibyte = 2 ** 30;

/**
 * Returns whole gibibytes, which every cloud accepts. The formats for clouds stay as small as containers
 * allow, because scripts resize them, and neither qemu-img nor a cloud shrinks a disk.
 * @param chosenBytes the recipe's `sizes.disk`
 */
export function virtualSizeOf(format: ExtraFormat, plan: Plan, chosenBytes?: number): number {
  const dataBytes = format === 'vhdx' || format === 'ova' ? 19 * gibibyte : containerDataBytes;
  return chosenBytes ?? gibibytesFor(plan, dataBytes) * gibibyte;
}

/** @throws BuildError `recipe` */
export function checkFormats(formats: readonly ExtraFormat[], plan: Plan, chosenBytes?: number): void {
  if (formats.includes('ova') && plan.architecture.name !== 'x86_64')
    throw new BuildError('recipe', 'The format ova describes an x86_64 machine: use vmdk for arm64.');
  if (chosenBytes === undefined || chosenBytes >= gibibytesFor(plan, minDataBytes) * gibibyte) return;
  throw new BuildError(
    'recipe',
    `sizes.disk leaves no room for data: set it to ${gibibytesFor(plan, containerDataBytes)}G or more.`,
  );
}

function gibibytesFor({ espBytes, slotBytes, verityBytes }: Plan, dataBytes: number): number {
  const tableBytes = 2 * 2 ** 20;
  return Math.ceil((tableBytes + espBytes + 2 * (slotBytes + verityBytes) + dataBytes) / gibibyte);
}
