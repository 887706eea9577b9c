/** The manifests and indexes that a registry serves, in the formats of OCI and Docker. Pure. */
import * as z from 'zod';
import { digestPattern } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { notARegistry } from '../../../runtime/kubernetes/node/registries/send.ts';
import { BuildError } from '../../base/build-error.ts';

export const manifestTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
];

const part = z.object({
  mediaType: z.string().default(''),
  digest: z.string().regex(digestPattern),
  size: z.int().nonnegative(),
  platform: z.object({ os: z.string(), architecture: z.string(), variant: z.string().optional() }).optional(),
});
const schema = z.union([
  z.object({ config: part, layers: z.array(part).nullable() }),
  z.object({ manifests: z.array(part) }),
]);

export type RegistryManifest = z.infer<typeof schema>;

export function parseManifest(bytes: Buffer): RegistryManifest {
  try {
    return schema.parse(JSON.parse(bytes.toString()));
  } catch {
    if (!bytes.includes('"fsLayers"')) throw new BuildError('registry', notARegistry().message);
    throw new BuildError(
      'registry',
      'it has Docker’s obsolete schema 1: convert it with "skopeo copy --format oci".',
    );
  }
}
