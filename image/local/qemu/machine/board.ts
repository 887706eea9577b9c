/** The boards that QEMU emulates, one for each architecture. */
import type { ArchitectureName } from '../../../base/architecture.ts';

/** The files of a UEFI firmware. */
export interface Firmware {
  readonly code: string;
  readonly variables: string;
  /** The firmware that enforces Secure Boot. */
  readonly secureCode?: string;
  /** Variables with Microsoft's keys, as in a new PC. */
  readonly microsoftVariables?: string;
}

export interface Board {
  readonly program: string;
  /** The Debian package of `program`. */
  readonly debianPackage: string;
  /** The Debian package of the UEFI firmware. */
  readonly firmwarePackage: string;
  /** The paths inside that package. */
  readonly firmwareFiles: Firmware;
  readonly machine: string;
  /** The emulated processor. Under KVM the machine has the host's processor instead. */
  readonly processor: string;
  /** QEMU's name for the board's kind of TPM. */
  readonly tpmDevice: string;
  /** The architecture of hosts that can run the board with KVM, by its name in Node.js. */
  readonly hostArchitecture: NodeJS.Architecture;
}

const boards: Readonly<Record<ArchitectureName, Board>> = {
  x86_64: {
    program: 'qemu-system-x86_64',
    debianPackage: 'qemu-system-x86',
    firmwarePackage: 'ovmf',
    firmwareFiles: {
      code: 'usr/share/OVMF/OVMF_CODE_4M.fd',
      variables: 'usr/share/OVMF/OVMF_VARS_4M.fd',
      secureCode: 'usr/share/OVMF/OVMF_CODE_4M.secboot.fd',
      microsoftVariables: 'usr/share/OVMF/OVMF_VARS_4M.ms.fd',
    },
    machine: 'q35,hpet=off',
    // Model 28 is an Atom that does not speculate. So the kernel omits its defences against speculative
    // execution, which only slow down an emulator.
    processor: 'Westmere,model=28,+rdrand',
    tpmDevice: 'tpm-crb',
    hostArchitecture: 'x64',
  },
  arm64: {
    program: 'qemu-system-aarch64',
    debianPackage: 'qemu-system-arm',
    firmwarePackage: 'qemu-efi-aarch64',
    firmwareFiles: { code: 'usr/share/AAVMF/AAVMF_CODE.fd', variables: 'usr/share/AAVMF/AAVMF_VARS.fd' },
    machine: 'virt,gic-version=max',
    // The processor of the Raspberry Pi 4. QEMU's "max" would spend much of its time on pointer
    // authentication.
    processor: 'cortex-a72',
    tpmDevice: 'tpm-tis-device',
    hostArchitecture: 'arm64',
  },
};

export function boardOf(architecture: ArchitectureName): Board {
  return boards[architecture];
}
