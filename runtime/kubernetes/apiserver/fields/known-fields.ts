/**
 * The fields that a field selector may name, by resource. Their values are read from the object in the
 * version of the request. (kubernetes/pkg/apis/GROUP/VERSION/conversion.go, and `ToSelectableFields` of each
 * registry) Pure.
 */
import { booleanAt, listAt, numberAt, stringAt } from '../../api/objects/read-path.ts';

export type FieldValue = (object: unknown) => string;
export type KnownFields = Readonly<Record<string, FieldValue>>;

export interface FieldRules {
  readonly fields: KnownFields;
  /** The error message for a field that is not in `fields`. */
  readonly refusal: (field: string) => string;
}

const metadata: KnownFields = {
  'metadata.name': (object) => stringAt(object, 'metadata', 'name'),
  'metadata.namespace': (object) => stringAt(object, 'metadata', 'namespace'),
};

/** For resources without rules of their own. */
export const defaultRules: FieldRules = {
  fields: metadata,
  refusal: (field) =>
    `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
};

/** Fields whose name is the path of their value. */
function plain(...fields: readonly string[]): KnownFields {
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
  ...plain('spec.nodeName'),
  // The old name of `spec.nodeName`.
  'spec.host': (object) => stringAt(object, 'spec', 'nodeName'),
  ...plain('spec.restartPolicy', 'spec.schedulerName', 'spec.serviceAccountName'),
  'spec.hostNetwork': (object) => String(booleanAt(object, 'spec', 'hostNetwork') ?? false),
  ...plain('status.phase', 'status.nominatedNodeName'),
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
  ...plain(...objectReferenceFields.map((field) => `involvedObject.${field}`)),
  ...plain('reason', 'type'),
  reportingComponent,
  source: (object) => stringAt(object, 'source', 'component') || reportingComponent(object),
};

/** The fields of an event under their names in the group `events.k8s.io`. */
const regardingFields: KnownFields = {
  ...metadata,
  ...plain(...objectReferenceFields.map((field) => `regarding.${field}`)),
  ...plain('reason', 'type', 'reportingController'),
};

function notSupported(field: string): string {
  return `field label not supported: ${field}`;
}

function rules(fields: KnownFields): FieldRules {
  return { fields, refusal: notSupported };
}

const name: KnownFields = plain('metadata.name');

/** The rules of resources that have more or fewer fields than `defaultRules`, by `GROUP/RESOURCE`. */
export const specialRules: ReadonlyMap<string, FieldRules> = new Map([
  ['/pods', rules(podFields)],
  ['/events', rules(eventFields)],
  ['events.k8s.io/events', rules(regardingFields)],
  ['/namespaces', rules({ ...name, ...plain('status.phase') })],
  [
    '/nodes',
    rules({
      ...name,
      'spec.unschedulable': (object) => String(booleanAt(object, 'spec', 'unschedulable') ?? false),
    }),
  ],
  ['/replicationcontrollers', rules({ ...metadata, ...count('status.replicas', 'status', 'replicas') })],
  ['/secrets', rules({ ...metadata, ...plain('type') })],
  ['/services', rules({ ...metadata, ...plain('spec.clusterIP', 'spec.type') })],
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
      fields: { ...name, ...plain('spec.nodeName', 'spec.driver') },
      refusal: (field) => `field label not supported for resource.k8s.io/v1, Kind=ResourceSlice: ${field}`,
    },
  ],
  ['certificates.k8s.io/certificatesigningrequests', rules({ ...name, ...plain('spec.signerName') })],
]);
