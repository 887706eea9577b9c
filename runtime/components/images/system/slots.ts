/** Lists the container images in this machine's two slots. The helper reads the other slot. */

import path from 'node:path';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { type HelperError, type HelperRead, readFromHelper, type VeritySlot } from '../../../base/helper.ts';
import { existsSync } from '../../../base/host/files.ts';
import { messageOf } from '../../../base/message-of.ts';
import { earlierImagesOf, listingOf, readRootImages } from '../../../kubernetes/node/engine/root-images.ts';
import type { SlotState } from '../../../machine/updates/boot-state.ts';
import { hasFileSlots, readDevice, readImageFactsIfValid } from '../../../machine/updates/device.ts';
import { findOtherRoot } from '../../../machine/updates/other-slot/find-root.ts';
import { requireSigned } from '../../../machine/updates/other-slot/require-signed.ts';
import { digestSchema, parseJson } from '../manifest.ts';
import type { ImageSite } from '../site.ts';
import { canonicalName } from '../store/record.ts';

export interface SlotImage {
  /** The digest of its configuration, which identifies its content. */
  readonly id: string;
  readonly config: string;
  /** The version of its system. */
  readonly version: string;
  readonly place: Omit<HelperRead, 'operation'>;
}

export interface SlotImages {
  /** '' if the machine runs no image of Trivet. */
  readonly version: string;
  readonly state: SlotState;
  /** By the result of `canonicalName`, including aliases. */
  readonly images: ReadonlyMap<string, SlotImage>;
}

const emptySlot: SlotImages = { version: '', state: 'empty', images: new Map() };
const descriptionSchema = z.object({
  format: z.literal(1),
  reference: z.string(),
  aliases: z.array(z.string()).default([]),
  configDigest: digestSchema,
});
/** A slot that cannot be read counts as empty for this long. */
const retryMilliseconds = 30_000;

export class Slots {
  /** Why the other slot cannot be read; '' if it can. */
  #failure = '';
  readonly #site: ImageSite;
  #running: SlotImages | null = null;
  #listing = '';
  #listed: { readonly rootHash: string; readonly images: Promise<SlotImages['images']> } | null = null;
  #retryAt = Number.NEGATIVE_INFINITY;

  constructor(site: ImageSite) {
    this.#site = site;
  }

  running(): SlotImages {
    const folder = this.#site.config().containers.images;
    const listing = listingOf(folder);
    if (listing !== this.#listing) [this.#running, this.#listing] = [null, listing];
    this.#running ??= readFolder(folder, readImageFactsIfValid()?.version);
    return this.#running;
  }

  /** Never rejects. */
  async other(): Promise<SlotImages> {
    const { clock, log } = this.#site;
    if (clock.now() < this.#retryAt) return emptySlot;
    try {
      const other = await this.#readOther();
      this.#failure = '';
      return other;
    } catch (error) {
      if (this.#failure === '')
        log.warn({ error: messageOf(error) }, 'the container images of the other slot cannot be read');
      [this.#failure, this.#listed, this.#retryAt] = [
        messageOf(error),
        null,
        clock.now() + retryMilliseconds,
      ];
      return emptySlot;
    }
  }

  /** Makes `other` try again at once, because an update is changing the slot. */
  forgetFailure(): void {
    this.#retryAt = Number.NEGATIVE_INFINITY;
  }

  async #readOther(): Promise<SlotImages> {
    const folder = earlierImagesOf(this.#site.config().containers.images);
    if (hasFileSlots || existsSync(folder) || this.running().version === '') return readFolder(folder);
    const device = readDevice();
    const root = findOtherRoot(device);
    if (root === null) return emptySlot;
    const [{ state, verity, kernelImage }, version] = [root, root.version ?? ''];
    if (this.#listed?.rootHash !== verity.rootHash) {
      const images = requireSigned(kernelImage, device.paths.efiVariables).then(() =>
        listSlot(this.#site, verity, version),
      );
      this.#listed = { rootHash: verity.rootHash, images };
    }
    return { version, state, images: await this.#listed.images };
  }
}

function readFolder(folder: string, version = ''): SlotImages {
  const images = (existsSync(folder) ? readRootImages(folder).images : []).map(
    ({ name, config, directory }) => {
      const place = { path: path.dirname(directory) };
      return [
        canonicalName(name),
        { id: config.digest, config: Buffer.from(config.bytes).toString(), version, place },
      ] as const;
    },
  );
  return { version, state: 'good', images: new Map(images) };
}

async function listSlot({ config, signal }: ImageSite, slot: VeritySlot, version: string) {
  const { images: folder, helper } = config().containers;
  const listing = await text(
    readFromHelper({ operation: 'describeImages', path: folder, slot }, helper, signal),
  ).catch(
    // A system without container images lacks the folder.
    (error: HelperError) =>
      error.code === 'ENOENT' && error.message.startsWith(folder) ? '' : Promise.reject(error),
  );
  const images = new Map<string, SlotImage>();
  for (const fields = listing.split('\0'); fields.length > 3;) {
    const [entry = '', described = '', config = ''] = fields.splice(0, 3);
    const description = parseJson(described, descriptionSchema);
    if (description === null) continue;
    const image = {
      id: description.configDigest,
      config,
      version,
      place: { path: path.join(folder, entry), slot },
    };
    for (const name of [description.reference, ...description.aliases])
      images.set(canonicalName(name), image);
  }
  return images;
}
