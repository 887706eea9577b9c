/**
 * Warnings for valid persistent volumes that use something outdated or unusual.
 * (pkg/api/persistentvolume/util.go) Pure.
 */

import type { PersistentVolumeSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { warnOfNodeTerm } from '../node-selector.ts';
import { warnOfFraction } from '../resource-names.ts';
import { classAnnotation } from './claim-spec.ts';

export const mountAnnotation = 'volume.beta.kubernetes.io/mount-options';
const deprecatedSources = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
} as const;

export function warnOfVolume(
  spec: PersistentVolumeSpec,
  annotations: Readonly<Record<string, string>> = {},
): readonly string[] {
  const ofAnnotations = [
    [classAnnotation, 'deprecated since v1.8; use "storageClassName" attribute instead'],
    [mountAnnotation, 'deprecated since v1.31; use "mountOptions" attribute instead'],
  ] as const;
  const isRecycled = spec.persistentVolumeReclaimPolicy === 'Recycle';
  return [
    ...ofAnnotations
      .filter(([key]) => annotations[key] !== undefined)
      .map(([key, why]) => `metadata.annotations[${key}]: ${why}`),
    ...(isRecycled
      ? [
          'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
        ]
      : []),
    ...Object.entries(deprecatedSources)
      .filter(([name]) => spec[name as keyof typeof deprecatedSources] !== undefined)
      .map(([name, why]) => `spec.${name === 'storageos' ? 'storageOS' : name}: ${why}`),
    ...(spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap((term, index) =>
      warnOfNodeTerm(term, `spec.nodeAffinity.required.nodeSelectorTerms[${index}]`),
    ),
    ...warnOfFraction(spec.capacity, 'storage', 'spec.capacity'),
  ];
}
