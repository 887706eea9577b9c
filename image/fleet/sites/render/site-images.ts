/** Pins the images that a site's objects name, and lists those that the site gets from the bucket. */
import type { FleetImage } from '../../../../runtime/components/fleet/format/images.ts';
import { canonicalName } from '../../../../runtime/components/images/store/record.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isReference, parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { type ArchitectureName, architectureOf } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { ApplicationContext } from '../../../builder/application/context.ts';
import { namedImages } from '../../../builder/application/named-images.ts';
import { pinImages } from '../../../builder/application/pin-images.ts';
import { usesOf } from '../../../builder/application/provide-images.ts';
import type { InspectedImage } from '../../../builder/containers/inspect-image.ts';
import { imageSchema } from '../../../builder/recipe/images-schema.ts';
import type { OwnerSecrets } from '../../../builder/secrets/owner-secrets.ts';
import type { UploadOptions } from '../images/add-images.ts';
import { FleetImages, type ImageOptions, type WantedImage } from '../images/fleet-images.ts';
import { byReference, chooseImages, type NamedImage, readImageList } from '../images/image-list.ts';

/** The fields about images, from all files `application.yaml` of one site. */
export interface ImageWishes {
  readonly architectures: readonly ArchitectureName[] | undefined;
  readonly pullImages: boolean | undefined;
  /** The entries of `images`. */
  readonly listed: readonly WantedImage[];
  /** The last of these files. */
  readonly file: string;
}

export function requireArchitectures(architectures: ImageWishes['architectures'], place: string) {
  if (architectures !== undefined) return architectures;
  throw new BuildError(
    'recipe',
    `${place}: its images need the "architecture" of the sites' recipe. Add a line such as "architecture: x86_64".`,
  );
}

export class SiteImages {
  readonly #context: ApplicationContext;
  readonly #supply: FleetImages;
  readonly #list: readonly NamedImage[];
  readonly #listed: ReadonlyMap<string, FleetImage>;
  /** The digests of the indexes that some site gets. */
  readonly #named = new Set<string>();

  constructor(context: ApplicationContext & ImageOptions, secrets: OwnerSecrets) {
    this.#context = context;
    this.#supply = new FleetImages(context, secrets);
    this.#list = readImageList(context.directory);
    this.#listed = byReference(this.#list);
  }

  /** Whether `trivet fleet image add` has uploaded the image. */
  isListed(name: string): boolean {
    return this.#listed.has(canonicalName(name));
  }

  /** Returns null for an image that the sites pull. */
  async inspect(
    name: string,
    wanted: WantedImage | undefined,
    architecture: ArchitectureName,
  ): Promise<InspectedImage | null> {
    const image = wanted ? await this.#supply.provide(wanted) : this.#listed.get(canonicalName(name));
    return image ? await this.#supply.inspect(image, architecture) : null;
  }

  /** @param composed the images that the site's Compose project adds */
  async pin(all: readonly ParsedManifest[], wishes: ImageWishes, composed: readonly WantedImage[]) {
    const pins = new Map<string, { tag: string } | { digest: string }>(
      this.#list.map(({ name, digest }) => [name, { digest }]),
    );
    const made: NamedImage[] = [];
    const provide = async (wanted: WantedImage): Promise<void> => {
      const { image } = wanted;
      const uses = image.node && usesOf(image, all);
      const found = await this.#supply.provide({ ...wanted, image: { ...image, ...(uses && { uses }) } });
      pins.set(
        image.reference,
        image.pull ? { digest: found.digest } : { tag: parseReference(found.name).tag! },
      );
      made.push(found);
    };
    for (const wanted of [...wishes.listed, ...composed]) await provide(wanted);
    if (wishes.pullImages) {
      const { file } = wishes;
      const architectures = requireArchitectures(wishes.architectures, `${file}: pullImages`);
      for (const { name, place, need } of namedImages(
        all,
        architectures.map((one) => architectureOf(one).debian),
      )) {
        if (need === 'possible' || !isReference(name) || parseReference(name).host === 'trivet.local')
          continue;
        const pull = canonicalName(name);
        if (pins.has(pull) || this.isListed(pull) || byReference(made).has(pull)) continue;
        await provide({
          image: imageSchema.parse({ pull }),
          place: place(),
          file,
          ship: [],
          architectures,
        }).catch((error) => {
          if (need === 'required' || !(error instanceof BuildError)) throw error;
          this.#context.warn(`${error.message}\n  This image is not uploaded, so each site must pull it.`);
        });
      }
    }
    const { manifests, unpinned } = pinImages(all, pins);
    // A Secret's text may only look like an image.
    for (const { name, manifest } of unpinned.filter((one) => one.manifest.object.kind !== 'Secret')) {
      if (this.isListed(name)) continue;
      const text = `${manifest.placeOf()}: ${name} cannot be pinned in this object, so it does not get the bucket's image. Upload that tag with "trivet fleet image add".`;
      if ('tag' in pins.get(name)!) throw new BuildError('recipe', text);
      this.#context.warn(text);
    }
    const objects = manifests.map(({ object }) => object);
    const images = chooseImages(new Map([...this.#listed, ...byReference(made)]), objects);
    for (const { index } of images) this.#named.add(index.digest);
    return { manifests, images };
  }

  /** Uploads the parts that the bucket lacks, of the images of all sites so far. Returns their bytes. */
  upload(options: UploadOptions): Promise<number> {
    return this.#supply.upload(this.#named, options);
  }
}
