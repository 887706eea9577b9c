/**
 * Gives a pod the volumes of its claims. A local volume is a directory on this node, and it outlives the pod.
 * The rest of the agent treats the volume like an `emptyDir` with another path.
 */
import path from 'node:path';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../controllers/client/api-client.ts';
import { resources } from '../../controllers/client/places.ts';
import { localProvisioner, provisionerAnnotation } from '../../controllers/volumes/local-class.ts';
import type { PodPlaces } from '../pods/places.ts';
import { StartError } from '../pods/start-error.ts';

/** The directory of all local volumes, below the pods' directory. */
export function claimsDirectory(podsDirectory: string): string {
  return path.join(podsDirectory, 'claims');
}

export interface PodWithClaims {
  /** The pod, with each claim replaced by the volume that provides it. */
  readonly pod: Pod;
  readonly places: PodPlaces;
}

/** @throws ApiError, or StartError if a claim has no volume that this node supports */
export async function withClaimVolumes(
  pod: Pod,
  places: PodPlaces,
  api: ApiClient,
  podsDirectory: string,
): Promise<PodWithClaims> {
  const directories = new Map<string, string>();
  const volumes = await Promise.all(
    (pod.spec?.volumes ?? []).map(async (volume): Promise<Volume> => {
      const claimName = nameOfClaim(pod, volume);
      if (claimName === null) return volume;
      const found = await findVolume(api, pod.metadata?.namespace ?? '', claimName);
      const { metadata, spec } = found;
      const hostPath = spec?.hostPath ?? (spec?.local && { path: spec.local.path });
      if (metadata?.annotations?.[provisionerAnnotation] === localProvisioner) {
        directories.set(volume.name, path.join(claimsDirectory(podsDirectory), metadata.name ?? ''));
        return { name: volume.name, emptyDir: {} };
      }
      if (hostPath) return { name: volume.name, hostPath };
      throw new StartError(
        'CreateContainerConfigError',
        `the volume ${metadata?.name} of the claim "${claimName}" has a kind that this version of Trivet does not support: use the StorageClass "local"`,
      );
    }),
  );
  if (!pod.spec || volumes.every((volume, index) => volume === pod.spec?.volumes?.[index]))
    return { pod, places };
  return {
    pod: { ...pod, spec: { ...pod.spec, volumes } },
    places: { ...places, volume: (name) => directories.get(name) ?? places.volume(name) },
  };
}

/** The name of the claim that a volume uses. Null if the volume is not a claim. */
function nameOfClaim(pod: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): string | null {
  if (persistentVolumeClaim) return persistentVolumeClaim.claimName;
  return ephemeral ? `${pod.metadata?.name}-${name}` : null;
}

async function findVolume(api: ApiClient, namespace: string, name: string): Promise<PersistentVolume> {
  const claim = (await api.find({
    ...resources.persistentVolumeClaims,
    namespace,
    name,
  })) as unknown as PersistentVolumeClaim | null;
  const volumeName = claim?.spec?.volumeName;
  // If the claim is not bound yet, the agent tries again: the controller binds it within seconds.
  if (claim?.status?.phase !== 'Bound' || !volumeName)
    throw new StartError('CreateContainerConfigError', `the claim "${name}" is not bound to a volume yet`);
  const place = { ...resources.persistentVolumes, namespace: '', name: volumeName };
  return (await api.get(place)) as unknown as PersistentVolume;
}
