/** Names Debian's packages with firmware and microcode. Images take single files from them. */
import type { ArchitectureName } from '../../base/architecture.ts';
import type { TargetName } from '../targets.ts';

export function firmwarePackages(target: TargetName, architecture: ArchitectureName): readonly string[] {
  if (target === 'cloud' || target === 'linux') return [];
  const forAdapters = ['firmware-realtek', 'firmware-misc-nonfree'];
  if (target !== 'generic') return forAdapters;
  return [
    ...forAdapters,
    ...['linux-free', 'intel-misc', 'bnx2', 'bnx2x', 'qlogic'].map((name) => `firmware-${name}`),
    ...(architecture === 'x86_64' ? ['intel-microcode', 'amd64-microcode'] : []),
  ];
}
