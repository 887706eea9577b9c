/** A Debian package as the lock file records it. */
import * as z from 'zod';

export const packageSchema = z.strictObject({
  name: z.string(),
  version: z.string(),
  architecture: z.string(),
  archive: z.enum(['debian', 'debian-security']),
  /** Relative to the mirror of the package's archive. */
  path: z.string(),
  sizeBytes: z.int().positive(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});

export type Package = Readonly<z.infer<typeof packageSchema>>;
export type ArchiveName = Package['archive'];
