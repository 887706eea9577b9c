/** Finds the image for one architecture in an OCI layout. */
import * as z from 'zod';
import {
  type Descriptor,
  indexSchema,
  nameAnnotation,
} from '../../../runtime/base/image-archive/image-archive.ts';
import type { Architecture } from '../../base/architecture.ts';
import { type OciLayout, problem, readDocument } from './oci-layout.ts';

const part = z.object({ digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) });
const manifestSchema = z.object({ config: part, layers: z.array(part).nullable() });
/** The configuration of a signature or of another artifact names no platform. */
const platformSchema = z.object({
  os: z.string().default('unknown'),
  architecture: z.string().default('unknown'),
  variant: z.string().optional(),
});

type Manifest = z.infer<typeof manifestSchema>;

interface Candidate {
  readonly name: string;
  readonly platform: z.infer<typeof platformSchema>;
  /** Null if the image is for another platform. */
  readonly manifest: Manifest | null;
}

/** Images with these variants run on all processors of their architecture. */
export const basicVariants = ['', 'v1', 'v8'];

/** @throws BuildError `recipe` unless the layout has exactly one image for the architecture */
export async function chooseImage(
  layout: OciLayout,
  architecture: Architecture,
  lacksPlatform = (found: readonly string[], wanted: string) =>
    problem(layout.path, `its image is for ${found.join(', ') || 'no platform'}, not for ${wanted}`),
): Promise<Manifest> {
  const wanted = `linux/${architecture.debian}`;
  const all = await candidatesOf(layout, layout.manifests, wanted);
  const fitting = bestOf(all);
  const manifest = fitting[0]?.manifest ?? null;
  if (manifest === null)
    throw lacksPlatform([...new Set(all.map(({ platform }) => nameOf(platform)))], wanted);
  if (fitting.every((other) => other.manifest?.config.digest === manifest.config.digest)) return manifest;
  const names = fitting.map(({ name }) => name).join(', ');
  throw problem(layout.path, `it has several images (${names}): make an archive with one of them`);
}

async function candidatesOf(
  layout: OciLayout,
  descriptors: readonly Descriptor[],
  wanted: string,
): Promise<readonly Candidate[]> {
  const found: Candidate[] = [];
  for (const descriptor of descriptors) found.push(...(await examine(layout, descriptor, wanted)));
  return found;
}

async function examine(
  layout: OciLayout,
  descriptor: Descriptor,
  wanted: string,
): Promise<readonly Candidate[]> {
  const { annotations, digest, platform: listed } = descriptor;
  const name = annotations?.[nameAnnotation] ?? digest;
  if (listed !== undefined && nameOf(listed) !== wanted) return [{ name, platform: listed, manifest: null }];
  const document = await readDocument(layout, descriptor, z.union([manifestSchema, indexSchema]));
  if ('layers' in document) {
    const platform = { ...listed, ...(await readDocument(layout, document.config, platformSchema)) };
    return [{ name, platform, manifest: nameOf(platform) === wanted ? document : null }];
  }
  // An index is one image, so its first fitting entry counts. `docker save` keeps the whole index, but only
  // the manifests that it has pulled.
  const present = document.manifests.filter(({ digest }) => layout.find(digest) !== null);
  const inner = await candidatesOf(layout, present, wanted);
  const [best] = bestOf(inner);
  return best === undefined ? inner : [{ ...best, name }];
}

function bestOf(all: readonly Candidate[]): readonly Candidate[] {
  const fitting = all.filter(({ manifest }) => manifest !== null);
  const basic = fitting.filter(({ platform }) => basicVariants.includes(platform.variant ?? ''));
  return basic.length > 0 ? basic : fitting;
}

function nameOf({ os, architecture }: Candidate['platform']): string {
  return `${os}/${architecture}`;
}
