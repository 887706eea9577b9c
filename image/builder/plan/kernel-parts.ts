/** The parts that `kernel.drivers` and `kernel.reservedCpus` add to an image. Pure. */
import { reservedCpusFile } from '../../../runtime/kubernetes/node/cpus/reserved-cpus.ts';
import type { Architecture } from '../../base/architecture.ts';
import type { Recipe } from '../recipe/schema.ts';
import { type OptionalParts, wantedBy } from './optional-parts.ts';

type Kernel = Recipe['kernel'];

const nvidiaDrivers = ['nvidia-kernel-dkms', 'nvidia-open-kernel-dkms'];
/** Containers get these libraries from the machine, because they must have the version of the driver. */
const nvidiaPackages = [
  'firmware-nvidia-gsp',
  'nvidia-modprobe',
  'nvidia-smi',
  'libcuda1',
  'libnvidia-ml1',
  'libnvidia-ptxjitcompiler1',
  'libnvcuvid1',
  'libnvidia-encode1',
];

function hasNvidiaDriver({ drivers }: Kernel): boolean {
  return nvidiaDrivers.some((name) => drivers.includes(name));
}

/** The image takes these packages without their dependencies, which serve only the compilation. */
export function driverPackagesOf(kernel: Kernel): readonly string[] {
  const named = kernel.drivers.filter((driver) => typeof driver === 'string');
  return [...new Set([...named, ...(hasNvidiaDriver(kernel) ? nvidiaPackages : [])])];
}

export function nvidiaParts(kernel: Kernel, { multiarch }: Architecture): OptionalParts {
  if (!hasNvidiaDriver(kernel)) return {};
  const unit = 'trivet-nvidia.service';
  const content = `# NVIDIA's driver leaves its files in /dev to these programs. They fail on a machine without such a GPU.
[Unit]
Description=Device files of NVIDIA's GPUs
After=trivet-modules.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-/usr/lib/nvidia/current/nvidia-smi --list-gpus
ExecStart=-/usr/bin/nvidia-modprobe --unified-memory --create-nvidia-device-file=0
TimeoutSec=90s
`;
  // Debian's installation scripts would create these links.
  const links = ['libcuda.so.1', 'libnvcuvid.so.1', 'libnvidia-ml.so.1'].map((name) => ({
    path: `/usr/lib/${multiarch}/${name}`,
    target: `nvidia/current/${name}`,
  }));
  return {
    components: ['contrib', 'non-free', 'non-free-firmware'],
    settings: [{ path: `/usr/lib/systemd/system/${unit}`, content }],
    links: [...links, wantedBy('multi-user.target', unit)],
  };
}

/**
 * Returns words for the kernel's command line. The real-time kernel would not call the firmware. It would
 * then lack the keys of Secure Boot for modules, and the variable that asks for a factory reset.
 */
export function kernelWordsOf(kernel: Kernel): readonly string[] {
  return [...(kernel.flavour === 'rt' ? ['efi=runtime'] : []), ...reservedCpuWords(kernel)];
}

function reservedCpusOf({ reservedCpus, flavour }: Kernel): number {
  return reservedCpus ?? (flavour === 'rt' ? 1 : 0);
}

/**
 * Keeps the system's processes on the first CPUs. It uses cgroups, because pods would inherit the affinity
 * that `CPUAffinity=` gives to containerd.
 */
export function reservedCpuParts(kernel: Kernel): OptionalParts {
  const count = reservedCpusOf(kernel);
  if (count === 0) return {};
  const limit = (unit: string, section: string) => ({
    path: `/usr/lib/systemd/system/${unit}.d/cpus.conf`,
    content: `[${section}]\nAllowedCPUs=0-${count - 1}\n`,
  });
  const forAgent = { path: reservedCpusFile, content: `${count}\n` };
  return { settings: [limit('init.scope', 'Scope'), limit('system.slice', 'Slice'), forAgent] };
}

/**
 * Keeps interrupts on the first CPUs. `nohz_full` does the same for work queues and timers. The
 * kernel reads `N` as its last CPU, so one image fits machines of any size.
 */
function reservedCpuWords(kernel: Kernel): readonly string[] {
  const count = reservedCpusOf(kernel);
  if (count === 0) return [];
  return [`irqaffinity=0-${count - 1}`, `nohz_full=${count}-N`, `isolcpus=managed_irq,${count}-N`];
}
