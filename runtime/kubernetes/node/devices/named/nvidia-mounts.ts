/** Finds the files of NVIDIA's driver that a container needs beside the GPU, in the machine's own version. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { DeviceGrant } from '../device-grant.ts';

const libraries = ['cuda', 'nvidia-ml', 'nvidia-ptxjitcompiler', 'nvcuvid', 'nvidia-encode'];
const usualFolder = `/usr/lib/${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu`;

/**
 * The loaders of Debian and Ubuntu search the first folder in the container, and those of Red Hat the second.
 * So the container needs neither `ldconfig` nor a variable.
 */
export function nvidiaMounts(exists: (file: string) => boolean = existsSync): DeviceGrant['mounts'] {
  const mountsOf = (name: string, onMachine: readonly string[], inContainer: readonly string[]) => {
    const hostPath = onMachine.map((folder) => path.join(folder, name)).find((file) => exists(file));
    if (hostPath === undefined) return [];
    return inContainer.map((folder) => ({
      containerPath: path.join(folder, name),
      hostPath,
      readOnly: true,
    }));
  };
  const folders = [usualFolder, '/usr/lib64'];
  return [
    ...libraries.flatMap((name) =>
      mountsOf(`lib${name}.so.1`, [`${usualFolder}/nvidia/current`, ...folders], folders),
    ),
    ...mountsOf('nvidia-smi', ['/usr/lib/nvidia/current', '/usr/bin'], ['/usr/bin']),
  ];
}
