/** Pods. (pkg/registry/core/pod, pkg/apis/core/validation) Pure. */
import { dnsLabel } from '../../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type { Pod, PodStatus } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { isSameJson } from '../../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../../api/status.ts';
import type { Part } from '../../../handlers/served-kind.ts';
import { forbiddenField } from '../../field-errors.ts';
import { kindStrategy } from '../../kind.ts';
import { describeChanges } from '../../meta/changes.ts';
import { when } from '../../meta/field-checks.ts';
import { each, withChanged, withDefaults } from '../../meta/set-defaults.ts';
import { keepOwners } from '../../metadata-updates.ts';
import { annotationsOf, checkPod, checkPodAnnotationsKept, podSpecOf } from './check-pod.ts';
import { checkPodStatus } from './check-pod-status.ts';
import { checkPodSpecUpdate } from './check-pod-update.ts';
import { refuseUnsupported } from './check-unsupported.ts';
import { removeDisabledStatus } from './dropped-fields.ts';
import { setSpecOfPodDefaults } from './pod-spec-defaults.ts';
import { warnOfPodSpec } from './pod-warnings.ts';
import { preparePod } from './prepare-pod.ts';
import { checkProfilesMatch, mirrorAnnotation } from './profile-annotations.ts';
import { podResize } from './resize.ts';

/**
 * `pods/ephemeralcontainers` adds containers to a running pod. Ephemeral containers cannot be changed or
 * removed. (ValidatePodEphemeralContainersUpdate)
 */
const ephemeralContainers: Part = {
  writesOnly: ['spec.ephemeralContainers'],
  /** Returns the old pod with the ephemeral containers that the client has sent. */
  take: (sent, old) => {
    const { ephemeralContainers: containers } = podSpecOf(sent);
    const { ephemeralContainers: _, ...spec } = podSpecOf(old);
    return {
      ...old,
      spec: { ...spec, ...(containers === undefined ? {} : { ephemeralContainers: containers }) },
    };
  },
  check: (next, old) =>
    Object.hasOwn(annotationsOf(old), mirrorAnnotation)
      ? [forbiddenField('[]', 'static pods do not support ephemeral containers')]
      : [...checkPod(next), ...checkPodAnnotationsKept(next, old), ...checkKept(next, old)],
};

export const pods = kindStrategy<ApiObject>({
  countsGenerations: true,
  hasStatus: true,
  resets: { '': ['status'], status: ['spec', 'metadata.deletionTimestamp', 'metadata.ownerReferences'] },
  setDefaults,
  prepareCreate: preparePod,
  prepareStatusUpdate,
  check: checkPod,
  checkCreate,
  checkUpdate: (next, old) => [
    ...checkPodAnnotationsKept(next, old),
    ...checkPodSpecUpdate(podSpecOf(next), podSpecOf(old)),
  ],
  checkStatusUpdate: (next, old) => [
    ...checkPodAnnotationsKept(next, old),
    ...checkPodStatus(next as unknown as Pod, old as unknown as Pod),
  ],
  parts: { ephemeralcontainers: ephemeralContainers, resize: podResize },
  warn,
  graceSeconds,
});

const defaultGraceSeconds = 30;

/** Returns how many seconds the pod gets to stop. It is 0 if the pod has no node yet or has ended. */
function graceSeconds(object: ApiObject, requested: number | null): number {
  const { spec, status } = object as unknown as Pod;
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  if (!spec?.nodeName || hasEnded) return 0;
  const seconds = requested ?? Number(spec.terminationGracePeriodSeconds ?? defaultGraceSeconds);
  // A stored pod may have a negative grace period, which counts as 1.
  return seconds < 0 ? 1 : seconds;
}

/** Older Kubernetes versions kept init containers in these annotations. */
const oldAnnotations = [
  'pod.beta.kubernetes.io/init-containers',
  'pod.alpha.kubernetes.io/init-containers',
  'pod.beta.kubernetes.io/init-container-statuses',
  'pod.alpha.kubernetes.io/init-container-statuses',
];

function setDefaults(object: ApiObject): ApiObject {
  const annotations = annotationsOf(object);
  const kept = Object.entries(annotations).filter(([key]) => !oldAnnotations.includes(key));
  const metadata =
    kept.length === Object.keys(annotations).length
      ? object.metadata
      : { ...object.metadata, annotations: Object.fromEntries(kept) };
  const spec = setSpecOfPodDefaults(podSpecOf(object));
  // A negative grace period becomes 1 in pods. Templates keep it, because a change would replace their pods.
  const grace = (spec.terminationGracePeriodSeconds ?? 0) < 0 ? { terminationGracePeriodSeconds: 1 } : {};
  return { ...object, metadata, spec: { ...spec, ...grace }, status: setStatusDefaults(object) };
}

/**
 * Makes `podIP` equal to the first item of `podIPs`. If the two differ, `podIP` is kept, because older
 * kubelets write only `podIP`.
 */
function setStatusDefaults(object: ApiObject): PodStatus {
  const status = (object as unknown as Pod).status ?? {};
  const { podIP = '', podIPs = [] } = status;
  const [first] = podIPs;
  if (podIP !== '' && first?.ip !== podIP) return { ...status, podIPs: [{ ip: podIP }] };
  return first === undefined ? status : { ...status, podIP: first.ip };
}

/**
 * Prepares an update of the status. Keeps the old QoS class, because some kubelets leave it out. The class is
 * decided when the pod is created.
 */
function prepareStatusUpdate(next: ApiObject, old: ApiObject): ApiObject {
  const status = keepObserved(removeDisabledStatus((next as Pod).status ?? {}), (old as Pod).status ?? {});
  const qosClass = status.qosClass || (old as unknown as Pod).status?.qosClass;
  const kept = { ...status, ...(qosClass === undefined ? {} : { qosClass }) };
  // Keep the owner references, because old kubelets send back incomplete references.
  return keepOwners({ ...next, status: kept } as Pod, old as unknown as Pod) as ApiObject;
}

/** Clients that do not know `observedGeneration` must not erase it. */
function keepObserved(next: PodStatus, old: PodStatus): PodStatus {
  const ofConditions = new Map(old.conditions?.map((one) => [one.type, one.observedGeneration]));
  return withChanged(withDefaults(next, { observedGeneration: old.observedGeneration }), {
    conditions: each((one) => withDefaults(one, { observedGeneration: ofConditions.get(one.type) })),
  });
}

function checkCreate(object: ApiObject): readonly FieldError[] {
  const spec = podSpecOf(object);
  const { ephemeralContainers = [], nodeName = '', schedulingGates = [] } = spec;
  return [
    ...when(
      ephemeralContainers.length > 0,
      forbiddenField('spec.ephemeralContainers', 'cannot be set on create'),
    ),
    ...when(
      nodeName !== '' && schedulingGates.length > 0,
      forbiddenField('spec.nodeName', 'cannot be set until all schedulingGates have been cleared'),
    ),
    ...checkProfilesMatch(annotationsOf(object), spec, 'spec'),
    ...refuseUnsupported(spec),
  ];
}

/** Returns no warnings for updates, because they usually come from programs, which do not read warnings. */
function warn(object: ApiObject, old: ApiObject | null): readonly string[] {
  if (old !== null) return [];
  const why = dnsLabel(object.metadata.name ?? '');
  const sentence =
    "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended";
  return [
    ...(why.length === 0 ? [] : [`${sentence}: [${why.join(' ')}]`]),
    ...warnOfPodSpec(podSpecOf(object), annotationsOf(object), ''),
  ];
}

/**
 * Checks that no existing ephemeral container is changed or removed. Containers are compared by name, because
 * a patch can change their order.
 */
function checkKept(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const field = 'spec.ephemeralContainers';
  const after = new Map((podSpecOf(next).ephemeralContainers ?? []).map((one) => [one.name, one]));
  return (podSpecOf(old).ephemeralContainers ?? []).flatMap((container) => {
    const other = after.get(container.name);
    const what = `existing ephemeral containers ${JSON.stringify(container.name)} may not be`;
    if (other === undefined) return [forbiddenField(field, `${what} removed\n`)];
    if (isSameJson(container, other)) return [];
    return [forbiddenField(field, `${what} changed\n${describeChanges(container, other)}`)];
  });
}
