/**
 * Lets only those who may read a policy's parameters choose them. The server reads parameters with all
 * rights,
 * and a policy can put them into a message or an object. (pkg/registry/admissionregistration, authz.go)
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSet, objectAt, stringAt } from '../../../api/objects/read-path.ts';
import { invalid } from '../../../api/status.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { Kinds, ResourceName } from '../../handlers/kinds.ts';
import { forbiddenField } from '../../kinds/field-errors.ts';
import type { Asked, Plugin } from '../plugin.ts';
import type { ReadResource, Reads } from '../reads.ts';

export interface ParamAccessOptions {
  readonly reads: Reads;
  readonly kinds: Pick<Kinds, 'groupVersions'>;
  readonly authorizer: () => Promise<Authorizer>;
}

const policiesOf: Readonly<Record<string, ReadResource>> = {
  ValidatingAdmissionPolicyBinding: 'policies',
  MutatingAdmissionPolicyBinding: 'mutatingPolicies',
};
/** A missing policy or kind can become anything later, so it needs the right to read everything. */
const anything = { group: '*', version: '*', resource: '*' };

export function paramAccess({ reads, kinds, authorizer }: ParamAccessOptions): Plugin {
  return {
    validate: async (asked) => {
      const { resource, object, user } = asked;
      if (resource.group !== 'admissionregistration.k8s.io') return;
      const policies = policiesOf[resource.kind];
      const field = policies === undefined ? 'paramKind' : 'paramRef';
      if (!isSet(object, 'spec', field) || !changes(asked, [field, 'policyName'])) return;
      const policy =
        policies === undefined
          ? object
          : await reads.get(policies, '', stringAt(object, 'spec', 'policyName'));
      const name = stringAt(object, 'spec', 'paramRef', 'name');
      const namespace = stringAt(object, 'spec', 'paramRef', 'namespace');
      const verb = policies !== undefined && name === '' ? 'list' : 'get';
      const target = { ...parametersOf(policy, kinds), subresource: '', namespace, name, fields: [] };
      if ((await authorizer())({ kind: 'resource', user, verb, ...target }).isAllowed) return;
      const why = `user ${JSON.stringify(user.name)} needs the right to ${verb} these parameters (resource "${target.resource}")`;
      throw invalid(resource, asked.name, [forbiddenField(`spec.${field}`, why)]);
    },
  };
}

function changes({ object, old }: Asked, fields: readonly string[]): boolean {
  return fields.some(
    (field) => !isDeepStrictEqual(objectAt(object, 'spec')[field], objectAt(old, 'spec')[field]),
  );
}

function parametersOf(policy: ApiObject | null, kinds: ParamAccessOptions['kinds']): ResourceName {
  const [version = '', group = ''] = stringAt(policy, 'spec', 'paramKind', 'apiVersion').split('/').reverse();
  const found = kinds.groupVersions
    .find((one) => one.group === group && one.version === version)
    ?.resources.find(({ kind }) => kind === stringAt(policy, 'spec', 'paramKind', 'kind'));
  return found === undefined ? anything : { group, version, resource: found.resource };
}
