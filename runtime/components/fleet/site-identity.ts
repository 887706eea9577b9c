/**
 * Finds the site's key: in its Secret, or else in this machine's configuration. Keeps a copy on disk, so that
 * the machine can report after a restart without a quorum.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, wipeFile } from '../../base/files/durable.ts';
import { within } from '../../base/within.ts';
import { siteKeyFile } from '../../config/member-file.ts';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import type { ComponentContext } from '../component.ts';
import { Bucket } from './bucket/bucket.ts';
import { keySecretOf, parseSiteKey, type SiteKey } from './format/site-key.ts';
import { keyRef, readAccepted } from './own-objects.ts';

export interface Site {
  readonly key: SiteKey;
  readonly bucket: Bucket;
}

const limitMilliseconds = 5_000;

export class SiteIdentity {
  /** Null without a valid key. */
  site: Site | null = null;
  readonly #context: ComponentContext;
  readonly #client: ApiClient;
  readonly #files: CopyFiles;
  #text = '';
  #readers: readonly string[] | null;
  #saving = Promise.resolve();

  constructor(context: ComponentContext, client: ApiClient) {
    const { clusterId, privateKey } = context.credentials();
    const { dataDirectory } = context.config();
    this.#context = context;
    this.#client = client;
    this.#files = new CopyFiles(path.join(dataDirectory, 'fleet'), `${clusterId} ${privateKey}`);
    const kept = this.#files.load();
    this.#readers = (kept.get('readers') ?? null) as readonly string[] | null;
    this.#use(String(kept.get('key') || this.#ownKey()));
  }

  /** The keys for which reports are encrypted. */
  get readers(): readonly string[] {
    const operators = this.#context.config().operators.map(({ key }) => key);
    return [...(this.#readers ?? this.site?.key.readers ?? []), ...operators];
  }

  waitsFor(): string | null {
    if (this.site !== null) return null;
    return this.#text === ''
      ? 'The site has no key: make one with trivet fleet add, and give it to the cluster with kubectl apply.'
      : 'The site’s key is damaged: apply its site-key.yaml again with kubectl.';
  }

  /** Keeps the known key if the API does not answer. On a full disk, the next call saves it again. */
  async refresh(): Promise<void> {
    const { serving, members, signal } = this.#context;
    if (members.ownRole() === 'refused') return await this.erase();
    if (serving.obstacle !== null) return;
    await within(limitMilliseconds, this.#read()).catch(() => {});
    if (signal.aborted) return;
    const records = new Map(Object.entries({ key: this.#text, readers: this.#readers }));
    this.#saving = this.#files.save(records, () => false).catch(() => {});
    await this.#saving;
  }

  async erase(): Promise<void> {
    this.#use('');
    await this.#saving;
    await this.#files.erase();
  }

  async #read(): Promise<void> {
    const secret = await this.#client.find(keyRef);
    const stored = Buffer.from(stringAt(secret, 'data', 'siteKey'), 'base64')
      .toString()
      .trim();
    this.#use(secret === null ? this.#ownKey() : stored);
    const file = siteKeyFile(this.#context.config().dataDirectory);
    if (secret !== null && this.site !== null && existsSync(file)) wipeFile(file);
    // The Secret gives the key to machines that join later without a bundle.
    if (secret === null && this.site !== null) await this.#client.create(keyRef, keySecretOf(this.site.key));
    this.#readers = (await readAccepted(this.#client, this.site?.key ?? null))?.readers ?? null;
  }

  #ownKey(): string {
    const { cluster, dataDirectory } = this.#context.config();
    return cluster.siteKey ?? readTextIfPresent(siteKeyFile(dataDirectory)) ?? '';
  }

  #use(text: string): void {
    if (text === this.#text) return;
    const key = parseSiteKey(text);
    this.#text = text;
    this.site = key && { key, bucket: new Bucket(key.bucket, key.credential, this.#context) };
  }
}
