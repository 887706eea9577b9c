/** Renders the field `compose` of a fleet's `application.yaml`. It adds neither images nor addons. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ComposeSite } from '../../../builder/application/compose/convert/conversion.ts';
import { type ImageSupply, renderCompose } from '../../../builder/application/compose/render-compose.ts';
import type { RecipeCompose } from '../../../builder/recipe/compose-schema.ts';

export interface FleetCompose {
  readonly compose: RecipeCompose;
  readonly place: string;
  readonly directory: string;
  readonly ship: readonly string[];
}

const images: ImageSupply = {
  // This variant is linked statically.
  toolsImage: 'docker.io/library/busybox:1.37.0-musl',
  buildsImages: false,
  inlineBytes: 700 * 1024,
  ofContent: () => null,
  ofService: async (conversion, key, service) => {
    const { image, build } = service;
    const at = ['services', key];
    if (image === undefined)
      conversion.refuse(
        [...at, 'build'],
        'a fleet builds no images. Add "image" with a tag, build it, and run "trivet fleet image add".',
      );
    else if (!/[:@][^/]+$/.test(image) || image.endsWith(':latest'))
      conversion.warn(
        [...at, 'image'],
        'each site gets what this tag means at its pull, and cannot go back. Name a version or a digest.',
      );
    else if (build !== undefined)
      conversion.warn(
        [...at, 'build'],
        `has no effect in a fleet. Push ${image}, or run "trivet fleet image add".`,
      );
    return service;
  },
};

export async function renderForFleet(
  named: FleetCompose,
  site: Omit<ComposeSite, 'namespace'>,
  { warn, directory }: { readonly warn: (text: string) => void; readonly directory: string },
): Promise<readonly ParsedManifest[]> {
  // Colleagues and CI jobs must publish the same objects, so the shell has no say.
  const fixed = { name: 'fleet', images, shell: {}, privatePaths: [], fleetDirectory: directory };
  return (await renderCompose({ ...named, ...fixed, site, warn })).manifests;
}
