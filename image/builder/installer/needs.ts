/** The packages and kernel modules that a build needs only for an installer. */

export const installerNeeds = {
  packages: ['efibootmgr'],
  tools: ['xorriso'],
  // After UEFI HTTP boot, the firmware offers the ISO as persistent memory (nfit, nd_pmem).
  modules: ['isofs', 'sr_mod', 'loop', 'vfat', 'nls_ascii', 'nls_cp437', 'nfit', 'nd_pmem'],
} as const;
