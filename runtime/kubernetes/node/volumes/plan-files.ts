/**
 * Plans the files of a volume whose content comes from the API: ConfigMaps, Secrets, fields of the pod,
 * tokens, or several of them (`projected`). (pkg/volume/projected, util) Pure.
 */

import type {
  ConfigMap,
  DownwardAPIVolumeFile,
  KeyToPath,
  Pod,
  Volume,
  VolumeProjection,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import { fieldValue, type PodContext, resourceValue } from '../container/downward-api.ts';
import type { PodSources } from '../container/environment.ts';
import { withPodLimits } from '../container/resources.ts';

export interface PlannedFile {
  readonly content: Uint8Array;
  readonly mode: number;
  /** The file's owner. Default: root. */
  readonly user?: number;
}

/** The files by their paths below the volume's directory. */
export type PlannedFiles = ReadonlyMap<string, PlannedFile>;

export interface FileSources extends PodSources {
  /**
   * Returns the token for a file. The tokens must be requested before the files are planned.
   * @throws ConfigError if the service account is missing
   */
  readonly token: (projection: TokenProjection) => string;
}

export type TokenProjection = NonNullable<VolumeProjection['serviceAccountToken']>;

const usualMode = 0o644;
/** A volume can repeat one large key thousands of times. Above this size, it is not written. */
const maxVolumeBytes = 64 * 2 ** 20;
/** Each file and directory counts this much more. */
const entryBytes = 1024;

/**
 * Returns null if the content of the volume does not come from the API.
 * @throws ConfigError if an object or key is missing
 */
export function planFiles(
  pod: Pod,
  { configMap, secret, downwardAPI, projected }: Volume,
  sources: FileSources,
  around: PodContext,
): PlannedFiles | null {
  const { defaultMode = usualMode } = projected ?? configMap ?? secret ?? downwardAPI ?? {};
  if ((projected ?? configMap ?? secret ?? downwardAPI) === undefined) return null;
  const parts = projected
    ? (projected.sources ?? [])
    : [{ configMap, downwardAPI, secret: secret && { ...secret, name: secret.secretName } }];
  const files = new Map<string, FileText>();
  let bytes = 0;
  for (const part of parts)
    for (const [name, file] of filesOf(pod, part, defaultMode, sources, around)) {
      bytes += Buffer.byteLength(file.text, file.encoding) + entryBytes * name.split('/').length;
      if (bytes > maxVolumeBytes)
        throw new ConfigError('its files need more than 64 MiB: name fewer sources or items');
      files.set(name, file);
    }
  return new Map(
    [...files].map(([name, { text, encoding, ...access }]) => [
      name,
      { content: Buffer.from(text, encoding), ...access },
    ]),
  );
}

/** A file before it is decoded, so that a refused volume takes no memory. */
type FileText = Omit<PlannedFile, 'content'> & { readonly text: string; readonly encoding?: 'base64' };
type Files = Generator<readonly [string, FileText]>;

function* filesOf(
  pod: Pod,
  { configMap, secret, downwardAPI, serviceAccountToken }: VolumeProjection,
  mode: number,
  sources: FileSources,
  around: PodContext,
): Files {
  if (configMap !== undefined) {
    const { name = '', items, optional = false } = configMap;
    yield* pick(sources.configMap(name), { what: `configmap "${name}"`, items, optional, mode });
  } else if (secret !== undefined) {
    const { name = '', items, optional = false } = secret;
    const found = sources.secret(name);
    yield* pick(found && { binaryData: found.data }, { what: `secret "${name}"`, items, optional, mode });
  } else if (serviceAccountToken !== undefined) {
    const text = sources.token(serviceAccountToken);
    yield [serviceAccountToken.path, { text, ...tokenAccess(pod, mode) }];
  }
  for (const file of downwardAPI?.items ?? [])
    yield [file.path, { text: fieldOf(pod, file, around), mode: file.mode ?? mode }];
}

/**
 * Hides a token from other users if the pod says who must read it: one user for all containers, or a group.
 */
function tokenAccess({ spec }: Pod, mode: number): Omit<PlannedFile, 'content'> {
  const { containers = [], initContainers = [], securityContext: { runAsUser, fsGroup } = {} } = spec ?? {};
  const users = [...initContainers, ...containers].map((one) => one.securityContext?.runAsUser ?? runAsUser);
  const [user] = users;
  if (user !== undefined && users.every((one) => one === user)) return { mode: 0o600, user: Number(user) };
  return { mode: fsGroup === undefined ? mode : 0o600 };
}

function fieldOf(
  pod: Pod,
  { fieldRef, resourceFieldRef }: DownwardAPIVolumeFile,
  around: PodContext,
): string {
  if (fieldRef !== undefined) return fieldValue(pod, fieldRef.fieldPath, around);
  const all = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
  const container = all.find(({ name }) => name === resourceFieldRef?.containerName);
  return resourceFieldRef === undefined
    ? ''
    : resourceValue(container ? withPodLimits(pod.spec, container) : {}, resourceFieldRef, around);
}

interface Projection {
  readonly what: string;
  /** The keys to write. Without `items`, each key becomes a file. */
  readonly items: readonly KeyToPath[] | undefined;
  readonly optional: boolean;
  readonly mode: number;
}

function* pick(
  contents: Pick<ConfigMap, 'data' | 'binaryData'> | null,
  { what, items, optional, mode }: Projection,
): Files {
  if (contents === null) {
    if (optional) return;
    throw new ConfigError(`${what} not found`);
  }
  const { data = {}, binaryData = {} } = contents;
  const wanted: readonly KeyToPath[] = items?.length
    ? items
    : Object.keys({ ...data, ...binaryData }).map((key) => ({ key, path: key }));
  for (const { key, path, mode: own = mode } of wanted) {
    if (Object.hasOwn(binaryData, key))
      yield [path, { text: binaryData[key] ?? '', encoding: 'base64', mode: own }];
    else if (Object.hasOwn(data, key)) yield [path, { text: data[key] ?? '', mode: own }];
    else if (!optional) throw new ConfigError(`${what} has no key "${key}"`);
  }
}
