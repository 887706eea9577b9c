/**
 * Plans the files of a volume whose content comes from the API: ConfigMaps, Secrets, fields of the pod,
 * tokens, or several of them (`projected`). (pkg/volume/projected, util) Pure.
 */

import type {
  ConfigMap,
  DownwardAPIVolumeFile,
  KeyToPath,
  Pod,
  Secret,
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
  /** Whether tokens get the volume's mode, even if the pod names its user or group. */
  readonly sharesTokens?: boolean;
}

export type TokenProjection = NonNullable<VolumeProjection['serviceAccountToken']>;

const usualMode = 0o644;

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
  if (projected !== undefined) {
    const mode = projected.defaultMode ?? usualMode;
    const parts = (projected.sources ?? []).map((one) => filesOf(pod, one, mode, sources, around));
    return new Map(parts.flatMap((files) => [...files]));
  }
  if (configMap !== undefined)
    return filesOf(pod, { configMap }, configMap.defaultMode ?? usualMode, sources, around);
  if (secret !== undefined) {
    const { secretName, items, optional, defaultMode = usualMode } = secret;
    return filesOf(pod, { secret: { name: secretName, items, optional } }, defaultMode, sources, around);
  }
  if (downwardAPI !== undefined)
    return filesOf(pod, { downwardAPI }, downwardAPI.defaultMode ?? usualMode, sources, around);
  return null;
}

function filesOf(
  pod: Pod,
  { configMap, secret, downwardAPI, serviceAccountToken }: VolumeProjection,
  mode: number,
  sources: FileSources,
  around: PodContext,
): PlannedFiles {
  if (configMap !== undefined) {
    const { name = '', items, optional = false } = configMap;
    const found = sources.configMap(name);
    return pick(found && contentOfConfigMap(found), { what: `configmap "${name}"`, items, optional, mode });
  }
  if (secret !== undefined) {
    const { name = '', items, optional = false } = secret;
    const found = sources.secret(name);
    return pick(found && contentOfSecret(found), { what: `secret "${name}"`, items, optional, mode });
  }
  if (serviceAccountToken !== undefined) {
    const content = Buffer.from(sources.token(serviceAccountToken));
    return new Map([
      [serviceAccountToken.path, { content, ...(sources.sharesTokens ? { mode } : tokenAccess(pod, mode)) }],
    ]);
  }
  const fields = (downwardAPI?.items ?? []).map((file): [string, PlannedFile] => [
    file.path,
    { content: Buffer.from(fieldOf(pod, file, around)), mode: file.mode ?? mode },
  ]);
  return new Map(fields);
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

type Contents = ReadonlyMap<string, Uint8Array>;

function contentOfConfigMap({ data = {}, binaryData = {} }: ConfigMap): Contents {
  return new Map([
    ...Object.entries(data).map(([key, text]) => [key, Buffer.from(text)] as const),
    ...contentOfSecret({ data: binaryData }),
  ]);
}

function contentOfSecret({ data = {} }: Secret): Contents {
  return new Map(Object.entries(data).map(([key, text]) => [key, Buffer.from(text, 'base64')] as const));
}

interface Projection {
  readonly what: string;
  /** The keys to write. Without `items`, each key becomes a file. */
  readonly items: readonly KeyToPath[] | undefined;
  readonly optional: boolean;
  readonly mode: number;
}

function pick(contents: Contents | null, { what, items, optional, mode }: Projection): PlannedFiles {
  if (contents === null) {
    if (optional) return new Map();
    throw new ConfigError(`${what} not found`);
  }
  if (items === undefined || items.length === 0)
    return new Map([...contents].map(([key, content]) => [key, { content, mode }]));
  return new Map(
    items.flatMap((item): [string, PlannedFile][] => {
      const content = contents.get(item.key);
      if (content !== undefined) return [[item.path, { content, mode: item.mode ?? mode }]];
      if (optional) return [];
      throw new ConfigError(`${what} has no key "${item.key}"`);
    }),
  );
}
