/** Reads the objects of one namespace from the datastore of a backup. */
import type { ApiKeys } from '../../../cluster/keys/api-keys.ts';
import { prefixEnd } from '../../../datastore/state-machine/model.ts';
import { StateView } from '../../../datastore/state-machine/reading.ts';
import { openForWriting } from '../../../datastore/state-machine/tables.ts';
import { type ApiObject, decodeFromStore } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isEncrypted, ValueCipher } from '../../../kubernetes/apiserver/storage/encryption/value-cipher.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';

export interface SavedNamespace {
  /** The Namespace itself comes first. */
  readonly objects: readonly ApiObject[];
  /** The PersistentVolumes that its claims name. */
  readonly volumes: readonly ApiObject[];
  /** The number of Secrets that the keys do not open. */
  readonly unreadable: number;
}

const registry = '/registry/';

/**
 * Returns null if the backup lacks the namespace. Throws `StateError`.
 * @param file a copy of the state, which SQLite may change
 */
export function readSavedNamespace(file: string, name: string, keys: ApiKeys | null): SavedNamespace | null {
  const database = openForWriting(file);
  try {
    return readFrom(new StateView(database), name, keys && new ValueCipher(keys.secrets));
  } finally {
    database.close();
  }
}

function readFrom(view: StateView, name: string, cipher: ValueCipher | null): SavedNamespace | null {
  let unreadable = 0;
  const read = (path: string): readonly ApiObject[] => {
    const key = Buffer.from(path);
    const value = view.get(key)?.value;
    if (value === undefined) return [];
    try {
      return [decodeFromStore(cipher?.open(key, value) ?? value, 0)];
    } catch (error) {
      if (!isEncrypted(value)) throw new Error(`The backup’s ${path} is damaged.`, { cause: error });
      unreadable += 1;
      return [];
    }
  };
  const own = read(`${registry}namespaces/${name}`);
  if (own.length === 0) return null;
  const prefix = Buffer.from(registry);
  // The key of an object without a namespace can have the same shape, so its metadata decides.
  const objects = view
    .items({ key: prefix, end: prefixEnd(prefix) }, { keysOnly: true })
    .map(({ key }) => Buffer.from(key).toString())
    .filter((path) => path.split('/').at(-2) === name && !path.startsWith(`${registry}claims/`))
    .flatMap(read)
    .filter((object) => object.metadata?.namespace === name);
  const volumes = objects
    .filter(({ kind }) => kind === 'PersistentVolumeClaim')
    .flatMap((claim) => read(`${registry}persistentvolumes/${claimSpecOf(claim).volumeName ?? ''}`));
  return { objects: [...own, ...objects], volumes, unreadable };
}
