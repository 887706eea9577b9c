/**
 * Compares our OpenAPI definitions with the document of Kubernetes 1.30. Only what changed after 1.30 may
 * differ.
 */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { readGenerated } from '../../../../runtime/kubernetes/api/schemas/generated-files.ts';
import { unpacked } from '../../../../runtime/kubernetes/api/schemas/openapi.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { provideSources } from '../sources.ts';
import type { Schema, Swagger } from './document.ts';

const sources = await provideSources(openCache(), { offline: false });
const before = JSON.parse(readFileSync(sources.swagger, 'utf8')) as Swagger;
const now = JSON.parse(unpacked(readGenerated('openapi-v2.json.gz')).toString('utf8')) as Swagger;

/**
 * Removes the values of enumerations. Real servers include them, but the document of 1.30 was written without
 * them.
 */
function withoutEnumerations(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEnumerations);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([key, item]) => key !== 'enum' || !Array.isArray(item));
  return Object.fromEntries(
    entries.map(([key, item]) => [
      key,
      key === 'description' && typeof item === 'string'
        ? item.replace(/\n\nPossible enum values:[\s\S]*$/, '')
        : withoutEnumerations(item),
    ]),
  );
}

/** The paths at which two values differ. */
function differences(a: unknown, b: unknown, place: string): readonly string[] {
  if (JSON.stringify(a) === JSON.stringify(b)) return [];
  const areObjects = [a, b].every(
    (item) => typeof item === 'object' && item !== null && !Array.isArray(item),
  );
  if (!areObjects) return [place];
  const [left, right] = [a, b] as [Record<string, unknown>, Record<string, unknown>];
  const keys = [...new Set([...Object.keys(left), ...Object.keys(right)])].sort();
  return keys.flatMap((key) => differences(left[key], right[key], `${place} ${key}`));
}

/**
 * Changes of 1.31 and 1.32 (see their release notes): new and removed fields, corrected lists of required
 * fields, a map type, and the group-versions of kinds in `meta/v1`.
 */
const changedSince130 = [
  'admissionregistration.v1.ValidatingAdmissionPolicyBindingList required',
  'admissionregistration.v1.ValidatingAdmissionPolicyList required',
  'authorization.v1.ResourceAttributes properties fieldSelector',
  'authorization.v1.ResourceAttributes properties labelSelector',
  'coordination.v1.LeaseSpec properties preferredHolder',
  'coordination.v1.LeaseSpec properties strategy',
  'core.v1.ContainerStatus properties allocatedResourcesStatus',
  'core.v1.ContainerStatus properties user',
  'core.v1.HostIP required',
  'core.v1.NodeRuntimeHandlerFeatures properties userNamespaces',
  'core.v1.NodeStatus properties features',
  'core.v1.PodIP required',
  'core.v1.PodResourceClaim properties resourceClaimName',
  'core.v1.PodResourceClaim properties resourceClaimTemplateName',
  'core.v1.PodResourceClaim properties source',
  'core.v1.PodSecurityContext properties seLinuxChangePolicy',
  'core.v1.PodSecurityContext properties supplementalGroupsPolicy',
  'core.v1.PodSpec properties resources',
  'core.v1.ResourceClaim properties request',
  'core.v1.Volume properties image',
  'networking.v1.ServiceBackendPort x-kubernetes-map-type',
  'meta.v1.DeleteOptions properties ignoreStoreReadErrorWithClusterBreakingPotential',
  'meta.v1.DeleteOptions x-kubernetes-group-version-kind',
  'meta.v1.Status x-kubernetes-group-version-kind',
  'meta.v1.WatchEvent x-kubernetes-group-version-kind',
  // From 1.33 to 1.36:
  'apps.v1.DeploymentStatus properties terminatingReplicas',
  'apps.v1.ReplicaSetStatus properties terminatingReplicas',
  'apps.v1.StatefulSetSpec required',
  'authentication.v1.TokenRequest required',
  'authentication.v1.TokenRequestSpec required',
  'authentication.v1.TokenRequestStatus required',
  'autoscaling.v2.HPAScalingRules properties tolerance',
  'batch.v1.PodFailurePolicyOnPodConditionsPattern required',
  'certificates.v1.CertificateSigningRequestSpec properties request x-kubernetes-list-type',
  'certificates.v1.CertificateSigningRequestStatus properties certificate x-kubernetes-list-type',
  'core.v1.Container properties restartPolicyRules',
  'core.v1.ContainerStatus properties stopSignal',
  'core.v1.EnvVarSource properties fileKeyRef',
  'core.v1.EphemeralContainer properties restartPolicyRules',
  'core.v1.Lifecycle properties stopSignal',
  'core.v1.NodeStatus properties declaredFeatures',
  'core.v1.NodeSystemInfo properties swap',
  'core.v1.PodCondition properties observedGeneration',
  'core.v1.PodSpec properties hostnameOverride',
  'core.v1.PodSpec properties schedulingGroup',
  'core.v1.PodStatus properties allocatedResources',
  'core.v1.PodStatus properties extendedResourceClaimStatus',
  'core.v1.PodStatus properties nodeAllocatableResourceClaimStatuses',
  'core.v1.PodStatus properties observedGeneration',
  'core.v1.PodStatus properties resources',
  'core.v1.VolumeMountStatus properties volumeStatus',
  'core.v1.VolumeProjection properties podCertificate',
  'discovery.v1.EndpointHints properties forNodes',
  'discovery.v1.EndpointSlice required',
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionCondition properties observedGeneration',
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionStatus properties observedGeneration',
  'meta.v1.ListMeta properties shardInfo',
  'meta.v1.Status properties details x-kubernetes-list-type',
  'networking.v1.NetworkPolicySpec required',
  'policy.v1.PodDisruptionBudgetStatus required',
  'rbac.v1.RoleRef required',
  'scheduling.v1.PriorityClass required',
  'storage.v1.CSIDriverSpec properties nodeAllocatableUpdatePeriodSeconds',
  'storage.v1.CSIDriverSpec properties preventPodSchedulingIfMissing',
  'storage.v1.CSIDriverSpec properties serviceAccountTokenInSecrets',
  'storage.v1.VolumeError properties errorCode',
];

t.test(
  'makeDefinitions differs from Kubernetes 1.30 only where later versions have changed something',
  async (t) => {
    const names = Object.keys(now.definitions).filter((name) => before.definitions[name] !== undefined);
    t.ok(names.length > 400, `${names.length} definitions`);
    const found = names.flatMap((name) =>
      differences(before.definitions[name], withoutEnumerations(now.definitions[name]), name),
    );
    const short = found.map((place) => place.replace(/^io\.k8s\.(api|apimachinery\.pkg\.apis)\./, ''));
    // Many descriptions differ, because upstream reworded them and removed alpha and beta notes.
    const described = short.filter((place) => place.endsWith(' description'));
    t.ok(described.length < 200, `${described.length} descriptions changed`);
    t.same(short.filter((place) => !place.endsWith(' description')).sort(), [...changedSince130].sort());
  },
);

t.test('makeDefinitions lists the values of an enumeration and describes them', async (t) => {
  const container = now.definitions['io.k8s.api.core.v1.Container']!.properties!.imagePullPolicy as Schema;
  t.same(container.enum, ['Always', 'IfNotPresent', 'Never']);
  t.match(
    container.description,
    /\n\nPossible enum values:\n - `"Always"` means that kubelet always attempts to pull the latest image\. Container will fail If the pull fails\.\n - `"IfNotPresent"` means/,
  );
});

t.test('makeSwagger includes every definition to which the document refers', async (t) => {
  const referred = [...JSON.stringify(now).matchAll(/"#\/definitions\/([^"]+)"/g)].map(([, name]) => name!);
  t.same(
    [...new Set(referred)].filter((name) => now.definitions[name] === undefined),
    [],
  );
});
