/**
 * Finds a running site that still serves Kubernetes 1.32. The switch has no way back, so a person starts it.
 */
import path from 'node:path';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { kubernetesKey } from '../../cluster/kubernetes-version/version-record.ts';
import type { Obstacle } from '../migration.ts';

/** Versions 0.3.0 to 0.5.0 save the release here when their API starts, also on a machine without data. */
export const savedReleaseFile = 'kubernetes-release';

export const oldKubernetes: Obstacle = async ({ config, get, objects }) => {
  if (!config.api.enabled || (await get(Buffer.from(kubernetesKey).toString())) !== null) return [];
  const saved = readTextIfPresent(path.join(config.dataDirectory, savedReleaseFile));
  // Every API that has started has created the Service `kubernetes`.
  const isOld = saved ? saved === '1.32' : (await objects('/registry/services/specs/')).length > 0;
  if (!isOld) return [];
  return [
    'This cluster serves Kubernetes 1.32, and the new version serves only 1.36. While all machines run Trivet 0.5.0, make a backup and run trivet upgrade-kubernetes, or set api.version to 1.36 in the settings of your fleet. Then update again.',
  ];
};
