/**
 * Checks the expressions of a policy against the types of the kinds that the policy is for. The types of
 * built-in kinds come from the registry. The types of custom kinds come from the schema in their definition.
 */

import { decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ValidatingAdmissionPolicy } from '../../kubernetes/api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { CustomResourceDefinition } from '../../kubernetes/api/schemas/generated/types/apiextensions-v1.ts';
import type { ApiType, GroupVersionKind, Registry } from '../../kubernetes/api/schemas/registry.ts';
import { typeOfApiType } from '../../kubernetes/apiserver/admission/expressions/kind-type.ts';
import type { Type } from '../../kubernetes/apiserver/cel/types.ts';
import { typeOfSchema } from '../../kubernetes/apiserver/custom-resources/rules/schema-type.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import {
  checkPolicyTypes,
  type KindsOf,
  kindsOfPolicy,
  type SeenKind,
} from '../../kubernetes/apiserver/kinds/admissionregistration/policy-types.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';
import type { CheckPolicy } from '../../kubernetes/controllers/admission-policies/check-policies.ts';

/**
 * The returned function rejects if the CustomResourceDefinition of a custom kind cannot be read. A definition
 * that does not exist is not an error.
 */
export function policyChecker(registry: Registry, kinds: Kinds): CheckPolicy {
  const all = (): readonly Resource[] => kinds.groupVersions.flatMap(({ resources }) => resources);
  const kindsOf: KindsOf = (group, version, resource) =>
    all().filter(
      (one) => (group === '' || one.group === group) && one.version === version && one.resource === resource,
    );
  const typeOf = async (wanted: GroupVersionKind): Promise<Type | null> => {
    const { group, version, kind } = wanted;
    const found = all().find((one) => one.group === group && one.version === version && one.kind === kind);
    if (found === undefined) return null;
    if (found.isCustom === true) return await customType(registry, kinds, found);
    const type = registry.kind(wanted);
    return type === null ? null : typeOfApiType(type);
  };
  return async (object) => {
    const policy = object as unknown as ValidatingAdmissionPolicy;
    const named = kindsOfPolicy(policy, kindsOf);
    const params = named.params === null ? null : await typeOf(named.params);
    const found = await Promise.all(named.objects.map(async (kind) => ({ kind, type: await typeOf(kind) })));
    const seen = found.filter((one): one is SeenKind => one.type !== null);
    return checkPolicyTypes(policy, seen, params);
  };
}

const definitions = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  resource: 'customresourcedefinitions',
} as const;
const metadataType = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

async function customType(registry: Registry, kinds: Kinds, resource: Resource): Promise<Type | null> {
  const ofDefinitions = kinds.served(kinds.resource(definitions) as Resource);
  const stored = await ofDefinitions.objects.get(`${resource.resource}.${resource.group}`);
  if (stored === null) return null;
  const { spec } = decodeFromStore(stored.bytes, stored.revision) as unknown as CustomResourceDefinition;
  const served = spec?.versions?.find(({ name }) => name === resource.version);
  const schema = served?.schema?.openAPIV3Schema;
  const type = schema === undefined ? null : typeOfSchema(schema, true);
  if (type?.kind !== 'object') return type;
  // Policies can use all metadata. Rules in the schema itself can use only `name` and `generateName`.
  const metadata = typeOfApiType(registry.type(metadataType) as ApiType);
  const fields = new Map([...type.fields, ['metadata', { property: 'metadata', type: metadata }]]);
  return { ...type, name: resource.kind, fields };
}
