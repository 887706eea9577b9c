/**
 * Checks the field selectors of a resource, and matches objects against them. The values of the fields are
 * read from the object in the version of the request. (kubernetes/pkg/apis/GROUP/VERSION/conversion.go, and
 * `ToSelectableFields` of each registry) Pure.
 */

import { booleanAt, listAt, numberAt, stringAt } from '../../api/objects/read-path.ts';
import { type FieldSelector, matchesFields } from '../../api/selectors/field-selector.ts';
import { ApiError } from '../../api/status.ts';
import type { Resource } from '../resources/resource.ts';

export type FieldValue = (object: unknown) => string;
type KnownFields = Readonly<Record<string, FieldValue>>;

export interface FieldRules {
  readonly fields: KnownFields;
  /** The error message for a field that is not in `fields`. */
  readonly refusal: (field: string) => string;
}

/** Throws `ApiError` (400) with kube-apiserver's message if the resource does not know a field. */
export function checkFields({ fields, refusal }: FieldRules, selector: FieldSelector): void {
  const unknown = selector.find(({ field }) => !Object.hasOwn(fields, field));
  if (unknown !== undefined) throw new ApiError('BadRequest', refusal(unknown.field));
}

/**
 * @param selector must have passed `checkFields`.
 * @param object in the version of the request
 */
export function hasFields({ fields }: FieldRules, selector: FieldSelector, object: unknown): boolean {
  return matchesFields(selector, (field) => (Object.hasOwn(fields, field) ? fields[field]!(object) : ''));
}

export function fieldRulesOf({ group, resource }: Pick<Resource, 'group' | 'resource'>): FieldRules {
  return specialRules.get(`${group}/${resource}`) ?? defaultRules;
}

const metadata = plainFields('metadata.name', 'metadata.namespace');

/** For resources without rules of their own. */
const defaultRules: FieldRules = {
  fields: metadata,
  refusal: (field) =>
    `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
};

/** Fields whose name is the path of their value. */
export function plainFields(...fields: readonly string[]): KnownFields {
  return Object.fromEntries(
    fields.map((field) => [field, (object) => stringAt(object, ...field.split('.'))]),
  );
}

function count(field: string, ...path: readonly string[]): KnownFields {
  return { [field]: (object) => String(numberAt(object, ...path)) };
}

const podIp: FieldValue = (object) => {
  const [first] = listAt(object, 'status', 'podIPs');
  return stringAt(first, 'ip') || stringAt(object, 'status', 'podIP');
};

const podFields: KnownFields = {
  ...metadata,
  ...plainFields('spec.nodeName'),
  // The old name of `spec.nodeName`.
  'spec.host': (object) => stringAt(object, 'spec', 'nodeName'),
  ...plainFields('spec.restartPolicy', 'spec.schedulerName', 'spec.serviceAccountName'),
  'spec.hostNetwork': (object) => String(booleanAt(object, 'spec', 'hostNetwork') ?? false),
  ...plainFields('status.phase', 'status.nominatedNodeName'),
  'status.podIP': podIp,
  // The kube-apiserver accepts this field, but gives it no value.
  'status.podIPs': () => '',
};

const reportingComponent: FieldValue = (object) => stringAt(object, 'reportingComponent');

const objectReferenceFields = [
  'kind',
  'namespace',
  'name',
  'uid',
  'apiVersion',
  'resourceVersion',
  'fieldPath',
];

const eventFields: KnownFields = {
  ...metadata,
  ...plainFields(...objectReferenceFields.map((field) => `involvedObject.${field}`)),
  ...plainFields('reason', 'type'),
  reportingComponent,
  source: (object) => stringAt(object, 'source', 'component') || reportingComponent(object),
};

/** The fields of an event under their names in the group `events.k8s.io`. */
const regardingFields: KnownFields = {
  ...metadata,
  ...plainFields(...objectReferenceFields.map((field) => `regarding.${field}`)),
  ...plainFields('reason', 'type', 'reportingController'),
};

export function rulesWith(fields: KnownFields): FieldRules {
  return { fields, refusal: (field) => `field label not supported: ${field}` };
}

const name: KnownFields = plainFields('metadata.name');

/** The rules of resources that have more or fewer fields than `defaultRules`, by `GROUP/RESOURCE`. */
const specialRules: ReadonlyMap<string, FieldRules> = new Map([
  ['/pods', rulesWith(podFields)],
  ['/events', rulesWith(eventFields)],
  ['events.k8s.io/events', rulesWith(regardingFields)],
  ['/namespaces', rulesWith({ ...name, ...plainFields('status.phase') })],
  [
    '/nodes',
    rulesWith({
      ...name,
      'spec.unschedulable': (object) => String(booleanAt(object, 'spec', 'unschedulable') ?? false),
    }),
  ],
  ['/replicationcontrollers', rulesWith({ ...metadata, ...count('status.replicas', 'status', 'replicas') })],
  ['/secrets', rulesWith({ ...metadata, ...plainFields('type') })],
  ['/services', rulesWith({ ...metadata, ...plainFields('spec.clusterIP', 'spec.type') })],
  [
    'batch/jobs',
    {
      fields: { ...metadata, ...count('status.successful', 'status', 'succeeded') },
      refusal: (field) => `field label ${JSON.stringify(field)} not supported for Job`,
    },
  ],
  [
    'resource.k8s.io/resourceslices',
    {
      fields: { ...name, ...plainFields('spec.nodeName', 'spec.driver') },
      refusal: (field) => `field label not supported for resource.k8s.io/v1, Kind=ResourceSlice: ${field}`,
    },
  ],
  [
    'certificates.k8s.io/certificatesigningrequests',
    rulesWith({ ...name, ...plainFields('spec.signerName') }),
  ],
]);
