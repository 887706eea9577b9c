/**
 * Definitions of custom resources. (k8s.io/apiextensions-apiserver/pkg/registry/customresourcedefinition)
 * Pure.
 */
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionSpec,
} from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { approvalAnnotation, approvalOf } from '../../custom-resources/api-approval.ts';
import { storedVersionOf } from '../../custom-resources/definition.ts';
import { cleanupFinalizer, withCondition } from '../../custom-resources/plan-definition.ts';
import { isKnownFormat } from '../../custom-resources/schema/formats.ts';
import { type Schema, schemasWithin } from '../../custom-resources/schema/schema.ts';
import { setClientDefaults } from '../admissionregistration/webhook-client.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { when } from '../meta/field-checks.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkImmutable, checkNames, checkSpec } from './check-spec.ts';

export const customResourceDefinitionStrategy = kindStrategy<CustomResourceDefinition>({
  countsGenerations: true,
  hasStatus: true,
  needsVersion: true,
  resets: { '': ['status'], status: ['metadata', 'spec'] },
  takesPlainFinalizers: true,
  setDefaults: (definition) => ({ ...definition, spec: filledSpec(definition.spec) }),
  prepareCreate: withStoredVersion,
  prepareUpdate: withStoredVersion,
  checkCreate: (object) => check(object, null),
  checkUpdate: check,
  checkStatusUpdate: checkStatus,
  warn: warnOfFormats,
  // True until the definition is marked as deleted. So a delete request only marks the definition.
  // `markDeleted` then adds a finalizer, which keeps the definition until its custom resources are deleted.
  isHeld: ({ metadata }) => (metadata?.deletionTimestamp ?? null) === null,
  markDeleted: markedDeleted,
});

/** Clients limit the size of headers. */
const maxWarnings = 20;

function warnOfFormats(
  next: CustomResourceDefinition,
  old: CustomResourceDefinition | null,
): readonly string[] {
  const before = unknownFormats(old);
  const added = [...unknownFormats(next)].filter((format) => !before.has(format));
  return added
    .slice(0, maxWarnings)
    .map((format) => `unrecognized format ${JSON.stringify(format.slice(0, 100))}`);
}

function unknownFormats(object: CustomResourceDefinition | null): Set<string> {
  const find = (schema: Schema): readonly string[] => [
    ...(schema.format && !isKnownFormat(schema.format, schema.type) ? [schema.format] : []),
    ...schemasWithin(schema).flatMap(find),
  ];
  return new Set(object?.spec.versions?.flatMap(({ schema }) => find(schema?.openAPIV3Schema ?? {})));
}

function filledSpec(spec: CustomResourceDefinitionSpec): CustomResourceDefinitionSpec {
  const { names, conversion } = spec;
  const { singular = '', listKind = '', kind = '' } = names ?? ({} as CustomResourceDefinitionNames);
  const filled = {
    ...names,
    singular: singular === '' ? kind.toLowerCase() : singular,
    listKind: listKind === '' && kind !== '' ? `${kind}List` : listKind,
  };
  const withPort = withChanged(conversion ?? { strategy: 'None' }, {
    webhook: (webhook) => withChanged(webhook, { clientConfig: setClientDefaults }),
  });
  return { ...spec, names: filled, conversion: withPort };
}

/**
 * Adds the storage version to `status.storedVersions`. Earlier storage versions stay in this list, because
 * objects may still be stored in those versions.
 */
function withStoredVersion(definition: CustomResourceDefinition): CustomResourceDefinition {
  const { status } = definition;
  const stored = status?.storedVersions ?? [];
  const version = storedVersionOf(definition);
  if (version === '' || stored.includes(version)) return definition;
  return { ...definition, status: { ...status, storedVersions: [...stored, version] } };
}

function check(next: CustomResourceDefinition, old: CustomResourceDefinition | null): readonly FieldError[] {
  const { metadata, spec, status } = next;
  const expected = `${spec.names.plural}.${spec.group}`;
  const name = metadata?.name ?? '';
  const ofName = when(
    name !== expected,
    invalidValue('metadata.name', name, 'must be spec.names.plural+"."+spec.group'),
  );
  return [
    ...ofName,
    ...checkSpec(spec, old?.spec ?? null),
    ...(old === null ? [] : checkImmutable(next, old)),
    ...checkStatus(next),
    ...checkApproval(next, old),
    ...checkStoredVersions(spec, status?.storedVersions ?? []),
  ];
}

function checkStatus({ status }: CustomResourceDefinition): readonly FieldError[] {
  return status?.acceptedNames ? checkNames(status.acceptedNames, 'status.acceptedNames') : [];
}

function checkStoredVersions(
  { versions }: CustomResourceDefinitionSpec,
  stored: readonly string[],
): readonly FieldError[] {
  const field = 'status.storedVersions';
  const lost = stored.flatMap((name, index) =>
    when(
      !(versions ?? []).some((version) => version.name === name),
      invalidValue(
        `${field}[${index}]`,
        name,
        'missing from spec.versions; must be removed from status.storedVersions first',
      ),
    ),
  );
  return stored.length === 0 ? [invalidValue(field, stored, 'must have at least one stored version')] : lost;
}

function markedDeleted(definition: CustomResourceDefinition): CustomResourceDefinition {
  const { metadata, status } = definition;
  const finalizers = metadata?.finalizers ?? [];
  if (finalizers.includes(cleanupFinalizer)) return definition;
  const condition = {
    type: 'Terminating',
    status: 'True',
    reason: 'InstanceDeletionPending',
    message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
  };
  return {
    ...definition,
    metadata: { ...metadata, finalizers: [...finalizers, cleanupFinalizer] },
    status: withCondition(status ?? {}, condition, metadata?.deletionTimestamp ?? ''),
  };
}

/**
 * Checks the approval annotation of definitions in the groups of the Kubernetes community, `*.k8s.io` and
 * `*.kubernetes.io`. (pkg/apis/apiextensions/validation, validateAPIApproval) Refuses a missing or invalid
 * approval. An update is accepted if the old definition already had the same problem.
 * @param old null if the definition is being created
 */
function checkApproval(
  next: CustomResourceDefinition,
  old: CustomResourceDefinition | null,
): readonly FieldError[] {
  const approval = approvalOf(next);
  if (approval === null || (old !== null && approval.state === approvalOf(old)?.state)) return [];
  const field = `metadata.annotations[${approvalAnnotation}]`;
  switch (approval.state) {
    case 'missing':
      return [required(field, approval.why)];
    case 'invalid':
      return [invalidValue(field, next.metadata?.annotations?.[approvalAnnotation], approval.why)];
    case 'approved':
    case 'bypassed':
      return [];
  }
}
