/**
 * Refuses pods that violate the enforced level of their namespace. Violations of the `audit` and `warn`
 * levels are only reported. (k8s.io/pod-security-admission/admission)
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { type FieldError, invalid } from '../../../api/status.ts';
import { type Asked, isOf, type Plugin, refuse } from '../plugin.ts';
import type { Reads } from '../reads.ts';
import { existingNamespace } from '../reads.ts';
import { isSignificantChange } from './changes.ts';
import type { CheckedPod } from './checks.ts';
import { inDetail, inShort, violationsOf } from './evaluate.ts';
import {
  formatLevel,
  isNoStricter,
  isSameLevel,
  type LabelError,
  type Level,
  type LevelVersion,
  labelsFor,
  type Mode,
  type Policy,
  policyOf,
} from './levels.ts';
import { podOf, templateOf } from './templates.ts';

/** Returns the setting `api.podSecurity`. */
export type DefaultLevels = () => { readonly [Each in Mode]?: Level | undefined } | undefined;

type PolicyOf = (namespace: ApiObject | null) => Policy;

const maxCheckedPods = 3_000;

export function podSecurity(reads: Reads, defaults?: DefaultLevels): Plugin {
  const levelsOf: PolicyOf = (namespace) => {
    const { name, labels } = namespace?.metadata ?? {};
    // Drivers and addons in kube-system need privileges.
    return policyOf({ ...(name !== 'kube-system' && labelsFor(defaults?.() ?? {})), ...labels });
  };
  return {
    validate: async (asked) => {
      const { operation, object } = asked;
      if (object === null || (operation !== 'CREATE' && operation !== 'UPDATE')) return;
      if (isOf(asked, 'namespaces')) return await checkNamespace(reads, asked, object, levelsOf);
      if (isOf(asked, 'pods', 'pods/ephemeralcontainers', 'pods/resize'))
        return checkPod(levelsOf(await existingNamespace(reads, asked.namespace)), asked, object);
      const template = asked.subresource === '' ? templateOf(asked.resource, object) : null;
      if (template === null) return;
      const policy = levelsOf(await existingNamespace(reads, asked.namespace));
      annotateViolations(asked, policy, template);
      warn(asked, policy, template);
    },
  };
}

function checkPod(policy: Policy, asked: Asked, object: ApiObject): void {
  if (asked.old !== null && !isSignificantChange(object, asked.old)) return;
  const pod = podOf(object);
  const { enforce } = policy.of;
  const violations = violationsOf(pod, enforce);
  asked.annotate('pod-security.kubernetes.io/enforce-policy', formatLevel(enforce));
  annotateViolations(asked, policy, pod);
  if (violations.length > 0) {
    throw refuse(asked, `violates PodSecurity "${formatLevel(enforce)}": ${inDetail(violations)}`);
  }
  warn(asked, policy, pod);
}

/** Adds violations of the `audit` level to the audit event. Call this for refused pods too. */
function annotateViolations(asked: Asked, { of: { audit } }: Policy, pod: CheckedPod): void {
  const violations = violationsOf(pod, audit);
  if (violations.length === 0) return;
  const text = `would violate PodSecurity "${formatLevel(audit)}": ${inDetail(violations)}`;
  asked.annotate('pod-security.kubernetes.io/audit-violations', text);
}

function warn(asked: Asked, { of: { warn: level } }: Policy, pod: CheckedPod): void {
  const violations = violationsOf(pod, level);
  if (violations.length === 0) return;
  asked.warn(`would violate PodSecurity "${formatLevel(level)}": ${inDetail(violations)}`);
}

/**
 * Refuses new labels with invalid values. If the enforced level becomes stricter, warns about existing pods
 * that violate it.
 */
async function checkNamespace(
  reads: Reads,
  asked: Asked,
  object: ApiObject,
  levelsOf: PolicyOf,
): Promise<void> {
  const [next, old] = [levelsOf(object), levelsOf(asked.old)];
  const isNew = ({ label, value }: LabelError): boolean =>
    asked.old === null || !old.errors.some((error) => error.label === label && error.value === value);
  if (next.errors.some(isNew)) {
    const kind = { group: '', kind: 'Namespace' };
    throw invalid(kind, object.metadata.name ?? '', next.errors.map(labelError));
  }
  const [after, before] = [next.of.enforce, old.of.enforce];
  if (asked.old === null || isSameLevel(after, before) || isNoStricter(after, before)) return;
  const name = object.metadata.name ?? '';
  const pods = (await reads.list('pods', name)).map((pod) => ({
    name: pod.metadata.name ?? '',
    ...podOf(pod),
  }));
  for (const sentence of podsWarnings(name, pods, after)) asked.warn(sentence);
}

function labelError({ label, value, why }: LabelError): FieldError {
  const message = `Invalid value: ${JSON.stringify(value)}: ${why}`;
  return { reason: 'FieldValueInvalid', field: `metadata.labels[${label}]`, message };
}

/** Warnings about existing pods when the level of their namespace becomes stricter. */
function podsWarnings(
  namespace: string,
  pods: readonly (CheckedPod & { readonly name: string })[],
  level: LevelVersion,
): readonly string[] {
  const byReason = new Map<string, string[]>();
  for (const pod of pods.slice(0, maxCheckedPods)) {
    const violations = violationsOf(pod, level);
    if (violations.length === 0) continue;
    const reason = inShort(violations);
    byReason.set(reason, [...(byReason.get(reason) ?? []), pod.name]);
  }
  const cut =
    pods.length > maxCheckedPods
      ? [
          `new PodSecurity enforce level only checked against the first ${maxCheckedPods} of ${pods.length} existing pods`,
        ]
      : [];
  if (byReason.size === 0) return cut;
  const head = `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${formatLevel(level)}"`;
  return [...cut, head, ...[...byReason].map(([reason, names]) => sentence(reason, names)).sort()];
}

function sentence(reason: string, names: readonly string[]): string {
  const [first = ''] = [...names].sort();
  const others = names.length - 1;
  if (others === 0) return `${first}: ${reason}`;
  return `${first} (and ${others} other ${others === 1 ? 'pod' : 'pods'}): ${reason}`;
}
