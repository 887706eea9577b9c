/**
 * Runs the builder's Helm, Kustomize and Compose for a fleet: once for each distinct input, however many
 * sites share it.
 */
import { createCipheriv, hash, randomBytes } from 'node:crypto';
import { appendFileSync, closeSync, openSync, readSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { servedKubernetes } from '../../../../runtime/base/kubernetes-version.ts';
import { titleOf } from '../../../../runtime/components/manifests/objects/references.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { isDefinition, kindsWith } from '../../../builder/application/api-kinds.ts';
import { type ApplicationContext, atPlace } from '../../../builder/application/context.ts';
import { inNamespace } from '../../../builder/application/render/chart-objects.ts';
import type { Kustomize } from '../../../builder/application/render/kustomize.ts';
import { findNeighbours } from '../../../builder/application/render/lookup-copies.ts';
import type { Release, RenderedChart } from '../../../builder/application/render/render-chart.ts';
import { outputReader } from '../../../builder/application/render/run-renderer.ts';
import { operatorKind } from '../sops/decrypt-sops.ts';
import type { Composed, FleetCompose, renderForFleet } from './fleet-compose.ts';
import type { SiteImages } from './site-images.ts';

type Rendering = readonly ParsedManifest[];
export type RenderContext = Pick<
  ApplicationContext,
  'warn' | 'fault' | 'environment' | 'directory' | 'onStep'
>;

/** Further renderings are only in the spool. */
const maxInMemory = 16;

const keyOf = (inputs: unknown): string => hash('sha256', JSON.stringify(inputs), 'base64');

/** Its methods must not run at the same time. They reject with `BuildError`. */
export class Renderings implements Disposable {
  readonly #context: ApplicationContext;
  readonly #spool = new Spool();
  /** The one that was used last comes last. */
  readonly #recent = new Map<string, Rendering>();
  readonly #fetched = new Set<string>();
  readonly #lookedUp = new Map<string, readonly string[]>();
  readonly #wanted = new Map<string, Composed['wanted']>();
  #kustomize: Kustomize | undefined;

  constructor(context: ApplicationContext) {
    this.#context = context;
  }

  /** @param own the site's objects that come from no chart */
  async ofCharts(
    releases: readonly Omit<Release, 'asHelm' | 'earlier'>[],
    own: Rendering,
  ): Promise<Rendering> {
    const results = [];
    const lists: Rendering[] = [];
    for (const one of releases) {
      const release = {
        ...one,
        earlier: [...own, ...lists.flat()].filter(({ object }) => isDefinition(object)),
      };
      const { manifests, lookedUp } = await this.#ofChart(release);
      lists.push(manifests);
      results.push({ release, lookedUp });
    }
    for (const [index, { release, lookedUp }] of results.entries()) {
      const neighbours = findNeighbours(lookedUp, [...lists.toSpliced(index, 1).flat(), ...own]);
      if (neighbours !== null) await this.#ofChart({ ...release, neighbours });
    }
    return lists.flat();
  }

  async #ofChart(release: Omit<Release, 'asHelm'>): Promise<Omit<RenderedChart, 'pin'>> {
    const { chart, secrets, earlier, place, neighbours } = release;
    const kindsOf = (all: Rendering) => kindsWith(all.map(({ object }) => object));
    const key = keyOf([chart, secrets, servedKubernetes, earlier.length > 0 && kindsOf(earlier), neighbours]);
    const manifests = await this.#once(key, async () => {
      const { renderChart } = await import('../../../builder/application/render/render-chart.ts');
      const source = JSON.stringify([chart.repository, chart.chart, chart.version]);
      const asHelm = () => ({ value: chart.values, lineOf: () => 1 });
      // Later renderings take the chart from the cache, so all sites get the same one, with one download.
      const context = { ...this.#context, offline: this.#fetched.has(source) };
      const { manifests, lookedUp } = await atPlace(place, context, (inner) =>
        renderChart({ ...release, asHelm }, inner),
      );
      this.#lookedUp.set(key, lookedUp);
      this.#fetched.add(source);
      const kinds = kindsOf([...earlier, ...manifests]);
      return manifests.map((one) => inNamespace(one, chart.namespace, kinds));
    });
    return { manifests, lookedUp: this.#lookedUp.get(key) ?? [] };
  }

  async ofCompose(
    named: FleetCompose,
    target: Parameters<typeof renderForFleet>[1],
    images: SiteImages,
  ): Promise<Composed> {
    const key = keyOf([named, target]);
    const manifests = await this.#once(key, async () => {
      const composed = await (await import('./fleet-compose.ts')).renderForFleet(
        named,
        target,
        images,
        this.#context,
      );
      this.#wanted.set(key, composed.wanted);
      return composed.manifests;
    });
    return { manifests, wanted: this.#wanted.get(key)! };
  }

  ofKustomization(folder: string, place: string): Promise<Rendering> {
    return this.#once(keyOf(folder), () =>
      atPlace(place, this.#context, async (context) => {
        this.#kustomize ??= await (
          await import('../../../builder/application/render/kustomize.ts')
        ).openKustomize(context);
        const manifests = outputReader(place)(await this.#kustomize.build(folder));
        if (manifests.length === 0)
          context.fault(`${folder} has no objects: add "resources", or take it out.`);
        return manifests;
      }),
    );
  }

  [Symbol.dispose](): void {
    this.#spool[Symbol.dispose]();
  }

  async #once(key: string, render: () => Promise<Rendering>): Promise<Rendering> {
    const rendering = this.#recent.get(key) ?? (await this.#load(key, render));
    this.#recent.delete(key);
    this.#recent.set(key, rendering);
    if (this.#recent.size > maxInMemory) this.#recent.delete(this.#recent.keys().next().value!);
    return rendering;
  }

  async #load(key: string, render: () => Promise<Rendering>): Promise<Rendering> {
    let text = this.#spool.get(key);
    if (text === undefined) {
      const rendering = await render();
      for (const one of rendering) refuseEncrypted(one);
      text = JSON.stringify(rendering.map(({ object, placeOf }) => [object, placeOf()]));
      this.#spool.set(key, text);
    }
    return (JSON.parse(text) as [Manifest, string][]).map(([object, place]) => ({
      object,
      placeOf: () => place,
    }));
  }
}

/** Helm and Kustomize pass the ciphertext of SOPS on, which would replace the passwords of all sites. */
function refuseEncrypted({ object, placeOf }: ParsedManifest): void {
  const encoded = object.kind === 'Secret' ? Object.values(objectAt(object, 'data')) : [];
  const texts = [JSON.stringify(object), ...encoded.map((one) => Buffer.from(String(one), 'base64'))];
  if (object.kind !== operatorKind && texts.some((text) => text.includes('ENC[AES256_GCM,data:')))
    throw new BuildError(
      'recipe',
      `${placeOf()}: ${titleOf(object)} is still encrypted, because Helm and Kustomize cannot read files of SOPS: put the encrypted manifest or values beside application.yaml.`,
    );
}

/**
 * Keeps texts in a temporary file, because the renderings of 10,000 sites may not fit into memory. They can
 * contain Secrets, so they are encrypted with a key that only this process has.
 */
export class Spool implements Disposable {
  readonly #key = randomBytes(32);
  readonly #places = new Map<string, { readonly offset: number; readonly length: number }>();
  #descriptor: number | null = null;
  #size = 0;

  set(name: string, text: string): void {
    this.#descriptor ??= openNameless();
    const bytes = this.#crypt(gzipSync(text), this.#size);
    appendFileSync(this.#descriptor, bytes);
    this.#places.set(name, { offset: this.#size, length: bytes.length });
    this.#size += bytes.length;
  }

  get(name: string): string | undefined {
    const place = this.#places.get(name);
    if (place === undefined) return undefined;
    const bytes = Buffer.alloc(place.length);
    readSync(this.#descriptor!, bytes, 0, place.length, place.offset);
    return gunzipSync(this.#crypt(bytes, place.offset)).toString();
  }

  [Symbol.dispose](): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor);
  }

  /** In counter mode, one operation encrypts and decrypts. The offset gives each text its own counters. */
  #crypt(bytes: Buffer, offset: number): Buffer {
    const counter = Buffer.alloc(16);
    counter.writeBigUInt64BE(BigInt(offset));
    return createCipheriv('aes-256-ctr', this.#key, counter).update(bytes);
  }
}

/** The file goes away with the process, however that ends. */
function openNameless(): number {
  const file = path.join(os.tmpdir(), `trivet-${randomBytes(12).toString('hex')}`);
  const descriptor = openSync(file, 'ax+', 0o600);
  rmSync(file);
  return descriptor;
}
