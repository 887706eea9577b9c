/** Finds what works under the served release of Kubernetes, but not under the newest. Pure. */
import { newestRelease, since, underRelease } from '../../../base/kubernetes-release.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { PodTemplateSpec } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { inDetail, violationsOf } from '../../../kubernetes/apiserver/admission/pod-security/evaluate.ts';
import type { LevelVersion } from '../../../kubernetes/apiserver/admission/pod-security/levels.ts';
import type { Strategy } from '../../../kubernetes/apiserver/handlers/served-kind.ts';

/** Fields that 1.32 drops from pods, and that Trivet cannot provide. The text also matches inside JSON. */
const droppedFields = {
  'hostUsers: false': /hostUsers\\":false/,
  resourceClaims: /resourceClaims\\":\[\{|"f:resourceClaims"/,
};

/** @param level the Pod Security that the object's namespace enforces */
export function findBreaks(object: ApiObject, strategy: Strategy, level: LevelVersion): readonly string[] {
  const find = () => [
    ...refusals(object, strategy),
    ...violations(object, level),
    ...lostRights(object),
    ...unsupported(object),
  ];
  const before = new Set(find().map(({ id }) => id));
  return underRelease(newestRelease, find).flatMap(({ id, text }) => (before.has(id) ? [] : [text]));
}

/** The id stays the same if only the wording differs between releases. */
interface Problem {
  readonly id: string;
  readonly text: string;
}

function refusals(stored: ApiObject, { setDefaults, check, checkCreate }: Strategy): readonly Problem[] {
  const object = setDefaults?.(stored) ?? stored;
  return [...(check?.(object) ?? []), ...(checkCreate?.(object) ?? [])].map(({ field, message }) => ({
    id: field,
    text: `A new object with this content will be refused. ${field}: ${message}`,
  }));
}

function podOf(object: ApiObject): PodTemplateSpec | undefined {
  type Holder = { readonly spec?: { readonly template?: PodTemplateSpec; readonly jobTemplate?: Holder } };
  const { spec } = object as Holder;
  return object.kind === 'Pod' ? (object as PodTemplateSpec) : (spec?.jobTemplate?.spec ?? spec)?.template;
}

function violations(object: ApiObject, level: LevelVersion): readonly Problem[] {
  const { spec, metadata } = podOf(object) ?? {};
  if (spec === undefined) return [];
  return violationsOf({ spec, annotations: metadata?.annotations ?? {} }, level).map((one) => ({
    id: one.reason,
    text: `Pod Security will refuse new pods: ${inDetail([one])}. Correct that, or pin the namespace's enforce-version.`,
  }));
}

function lostRights(role: ApiObject): readonly Problem[] {
  if (!since(35) || (role.kind !== 'Role' && role.kind !== 'ClusterRole')) return [];
  const has = (rule: unknown, field: string, ...words: string[]): boolean =>
    listAt(rule, field).some((word) => word === '*' || words.includes(String(word)));
  const allows = (verb: string, part: string): boolean =>
    listAt(role, 'rules').some(
      (rule) =>
        has(rule, 'apiGroups', '') &&
        has(rule, 'verbs', verb) &&
        has(rule, 'resources', `pods/${part}`, `*/${part}`),
    );
  const lost = ['exec', 'attach', 'portforward'].filter(
    (part) => allows('get', part) && !allows('create', part),
  );
  const isDefault = role.metadata.labels?.['kubernetes.io/bootstrapping'] === 'rbac-defaults';
  if (lost.length === 0 || isDefault) return [];
  const names = lost.map((part) => `pods/${part}`).join(', ');
  return [
    {
      id: 'connections',
      text: `The verb get will no longer open ${names}. Add create, if its users need that.`,
    },
  ];
}

/** The stored object lacks these fields, but its metadata still shows what its owner has sent. */
function unsupported(object: ApiObject): readonly Problem[] {
  if (!since(33) || podOf(object) === undefined) return [];
  const sent = JSON.stringify(object.metadata);
  const isUnclear = sent.includes('"f:hostUsers"') && !sent.includes('hostUsers\\":');
  const fields = Object.entries(droppedFields).flatMap(([field, pattern]) =>
    pattern.test(sent) ? field : [],
  );
  return [...fields, ...(isUnclear ? ['hostUsers'] : [])].map((id) => ({
    id,
    text: `Its manifest sets ${id}, which was dropped so far. Trivet has no user namespaces and no device claims, so pods that ask for them will not start. Remove it before you apply the manifest again.`,
  }));
}
