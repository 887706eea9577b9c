/** Finds this computer's UEFI firmware by the descriptors beside QEMU (QEMU's docs/interop/firmware.json). */
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import type { Board, Firmware } from './board.ts';

const flash = z.object({ filename: z.string().refine(existsSync), format: z.literal('raw') });
const descriptor = z.object({
  'interface-types': z.array(z.string()).refine((types) => types.includes('uefi')),
  mapping: z.object({ executable: flash, 'nvram-template': flash }),
  targets: z.array(z.object({ architecture: z.string() })),
  features: z.array(z.string().refine((name) => name !== 'requires-smm' && name !== 'enrolled-keys')),
});

/** Returns the first firmware that starts unsigned images. */
export function findHostFirmware(board: Board, searchPath = process.env.PATH ?? ''): Firmware | null {
  for (const directory of searchPath.split(path.delimiter)) {
    if (!existsSync(path.join(directory, board.program))) continue;
    const cwd = path.join(directory, '../share/qemu/firmware');
    for (const name of globSync('*.json', { cwd }).sort()) {
      const found = readDescriptor(path.join(cwd, name));
      if (found?.targets.some(({ architecture }) => board.program === `qemu-system-${architecture}`))
        return {
          code: found.mapping.executable.filename,
          variables: found.mapping['nvram-template'].filename,
        };
    }
  }
  return null;
}

function readDescriptor(file: string): z.infer<typeof descriptor> | null {
  try {
    return descriptor.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return null;
  }
}
