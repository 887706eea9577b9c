/**
 * Sets the fields of a new pod that the server decides. (pkg/registry/core/pod/strategy.go, PrepareForCreate)
 * Pure.
 */
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type {
  Container,
  Pod,
  PodAffinity,
  PodAffinityTerm,
  PodCondition,
  PodSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { isSame } from '../../meta/field-checks.ts';
import { each, withChanged } from '../../meta/set-defaults.ts';
import { checkAppArmor } from './check-security.ts';
import { appArmorPrefix, profileOfAnnotation } from './profile-annotations.ts';
import { qosClassOf } from './qos-class.ts';

type Texts = Readonly<Record<string, string>>;

export function preparePod(object: ApiObject): ApiObject {
  const { metadata, spec: given } = object as unknown as Pod;
  if (given === undefined) return object;
  const spec = withSelectedLabels(given, metadata?.labels ?? {});
  const time = object.metadata.creationTimestamp as string | undefined;
  return withProfiles({
    ...object,
    spec,
    status: { phase: 'Pending', qosClass: qosClassOf(spec), ...gatedCondition(spec, time) },
  });
}

function gatedCondition(
  spec: PodSpec,
  time: string | undefined,
): { readonly conditions?: readonly PodCondition[] } {
  if ((spec.schedulingGates ?? []).length === 0) return {};
  const condition = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'SchedulingGated',
    lastTransitionTime: time,
    message: 'Scheduling is blocked due to non-empty scheduling gates',
  };
  return { conditions: [condition] };
}

/**
 * Extends the label selector of each affinity term and spread constraint. The selector gets an expression for
 * each key in `matchLabelKeys` or `mismatchLabelKeys` for which this pod has a label.
 */
function withSelectedLabels(spec: PodSpec, labels: Texts): PodSpec {
  const ofTerm = (term: PodAffinityTerm): PodAffinityTerm => withExpressions(term, labels);
  const ofAffinity = (affinity: PodAffinity): PodAffinity =>
    withChanged(affinity, {
      requiredDuringSchedulingIgnoredDuringExecution: each(ofTerm),
      preferredDuringSchedulingIgnoredDuringExecution: each((term) => ({
        ...term,
        podAffinityTerm: ofTerm(term.podAffinityTerm),
      })),
    });
  return withChanged(spec, {
    affinity: (affinity) => withChanged(affinity, { podAffinity: ofAffinity, podAntiAffinity: ofAffinity }),
    topologySpreadConstraints: each((one) => withExpressions(one, labels)),
  });
}

function withExpressions<T extends PodAffinityTerm>(term: T, labels: Texts): T {
  const expressionsOf = (keys: readonly string[] | undefined, operator: string) =>
    (keys ?? [])
      .filter((key) => Object.hasOwn(labels, key))
      .map((key) => ({ key, operator, values: [labels[key] as string] }));
  const added = [
    ...expressionsOf(term.matchLabelKeys, 'In'),
    ...expressionsOf(term.mismatchLabelKeys, 'NotIn'),
  ];
  if (added.length === 0 || term.labelSelector === undefined) return term;
  const { labelSelector: selector } = term;
  const matchExpressions = [...(selector.matchExpressions ?? []), ...added];
  return { ...term, labelSelector: { ...selector, matchExpressions } };
}

/** Copies AppArmor profiles from the deprecated annotations to the fields, which kubelets read. */
function withProfiles(object: ApiObject): ApiObject {
  const { metadata, spec } = object as unknown as Pod;
  if (spec === undefined || spec.os?.name === 'windows') return object;
  const annotations = metadata?.annotations ?? {};
  const ofPod = spec.securityContext?.appArmorProfile;
  const synced = (container: Container): Container => {
    const key = `${appArmorPrefix}${container.name}`;
    const own = container.securityContext?.appArmorProfile;
    const annotation = Object.hasOwn(annotations, key) ? annotations[key] : undefined;
    if (annotation === undefined) return container;
    const profile = own === undefined ? profileOfAnnotation(annotation) : null;
    if (profile === null || checkAppArmor(profile, '').length > 0 || isSame(profile, ofPod)) {
      return container;
    }
    return { ...container, securityContext: { ...container.securityContext, appArmorProfile: profile } };
  };
  const changed = withChanged(spec, {
    initContainers: each(synced),
    containers: each(synced),
  });
  return { ...object, spec: changed };
}
