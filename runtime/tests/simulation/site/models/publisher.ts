/** The owner of a site's software: builds signed versions, and serves them as an update source. */
import { createPublicKey, hash, sign } from 'node:crypto';
import type { ImageFacts } from '../../../../machine/updates/device.ts';
import { encodeHead, encodeManifest } from '../../../../machine/updates/format.ts';
import type { FileEntry } from '../../../../machine/updates/source/channel-index.ts';
import { signDocument } from '../../../../machine/updates/source/signed-document.ts';
import { makeRoot } from '../../../../machine/updates/source/testing/source-keys.ts';
import type { VersionKind } from '../history/plan.ts';
import { createHttpServer } from '../host/http.ts';
import { generateKeyPairSync } from '../host/random.ts';
import { dateNow } from '../host/time.ts';
import { current } from '../world/world.ts';

export const imageName = { name: 'shop', architecture: 'x86_64', target: 'cloud' } as const;

export interface Version {
  readonly name: string;
  readonly kind: VersionKind;
  /** An update file with a valid head, and without content. */
  readonly bytes: Buffer;
  readonly file: FileEntry;
  /** `uncertain`: a command has failed or has turned the site back, so the version may or may not arrive. */
  fate: 'wanted' | 'withdrawn' | 'uncertain';
  /** The application's last record when the version was released. */
  lastRecord: number;
  /** The orders that keep it from starting, and since when the site has known each. */
  readonly holds: Map<'pause' | 'pin' | 'withdrawal', number>;
}

export class Publisher {
  readonly computer = current().computer;
  readonly versions: Version[] = [];
  readonly #key = generateKeyPairSync('ed25519').privateKey;
  readonly #root = makeRoot(1, { root: [this.#key], index: this.#key, image: this.#key });

  constructor() {
    this.build('good');
    createHttpServer(({ url }, response) => {
      const body =
        url === '/stable.json'
          ? this.#index()
          : this.versions.find(({ file }) => url === `/${file.path}`)?.bytes;
      response.writeHead(body === undefined ? 404 : 200).end(body);
    }).listen(80);
  }

  get newest(): Version {
    return this.versions.at(-1)!;
  }

  get indexNumber(): number {
    return this.versions.length + this.versions.filter(({ fate }) => fate === 'withdrawn').length;
  }

  version(name: string): Version {
    return this.versions[Number(name) - 1]!;
  }

  build(kind: VersionKind): Version {
    const name = String(this.versions.length + 1);
    const digest = hash('sha256', '');
    const empty = { sizeBytes: 0, sha256: digest, frames: [], storedSha256: digest };
    const parts = (['root', 'verity', 'kernel'] as const).map((part) => ({ ...empty, kind: part }));
    const manifest = encodeManifest({
      format: 'trivet-update-1',
      ...imageName,
      version: name,
      rootHash: digest,
      parts,
    });
    const bytes = Buffer.concat([encodeHead(manifest, sign(null, manifest, this.#key)), manifest]);
    const sha256 = hash('sha256', bytes);
    const file = { path: `files/${sha256}.update`, sizeBytes: bytes.length, sha256 };
    this.versions.push({ name, kind, bytes, file, fate: 'wanted', lastRecord: 0, holds: new Map() });
    return this.newest;
  }

  imageFacts({ name }: Version, hasSource: boolean): ImageFacts {
    return {
      ...imageName,
      version: name,
      bootChain: 'systemd-boot',
      keys: 'operator',
      publicKey: createPublicKey(this.#key).export({ type: 'spki', format: 'pem' }).toString(),
      health: { seconds: 300 },
      ...(hasSource && { updateSource: `http://${this.computer.address}/`, updateRoot: this.#root }),
    };
  }

  #index(): string {
    const withdrawn = this.versions.filter(({ fate }) => fate === 'withdrawn');
    const index = {
      format: 'trivet-index-1',
      channel: 'stable',
      number: this.indexNumber,
      date: new Date(dateNow()).toISOString(),
      withdrawn: withdrawn.map(({ name }) => name),
      versions: this.versions
        .filter((one) => !withdrawn.includes(one))
        .map(({ name, file }) => ({ ...imageName, version: name, file })),
    };
    return JSON.stringify(signDocument(index, [this.#key]));
  }
}
