/** A file descriptor for `using`, which closes it at the end of the block. */
import { closeSync, openSync } from '../host/files.ts';

export function openScoped(file: string, flags: string, mode?: number) {
  const descriptor = openSync(file, flags, mode);
  return { descriptor, [Symbol.dispose]: () => closeSync(descriptor) };
}
