/** The end of a package, which is the executable, an update file, and this trailer (`formats.md`). Pure. */
import * as z from 'zod';
import { orNull } from '../../base/or-null.ts';

const magic = Buffer.from('TRIVETPK', 'latin1');
export const trailerBytes = 512;

const trailerSchema = z.object({ updateOffset: z.int().min(0), publicKey: z.string() });
export type PackageTrailer = z.infer<typeof trailerSchema>;

export function encodeTrailer(trailer: PackageTrailer): Buffer {
  return Buffer.concat([Buffer.from(JSON.stringify(trailer).padEnd(trailerBytes - magic.length)), magic]);
}

/** Returns null if these last bytes of a file are not those of a package. */
export function decodeTrailer(bytes: Buffer): PackageTrailer | null {
  if (!magic.equals(bytes.subarray(trailerBytes - magic.length))) return null;
  return orNull(() =>
    trailerSchema.parse(JSON.parse(bytes.toString('utf8', 0, trailerBytes - magic.length))),
  );
}
