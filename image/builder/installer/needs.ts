/** The packages and kernel modules that a build needs only for an installer. */

/** The installer's kernel image on its boot partition. */
export const installerImage = 'EFI/Linux/trivet-installer.efi';

export const installerNeeds = {
  packages: ['efibootmgr'],
  tools: ['xorriso'],
  // After UEFI HTTP boot, the firmware offers the ISO as persistent memory (nfit, nd_pmem).
  modules: ['isofs', 'sr_mod', 'loop', 'vfat', 'nls_ascii', 'nls_cp437', 'nfit', 'nd_pmem'],
} as const;
