/** Renders the field `compose` of a fleet's `application.yaml`, with the images that a recipe would have. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ComposeSite } from '../../../builder/application/compose/convert/conversion.ts';
import { type ImageInspector, RecipeImages } from '../../../builder/application/compose/recipe-images.ts';
import { renderCompose } from '../../../builder/application/compose/render-compose.ts';
import type { ApplicationContext } from '../../../builder/application/context.ts';
import type { RecipeCompose } from '../../../builder/recipe/compose-schema.ts';
import type { WantedImage } from '../images/fleet-images.ts';
import { type ImageWishes, requireArchitectures, type SiteImages } from './site-images.ts';

export interface FleetCompose extends Pick<WantedImage, 'file' | 'ship' | 'place'> {
  readonly compose: RecipeCompose;
  readonly directory: string;
}

export interface Composed {
  readonly manifests: readonly ParsedManifest[];
  /** The images that the project adds to those of the wishes. */
  readonly wanted: readonly WantedImage[];
}

/** Larger files would not fit into a site's configuration together with the rest, and go into images. */
const inlineBytes = 700 * 1024;

export async function renderForFleet(
  named: FleetCompose,
  { site, wishes }: { readonly site: Omit<ComposeSite, 'namespace'>; readonly wishes: ImageWishes },
  supply: SiteImages,
  context: ApplicationContext,
): Promise<Composed> {
  const { file, ship, place, directory } = named;
  const { listed, pullImages } = wishes;
  const architectures = requireArchitectures(wishes.architectures, place);
  const wantedOf = (image: WantedImage['image'], at: string): WantedImage =>
    listed.find((one) => one.image.reference === image.reference) ?? {
      image,
      place: at,
      file,
      ship,
      architectures,
    };
  const inspector: ImageInspector = {
    has: (name) => supply.isListed(name),
    inspect: (name, image, at) => supply.inspect(name, image && wantedOf(image, at), architectures[0]!),
  };
  const recipe = { images: listed.map(({ image }) => image), architecture: architectures, ship };
  const located = {
    recipe,
    written: { pullImages },
    placeOf: (_: string, index: number) => listed[index]!.place,
  };
  const images = new RecipeImages(located, null, { ...context, directory }, { inspector, inlineBytes });
  // Colleagues and CI jobs must publish the same objects, so the shell has no say.
  const fixed = { name: 'fleet', shell: {}, privatePaths: [], fleetDirectory: context.directory };
  const { manifests } = await renderCompose({ ...named, ...fixed, images, site, warn: context.warn });
  images.addTools(manifests, place);
  const added = images.entries.slice(listed.length);
  return {
    manifests,
    wanted: added.map(({ image, built, place: at }) =>
      wantedOf({ ...image, ...(built && { build: built }) }, at),
    ),
  };
}
