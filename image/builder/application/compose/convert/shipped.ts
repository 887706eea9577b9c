/** Turns the project's files into ConfigMaps, Secrets or container images. Pure. */
import { hash } from 'node:crypto';
import path from 'node:path';
import { variablesName } from '../../../secrets/private-files.ts';
import type { KeyPath } from '../load/model.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';
import { objectName } from './names.ts';

export interface LocalFile {
  /** Relative to the mounted folder; '' for a single file. */
  readonly path: string;
  readonly bytes: Buffer;
  readonly isExecutable: boolean;
  /** Whether other users of this computer cannot read it. */
  readonly isPrivate: boolean;
}

/** Small content travels in the manifests, and large content in an image. */
export type LocalContent = { readonly files: readonly LocalFile[] } | { readonly image: string };

/** Either a pod's volume, or an image, that has the content at `contentName`. */
export type Delivery = { readonly volume: object } | { readonly image: string };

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
    return {
      volume: this.#pack(at, `files-${title}`, content.files, variablesName.test(path.basename(localPath))),
    };
  }

  /** Returns the volume of a secret or config. */
  ofDefinition(section: 'secrets' | 'configs', key: string, isExecutable: boolean): object {
    const { name, external, file, content = '' } = this.#conversion.project[section][key]!;
    const at = [section, key];
    if (external) {
      const items = [{ key: 'value', path: contentName }];
      return section === 'secrets'
        ? { secret: { secretName: objectName(name), items } }
        : { configMap: { name: objectName(name), items } };
    }
    const isPrivate = this.#conversion.loaded.isFromVariable([...at, 'content']);
    const inline = { files: [{ path: '', bytes: Buffer.from(content), isExecutable, isPrivate }] };
    const found = file === undefined ? inline : (this.#contents.get(file) ?? inline);
    if ('image' in found) this.#conversion.refuse(at, 'the file is too large. Use a read-only bind mount.');
    const files =
      'image' in found
        ? []
        : found.files.map((one) => ({ ...one, isExecutable: isExecutable || one.isExecutable }));
    return this.#pack(at, key, files, section === 'secrets');
  }

  /**
   * The name has a hash of the content. So a change replaces the pods, and the pods of the previous release
   * keep their files.
   */
  #pack(at: KeyPath, title: string, files: readonly LocalFile[], mustBeSecret: boolean): object {
    const isSecret =
      mustBeSecret || files.some(({ bytes, isPrivate }) => isPrivate || bytes.includes('PRIVATE KEY'));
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
    const items = entries.map(({ key, path: relative, isExecutable }) => ({
      key,
      path: path.posix.join(contentName, relative),
      mode: isExecutable ? 0o755 : undefined,
    }));
    return isSecret ? { secret: { secretName: name, items } } : { configMap: { name, items } };
  }
}
