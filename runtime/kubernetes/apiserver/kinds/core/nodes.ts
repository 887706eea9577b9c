/**
 * Nodes. A kubelet creates the object of its node, and sends the first status with it.
 * (pkg/registry/core/node, pkg/apis/core/validation) Pure.
 */
import { readRange } from '../../../../base/ip-address.ts';
import { type Quantities, roundUpToMilli } from '../../../api/quantities.ts';
import type { Node, Taint } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, forbiddenField, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkRangeOfAddresses, isDualStack } from '../meta/addresses.ts';
import { checkUnique, inList, repeatTest, when } from '../meta/field-checks.ts';
import { checkQuantity } from './resource-names.ts';
import { checkTaints } from './taints.ts';

export const nodes = kindStrategy<Node>({
  hasStatus: true,
  takesFirstStatus: true,
  setDefaults,
  prepareCreate: (object) => withoutOldStatus(withoutConfigSource(object)),
  prepareUpdate: withoutConfigSource,
  prepareStatusUpdate: withoutOldStatus,
  check,
  checkUpdate: (next, old) => [...checkFixed(next, old), ...checkAddresses(next)],
  checkStatusUpdate: (next) => [
    ...checkNodeAnnotations(next.metadata?.annotations ?? {}),
    ...checkResources(next),
    ...checkFeatures(next),
    ...checkAddresses(next),
  ],
  warn: ({ spec }) =>
    spec?.externalID ? ['spec.externalID: this field is deprecated, and is unused by Kubernetes'] : [],
});

/**
 * Makes `podCIDR` equal to the first item of `podCIDRs`, even if the client wrote only one of these fields.
 * Also rounds `capacity` and `allocatable`. The default of `allocatable` is `capacity`.
 */
function setDefaults(object: Node): Node {
  const { spec = {}, status = {} } = object;
  const { podCIDR = '', podCIDRs = [] } = spec;
  const ranges = podCIDR !== '' && podCIDRs[0] !== podCIDR ? [podCIDR] : podCIDRs;
  const capacity = status.capacity && roundUpToMilli(status.capacity);
  const allocatable = status.allocatable ? roundUpToMilli(status.allocatable) : capacity;
  return {
    ...object,
    spec: ranges.length === 0 ? spec : { ...spec, podCIDR: ranges[0], podCIDRs: ranges },
    status: { ...status, ...(capacity && { capacity }), ...(allocatable && { allocatable }) },
  };
}

/** Removes `configSource`, which kubelets no longer use. */
function withoutConfigSource(object: Node): Node {
  const { configSource: _, ...spec } = object.spec ?? {};
  return { ...object, spec };
}

/** Removes `config`, which reported how a kubelet used `configSource`. */
function withoutOldStatus(object: Node): Node {
  const { config: _, ...status } = object.status ?? {};
  return { ...object, status };
}

function check(node: Node): readonly FieldError[] {
  return [
    ...checkNodeAnnotations(node.metadata?.annotations ?? {}),
    // The kube-apiserver uses this odd field name.
    ...checkTaints(node.spec?.taints, 'metadata.taints'),
    ...checkResources(node),
    ...checkFeatures(node),
    ...checkPodRanges(node.spec?.podCIDRs ?? []),
  ];
}

function checkResources({ status }: Node): readonly FieldError[] {
  const checkAll = (quantities: Quantities | undefined, field: string) =>
    Object.entries(quantities ?? {}).flatMap(([name, quantity]) =>
      checkQuantity(name, quantity, `${field}.${name}`),
    );
  return [
    ...checkAll(status?.capacity, 'status.capacity'),
    ...checkAll(status?.allocatable, 'status.allocatable'),
  ];
}

function checkFeatures({ status }: Node): readonly FieldError[] {
  const [names, field] = [status?.declaredFeatures ?? [], 'status.declaredFeatures'];
  return [
    ...checkUnique(names, field, String),
    ...inList(names, field, (name, at, index) => [
      ...when(
        name.length > 253 || !/^[A-Z][a-zA-Z\d]*(\/[a-zA-Z][a-zA-Z\d]*)*$/.test(name),
        invalidValue(at, name, 'must be a name such as MyFeature or MyFeature/part'),
      ),
      ...when(name < (names[index - 1] ?? ''), invalidValue(at, name, 'list must be sorted alphabetically')),
    ]),
  ];
}

function checkPodRanges(ranges: readonly string[]): readonly FieldError[] {
  const field = 'spec.podCIDRs';
  const families = ranges.map((range) => readRange(range)?.family);
  const isTooMany = ranges.length > 2 || (ranges.length === 2 && !isDualStack(families));
  return [
    ...inList(ranges, field, checkRangeOfAddresses),
    ...when(isTooMany, invalidValue(field, ranges, 'may specify no more than one CIDR for each IP family')),
  ];
}

function checkFixed(next: Node, old: Node): readonly FieldError[] {
  const [after, before] = [next.spec ?? {}, old.spec ?? {}];
  const ranges = before.podCIDRs ?? [];
  const hasMoved = ranges.length > 0 && ranges.join() !== (after.podCIDRs ?? []).join();
  const providerId = before.providerID ?? '';
  return [
    ...when(
      hasMoved,
      forbiddenField('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid'),
    ),
    ...when(
      providerId !== '' && providerId !== after.providerID,
      forbiddenField('spec.providerID', 'node updates may not change providerID except from "" to valid'),
    ),
    ...when(
      (after.externalID ?? '') !== (before.externalID ?? ''),
      forbiddenField('spec.externalID', 'may not be updated'),
    ),
  ];
}

function checkAddresses({ status }: Node): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(status?.addresses, 'status.addresses', (address, at) =>
    when(repeats(`${address.type}\0${address.address}`), duplicate(at, address)),
  );
}

const field = 'metadata.annotations';
const taintsKey = 'scheduler.alpha.kubernetes.io/taints';
const avoidKey = 'scheduler.alpha.kubernetes.io/preferAvoidPods';

/**
 * The checked part of an entry in `preferAvoidPods`. Any client can write the annotation, so any field may be
 * missing.
 */
interface AvoidedPod {
  readonly podSignature?: { readonly podController?: { readonly controller?: boolean } | null } | null;
}

/**
 * Checks two old node annotations. `spec.taints` has replaced them, but kube-apiserver still checks them.
 * (pkg/apis/core/validation, ValidateNodeSpecificAnnotations)
 */
function checkNodeAnnotations(annotations: Readonly<Record<string, string>>): readonly FieldError[] {
  return [
    ...checkAnnotation(annotations, taintsKey, field, (taints) => {
      if (!isListOfObjects(taints)) throw new TypeError('must be a JSON list of taints');
      return checkTaints(taints as unknown as readonly Taint[], `${field}.${taintsKey}`);
    }),
    ...checkAnnotation(annotations, avoidKey, `${field}.AvoidPods`, (avoid) => {
      const { preferAvoidPods: entries = [] } = avoid as { readonly preferAvoidPods?: unknown };
      if (!isListOfObjects(entries)) throw new TypeError('preferAvoidPods must be a list of objects');
      return inList(entries as readonly AvoidedPod[], `${field}.${avoidKey}`, checkAvoided);
    }),
  ];
}

/** @param at the field that the error names if the annotation cannot be read */
function checkAnnotation(
  annotations: Readonly<Record<string, string>>,
  key: string,
  at: string,
  check: (value: object) => readonly FieldError[],
): readonly FieldError[] {
  const text = annotations[key] ?? '';
  if (text === '') return [];
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== 'object' || value === null) throw new TypeError('must be a JSON object or list');
    return check(value);
  } catch (error) {
    return [invalidValue(at, key, (error as Error).message)];
  }
}

function isListOfObjects(value: unknown): value is readonly object[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'object' && item !== null);
}

function checkAvoided({ podSignature }: AvoidedPod, at: string): readonly FieldError[] {
  const controller = podSignature?.podController;
  if (!controller) return [required(`${at}.PodSignature`)];
  if (controller.controller === true) return [];
  return [invalidValue(`${at}.PodSignature.PodController.Controller`, false, 'must point to a controller')];
}
