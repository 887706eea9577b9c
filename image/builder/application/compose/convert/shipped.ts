/** Turns the project's files into ConfigMaps, Secrets or container images. Pure. */
import { hash } from 'node:crypto';
import path from 'node:path';
import { objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { variablesName } from '../../../secrets/private-files.ts';
import type { KeyPath } from '../load/model.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';

export interface LocalFile {
  /** Relative to the mounted folder; '' for a single file. */
  readonly path: string;
  readonly bytes: Buffer;
  readonly mode: number;
}

/** Whether only the owner can read a file. */
export function isPrivateMode(mode: number): boolean {
  return (mode & 0o044) === 0;
}

/** Small content travels in the manifests, and large content in an image. */
export type LocalContent = { readonly files: readonly LocalFile[] } | { readonly image: string };

/** Either a pod's volume, or an image, that has the content at `contentName`. */
export type Delivery = ShippedVolume | { readonly image: string };

export interface ShippedVolume {
  readonly volume: object;
  /** Whether a file cannot be read by all users. */
  readonly needsOwner: boolean;
}

export const contentName = 'content';

export class Shipping {
  readonly #conversion: Conversion;
  readonly #contents: ReadonlyMap<string, LocalContent>;
  readonly #names = new Set<string>();

  /** @param contents by their absolute paths */
  constructor(conversion: Conversion, contents: ReadonlyMap<string, LocalContent>) {
    this.#conversion = conversion;
    this.#contents = contents;
  }

  ofPath(at: KeyPath, localPath: string): Delivery {
    const content = this.#contents.get(localPath) ?? { files: [] };
    if ('image' in content) return content;
    const title = path.relative(this.#conversion.loaded.directory, localPath);
    return this.#pack(at, `files-${title}`, content.files, variablesName.test(path.basename(localPath)));
  }

  /** Returns the volume of a secret or config. @param mode replaces the file's own */
  ofDefinition(section: 'secrets' | 'configs', key: string, mode: number | undefined): ShippedVolume {
    const { name, external, file, environment, content = '' } = this.#conversion.project[section][key]!;
    const at = [section, key];
    if (external)
      return volumeOf(section === 'secrets', objectName(name), [
        { key: 'value', path: '', mode: mode ?? 0o444 },
      ]);
    const inline = { files: [{ path: '', bytes: Buffer.from(content), mode: 0o444 }] };
    const found = file === undefined ? inline : (this.#contents.get(file) ?? inline);
    if ('image' in found) this.#conversion.refuse(at, 'the file is too large. Use a read-only bind mount.');
    const files = 'image' in found ? [] : found.files;
    const isSecret =
      section === 'secrets' ||
      environment !== undefined ||
      this.#conversion.loaded.isFromVariable([...at, 'content']) ||
      files.some((one) => isPrivateMode(one.mode));
    return this.#pack(
      at,
      key,
      files.map((one) => ({ ...one, mode: mode ?? one.mode })),
      isSecret,
    );
  }

  /**
   * The name has a hash of the content. So a change replaces the pods, and the pods of the previous release
   * keep their files.
   */
  #pack(at: KeyPath, title: string, files: readonly LocalFile[], mustBeSecret: boolean): ShippedVolume {
    const isSecret =
      mustBeSecret || files.some(({ bytes, mode }) => isPrivateMode(mode) || bytes.includes('PRIVATE KEY'));
    const entries = files.map((file, index) => {
      const base = (path.posix.basename(file.path) || 'value').replace(/[^\w.-]+|^\.+/g, '_').slice(-100);
      const text = file.bytes.toString();
      const isText = !text.includes('\0') && Buffer.from(text).equals(file.bytes);
      const key = files.length === 1 ? base : `${index}-${base}`;
      return { ...file, key, isText, value: isText ? text : file.bytes.toString('base64') };
    });
    const dataOf = (isText: boolean) =>
      unlessEmpty(
        Object.fromEntries(
          entries.filter((one) => one.isText === isText).map(({ key, value }) => [key, value]),
        ),
      );
    const fields = isSecret
      ? { stringData: dataOf(true), data: dataOf(false) }
      : { data: dataOf(true), binaryData: dataOf(false) };
    const name = `${objectName(title)}-${hash('sha256', JSON.stringify(fields)).slice(0, 10)}`;
    const kind = isSecret ? 'Secret' : 'ConfigMap';
    if (!this.#names.has(`${kind} ${name}`)) this.#conversion.add(at, 'v1', kind, { name }, fields);
    this.#names.add(`${kind} ${name}`);
    return volumeOf(isSecret, name, entries);
  }
}

function volumeOf(
  isSecret: boolean,
  name: string,
  files: readonly { readonly key: string; readonly path: string; readonly mode: number }[],
): ShippedVolume {
  const items = files.map(({ key, path: relative, mode }) => ({
    key,
    path: path.posix.join(contentName, relative),
    mode: mode === 0o644 ? undefined : mode & 0o777,
  }));
  return {
    volume: isSecret ? { secret: { secretName: name, items } } : { configMap: { name, items } },
    needsOwner: files.some(({ mode }) => (mode & 0o004) === 0),
  };
}
