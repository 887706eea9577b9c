/**
 * Finds the site's key: in its Secret, or else in this machine's configuration. Keeps a copy on disk, so that
 * the machine can report after a restart without a quorum. A newer key goes into both places.
 */
import { isDeepStrictEqual } from 'node:util';
import { readTextIfPresent, wipeFile, writeFileDurably } from '../../base/files/durable.ts';
import { existsSync } from '../../base/host/files.ts';
import { within } from '../../base/within.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { siteKeyFile } from '../../config/member-file.ts';
import { FleetError } from '../../machine/updates/source/fleet-error.ts';
import { Bucket, contentOf } from '../bucket/bucket.ts';
import { Pace } from '../bucket/pace.ts';
import { replaceFile } from '../bucket/replace-file.ts';
import type { ComponentContext } from '../component.ts';
import { copyFilesOf } from '../containers/start.ts';
import { readFirstStart } from '../first-start.ts';
import { secretText } from '../own-secret.ts';
import { handoverSchema, type KeyState } from './format/handover.ts';
import { idOf, type ReaderKey } from './format/keys.ts';
import { maxFileBytes, pathOf } from './format/layout.ts';
import { keySecretOf, parseSiteKey, type SiteKey } from './format/site-key.ts';
import { type Preface, prefaceOf, readSigned, serialOf } from './format/trust.ts';
import { learnPreface, mergeKeys, withNewAccess, withNewSeed } from './keys/advance-key.ts';
import { machineKeyFile, openMachineKey } from './keys/machine-key.ts';
import type { SiteAccess } from './keys/site.ts';
import { fetchKeys } from './orders/fetch-order.ts';
import { keyRef, readAccepted } from './own-objects.ts';

export type { SiteAccess };

const limitMilliseconds = 5_000;

export class SiteIdentity {
  /** Null without a valid key. */
  site: SiteAccess | null = null;
  readonly #context: ComponentContext;
  readonly #files;
  readonly #polls: Pace;
  readonly #trials: Pace;
  #machineKey: ReaderKey | null = null;
  #text = '';
  /** The last key that was seen on the disk or in the Secret. */
  #durable: SiteKey | null = null;
  #readers: readonly string[] | null;
  #saving = Promise.resolve();

  constructor(context: ComponentContext) {
    this.#context = context;
    this.#files = copyFilesOf(context, 'fleet');
    const intervalSeconds = () => addonSettings(context.config(), 'fleet').intervalSeconds;
    this.#polls = new Pace(context.clock, intervalSeconds);
    this.#trials = new Pace(context.clock, intervalSeconds);
    const kept = this.#files.load();
    this.#readers = (kept.get('readers') ?? null) as readonly string[] | null;
    this.#use(String(kept.get('key') || this.#ownKey()));
    this.#durable = this.site?.key ?? null;
  }

  /** The keys for which reports are encrypted. Once the fleet has a list of people, only that counts. */
  get readers(): readonly string[] {
    if (this.site !== null && serialOf(this.site.key.trust) > 0) return this.site.key.readers;
    const operators = this.#context.config().operators.map(({ key }) => key);
    return [...(this.#readers ?? this.site?.key.readers ?? []), ...operators];
  }

  /** This machine's part of the report. It confirms only what outlasts a power cut. */
  keyState(): KeyState {
    const { key, keeper } = this.site ?? {};
    const [name, own] = [this.#context.nodeName(), this.#machineKey?.publicKey];
    const durable = this.#durable;
    const isTrying = (key?.accessNumber ?? 0) < (key?.handover?.access?.number ?? 0);
    const unsaved =
      key?.text === durable?.text ? null : `${name} cannot save the new keys yet: check its disk.`;
    return {
      serial: durable ? serialOf(durable.trust) : 0,
      seed: durable?.seedNumber ?? 0,
      access: durable?.accessNumber ?? 0,
      machines: name && own ? [{ name, key: own }] : [],
      problem: isTrying ? this.#trials.problem : unsaved,
      denied: [...(keeper?.denied ?? [])].sort(),
    };
  }

  details(): readonly string[] {
    return this.keyState().machines.map(({ name, key }) => `${name} has the machine key ${idOf(key)}`);
  }

  waitsFor(): string | null {
    if (this.site !== null) return null;
    return this.#text === ''
      ? 'The site has no key: make one with trivet fleet add, and give it to the cluster with kubectl apply.'
      : 'The site’s key is damaged: apply its site-key.yaml again with kubectl.';
  }

  /** Keeps the known key if the API does not answer. On a full disk, the next call saves it again. */
  async refresh(): Promise<void> {
    const { serving, members, config } = this.#context;
    if (members.ownRole() === 'refused') return await this.erase();
    this.#machineKey ??= openMachineKey(config().dataDirectory);
    if (serving.obstacle === null) await within(limitMilliseconds, this.#read()).catch(() => {});
    this.#saving = this.#saving.then(() => this.#save()).catch(() => {});
    await this.#saving;
  }

  /** Changes to a new credential or bucket once it works. Without a quorum, also looks for new keys. */
  async follow(site: SiteAccess): Promise<void> {
    if (this.#context.members.known() === null)
      await this.#polls.run(site, async () => void (await fetchKeys(site)));
    const key = this.#machineKey === null ? site.key : withNewAccess(site.key, this.#machineKey);
    if (key === site.key) return;
    await this.#trials.run(site, async () => {
      await tryAccess(key, { old: site.bucket, next: new Bucket(key.bucket, key.credential, this.#context) });
      await this.#change((latest) => mergeKeys(latest, key));
    });
  }

  /** Call this before a restore, in case the machine has joined without a bundle. */
  keepForNextCluster(): void {
    writeFileDurably(siteKeyFile(this.#context.config().dataDirectory), this.#text);
  }

  /** A machine that stays a member keeps its machine key, because the fleet has pinned that. */
  async erase(): Promise<void> {
    this.#use('');
    await this.#saving;
    await this.#files.erase();
    const file = machineKeyFile(this.#context.config().dataDirectory);
    if (this.#context.members.ownRole() !== 'refused' || !existsSync(file)) return;
    this.#machineKey = null;
    wipeFile(file);
  }

  async #save(): Promise<void> {
    const records = new Map(Object.entries({ key: this.#text, readers: this.#readers }));
    const key = this.site?.key ?? null;
    if (this.#context.signal.aborted) return;
    await this.#files.save(records, () => false);
    this.#durable = key;
  }

  async #change(change: (key: SiteKey) => SiteKey): Promise<SiteKey | null> {
    const before = this.site;
    if (before !== null) this.#use(this.#withNewSeed(change(before.key)).text);
    if (this.site !== before) await this.refresh();
    return this.site?.key ?? null;
  }

  #withNewSeed(key: SiteKey): SiteKey {
    return this.#machineKey === null ? key : withNewSeed(key, this.#machineKey);
  }

  async #read(): Promise<void> {
    const secret = await this.#context.client.find(keyRef);
    const stored = secretText(secret, 'siteKey').trim();
    const [text, own] = [secret === null ? this.#ownKey() : stored, this.site?.key ?? null];
    // A damaged or deleted Secret must not erase a rotated key, because no operator has a copy of it.
    const rotated = own?.handover ? own : null;
    const found = text === this.#text ? own : (parseSiteKey(text) ?? rotated);
    this.#use(found === null ? text : this.#withNewSeed(mergeKeys(found, own)).text);
    if (this.#text === stored) this.#durable = this.site?.key ?? null;
    const file = siteKeyFile(this.#context.config().dataDirectory);
    // The copy on disk is for this cluster only, and a restore brings the Secret of the replaced site.
    const isStored = this.site !== null && this.#text === stored;
    if (isStored && existsSync(file) && (await readFirstStart(this.#context.client)) === 'started')
      wipeFile(file);
    // The Secret gives the key to machines that join later without a bundle.
    if (secret === null && this.site !== null)
      await this.#context.client.create(keyRef, keySecretOf(this.site.key));
    if (secret !== null && this.site !== null && this.#text !== stored) {
      // After a conflict with another machine, the next call merges again.
      const metadata = { resourceVersion: secret.metadata.resourceVersion };
      await this.#context.client.patch(keyRef, {
        kind: 'merge',
        body: { metadata, data: { siteKey: btoa(this.#text) } },
      });
    }
    this.#readers = (await readAccepted(this.#context.client, this.site?.key ?? null))?.readers ?? null;
  }

  #ownKey(): string {
    const { cluster, dataDirectory } = this.#context.config();
    return cluster.siteKey ?? readTextIfPresent(siteKeyFile(dataDirectory)) ?? '';
  }

  #use(text: string): void {
    if (text === this.#text) return;
    const key = parseSiteKey(text);
    this.#text = text;
    this.site = key && this.#siteOf(key);
  }

  #siteOf(key: SiteKey): SiteAccess {
    const accessOf = ({ origin, bucket, credential }: SiteKey) => [origin, bucket, credential];
    // The present bucket knows the server's time.
    const same = this.site && isDeepStrictEqual(accessOf(this.site.key), accessOf(key)) ? this.site : null;
    const learn = (preface: Preface | null) =>
      this.#change((latest) => (preface ? learnPreface(latest, preface) : latest));
    return {
      key,
      bucket: same?.bucket ?? new Bucket(key.bucket, key.credential, this.#context),
      keeper: { learn, tags: { learned: '', request: '' }, denied: new Set() },
    };
  }
}

/**
 * Tries a new credential or bucket, before the site lets go of the old one. Rejects unless the site could
 * take orders and report with `next`.
 */
async function tryAccess(
  key: SiteKey,
  { old, next }: Readonly<Record<'old' | 'next', Bucket>>,
): Promise<void> {
  const get = (kind: 'configuration' | 'report') =>
    next.send({ method: 'GET', path: pathOf(kind, key.name), maxBytes: maxFileBytes[kind] });
  const { handover } = prefaceOf(contentOf(await get('configuration')));
  if (readSigned(handover, handoverSchema, key.fleetKey)?.access?.number !== key.accessNumber)
    throw new FleetError('The configuration in the bucket has other keys: trivet fleet keys sync');
  // The site's policy allows no file for trials, so the last report is written once more.
  const [path, found] = [pathOf('report', key.name), await get('report')];
  const report =
    found.status === 200 ? found.body : await old.get(path, maxFileBytes.report).catch(() => null);
  await replaceFile(next, path, report ?? Buffer.alloc(0), found);
}
