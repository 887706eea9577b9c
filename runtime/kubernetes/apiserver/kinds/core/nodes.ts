/**
 * Nodes. A kubelet creates the object of its node, and sends the first status with it.
 * (pkg/registry/core/node, pkg/apis/core/validation) Pure.
 */
import { readRange } from '../../../../base/ip-address.ts';
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { type Quantities, roundUpToMilli } from '../../../api/quantities.ts';
import type { Node, NodeSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import type { Strategy } from '../../handlers/served-kind.ts';
import { duplicate, forbiddenField, invalidShown, invalidValue } from '../field-errors.ts';
import { checkRangeOfAddresses, isDualStack } from '../meta/addresses.ts';
import { checkUnique, inList, when } from '../meta/field-checks.ts';
import { goText } from '../meta/go-syntax.ts';
import { checkNodeAnnotations } from './node-annotations.ts';
import { checkQuantity } from './resource-names.ts';
import { checkTaints } from './taints.ts';

export const nodes: Strategy = {
  name: dnsSubdomain,
  countsGenerations: false,
  hasStatus: true,
  takesFirstStatus: true,
  setDefaults,
  prepareCreate: (object) => withoutOldStatus(withoutConfigSource(object)),
  prepareUpdate: withoutConfigSource,
  prepareStatusUpdate: withoutOldStatus,
  check,
  checkUpdate: (next, old) => [...checkFixed(next, old), ...checkAddresses(next as unknown as Node)],
  checkStatusUpdate: (next) => [
    ...checkNodeAnnotations(annotationsOf(next)),
    ...checkResources(next as unknown as Node),
    ...checkFeatures(next as unknown as Node),
    ...checkAddresses(next as unknown as Node),
  ],
  warn,
};

/**
 * Makes `podCIDR` equal to the first item of `podCIDRs`, even if the client wrote only one of these fields.
 * Also rounds `capacity` and `allocatable`. The default of `allocatable` is `capacity`.
 */
function setDefaults(object: ApiObject): ApiObject {
  const { spec = {}, status = {} } = object as unknown as Node;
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
function withoutConfigSource(object: ApiObject): ApiObject {
  const { configSource: _, ...spec } = ((object as unknown as Node).spec ?? {}) as NodeSpec;
  return { ...object, spec };
}

/** Removes `config`, which reported how a kubelet used `configSource`. */
function withoutOldStatus(object: ApiObject): ApiObject {
  const { config: _, ...status } = (object as unknown as Node).status ?? {};
  return { ...object, status };
}

function check(object: ApiObject): readonly FieldError[] {
  const node = object as unknown as Node;
  return [
    ...checkNodeAnnotations(annotationsOf(object)),
    // The kube-apiserver uses this odd field name.
    ...checkTaints(node.spec?.taints, 'metadata.taints'),
    ...checkResources(node),
    ...checkFeatures(node),
    ...checkPodRanges(node.spec?.podCIDRs ?? []),
  ];
}

function annotationsOf({ metadata }: ApiObject): Readonly<Record<string, string>> {
  return (metadata.annotations ?? {}) as Readonly<Record<string, string>>;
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
    ...when(
      isTooMany,
      invalidShown(field, goText(ranges), 'may specify no more than one CIDR for each IP family'),
    ),
  ];
}

function checkFixed(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const [after, before] = [next, old].map((node) => (node as unknown as Node).spec ?? {}) as [
    NodeSpec,
    NodeSpec,
  ];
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
  const seen = new Set<string>();
  return inList(status?.addresses, 'status.addresses', (address, at) => {
    const key = `${address.type}\0${address.address}`;
    const isRepeated = seen.has(key);
    seen.add(key);
    return when(isRepeated, duplicate(at, address));
  });
}

function warn(object: ApiObject): readonly string[] {
  const { spec } = object as unknown as Node;
  return [
    ...(spec?.externalID ? ['spec.externalID: this field is deprecated, and is unused by Kubernetes'] : []),
  ];
}
