/**
 * Stores the records of the local copy, each in an encrypted file of its own. So a change writes only one
 * small file, and a damaged file loses only one record. The README describes the format.
 */
import { createCipheriv, createDecipheriv, createHmac, hash, hkdfSync } from 'node:crypto';
import path from 'node:path';
import { wipeFile, writeFileDurablySoon } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { mkdir, open, rename, rm, writeFile } from '../../../base/host/async-files.ts';
import { existsSync, readFileSync } from '../../../base/host/files.ts';
import { randomBytes } from '../../../base/host/random.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';

const format = 'trivet-local-copy-1';
const saltName = 'salt';
const nonceBytes = 12;
const tagBytes = 16;

interface Keys {
  readonly ofContent: Buffer;
  readonly ofNames: Buffer;
}

export class CopyFiles {
  readonly #directory: string;
  readonly #secret: string;
  #keys: Keys | null = null;
  /** The records on disk. `value` saves the work of computing the digest again. */
  readonly #written = new Map<string, { value: unknown; readonly digest: string }>();
  /** The names of files that could not be read. */
  #unreadable: string[] = [];

  /** @param secret a text that only this node has, and only in this cluster */
  constructor(directory: string, secret: string) {
    this.#directory = directory;
    this.#secret = secret;
  }

  /** Returns all readable records. The next `save` removes the other files. */
  load(): Map<string, unknown> {
    const names = namesIn(this.#directory).filter((name) => name !== saltName);
    for (const name of names) {
      try {
        this.#keys ??= this.#deriveKeys(readFileSync(path.join(this.#directory, saltName), 'utf8'));
        const text = decrypt(this.#keys, name, readFileSync(path.join(this.#directory, name)));
        const [key, value] = parseJson(text) as [string, unknown];
        this.#written.set(key, { value, digest: hash('sha256', text) });
      } catch {
        this.#unreadable.push(name);
      }
    }
    if (this.#written.size === 0) this.#keys = null;
    return new Map([...this.#written].map(([key, { value }]) => [key, value]));
  }

  /**
   * Makes the files equal to `records`, and writes only those that differ. Await it before the next call.
   * @param mayWait tells which records may keep an older value on disk
   * @throws the file system's error
   */
  async save(records: ReadonlyMap<string, unknown>, mayWait: (key: string) => boolean): Promise<void> {
    this.#keys ??= await this.#create();
    const keys = this.#keys;
    // Remove first: this also works on a full disk, and a deleted pod must not start again.
    let hasChanged = await this.#removeOthers(keys, records);
    for (const [key, value] of records) {
      const before = this.#written.get(key);
      if (before !== undefined && (before.value === value || mayWait(key))) continue;
      const text = stringifyJson([key, value]);
      const digest = hash('sha256', text);
      if (before?.digest !== digest) {
        const name = nameOf(keys, key);
        const unfinished = path.join(this.#directory, 'new');
        await writeFile(unfinished, encrypt(keys, name, text), { mode: 0o600, flush: true });
        await rename(unfinished, path.join(this.#directory, name));
        hasChanged = true;
      }
      this.#written.set(key, { value, digest });
    }
    if (!hasChanged) return;
    await using directory = await open(this.#directory);
    await directory.sync();
  }

  /** Overwrites the salt first, so that deleted files cannot be decrypted either. */
  async erase(): Promise<void> {
    this.#keys = null;
    this.#written.clear();
    const salt = path.join(this.#directory, saltName);
    if (existsSync(salt)) wipeFile(salt);
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #removeOthers(keys: Keys, records: ReadonlyMap<string, unknown>): Promise<boolean> {
    const dropped = [...this.#written.keys()].filter((key) => !records.has(key));
    for (const name of [...this.#unreadable, ...dropped.map((key) => nameOf(keys, key))])
      await rm(path.join(this.#directory, name), { recursive: true, force: true });
    this.#unreadable = [];
    for (const key of dropped) this.#written.delete(key);
    return dropped.length > 0;
  }

  async #create(): Promise<Keys> {
    await mkdir(this.#directory, { mode: 0o700, recursive: true });
    const salt = randomBytes(32).toString('hex');
    await writeFileDurablySoon(path.join(this.#directory, saltName), salt);
    return this.#deriveKeys(salt);
  }

  #deriveKeys(salt: string): Keys {
    const bytes = Buffer.from(hkdfSync('sha256', this.#secret, salt, format, 64));
    return { ofContent: bytes.subarray(0, 32), ofNames: bytes.subarray(32) };
  }
}

function nameOf({ ofNames }: Keys, key: string): string {
  return createHmac('sha256', ofNames).update(key).digest('hex').slice(0, 32);
}

function encrypt({ ofContent }: Keys, name: string, text: string): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv('aes-256-gcm', ofContent, nonce).setAAD(Buffer.from(name));
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

function decrypt({ ofContent }: Keys, name: string, bytes: Buffer): string {
  const nonce = bytes.subarray(0, nonceBytes);
  const cipher = createDecipheriv('aes-256-gcm', ofContent, nonce, { authTagLength: tagBytes });
  cipher.setAAD(Buffer.from(name)).setAuthTag(bytes.subarray(-tagBytes));
  return Buffer.concat([cipher.update(bytes.subarray(nonceBytes, -tagBytes)), cipher.final()]).toString();
}
