/** Ingress classes. (pkg/apis/networking, pkg/registry/networking/ingressclass) Pure. */
import { dnsLabel } from '../../../api/objects/name-rules.ts';
import type {
  IngressClass,
  IngressClassParametersReference,
} from '../../../api/schemas/generated/types/api-networking-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField, notSupported, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkDomainPrefixedPath } from '../meta/domain-names.ts';
import { checkName, checkUnchanged, when } from '../meta/field-checks.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkReference } from './ingress-backends.ts';

const maxControllerLength = 250;
const scopes = ['Cluster', 'Namespace'];

export const ingressClasses = kindStrategy<IngressClass>({
  countsGenerations: true,
  setDefaults: (object) =>
    withChanged(object, {
      spec: (spec) =>
        withChanged(spec, { parameters: (found) => ({ ...found, scope: found.scope ?? 'Cluster' }) }),
    }),
  check: ({ spec }) => checkSpec(spec?.controller ?? '', spec?.parameters),
  checkUpdate: (next, old) =>
    checkUnchanged(next.spec?.controller ?? '', old.spec?.controller ?? '', 'spec.controller'),
});

function checkSpec(
  controller: string,
  parameters: IngressClassParametersReference | undefined,
): FieldError[] {
  const field = 'spec.controller';
  return [
    ...when(controller.length > maxControllerLength, tooLong(field, maxControllerLength)),
    ...checkDomainPrefixedPath(controller, field),
    ...(parameters ? checkReference(parameters, 'spec.parameters') : []),
    ...(parameters ? checkScope(parameters, 'spec.parameters') : []),
  ];
}

function checkScope(
  { scope, namespace }: IngressClassParametersReference,
  field: string,
): readonly FieldError[] {
  const at = `${field}.namespace`;
  const hasNamespace = namespace !== undefined && namespace !== null;
  switch (scope ?? null) {
    case null:
      return [required(`${field}.scope`)];
    case 'Cluster':
      return when(hasNamespace, forbiddenField(at, "`parameters.scope` is set to 'Cluster'"));
    case 'Namespace':
      if (!hasNamespace) return [required(at, "`parameters.scope` is set to 'Namespace'")];
      return checkName(dnsLabel, namespace, at);
    default:
      return [notSupported(`${field}.scope`, scope, scopes)];
  }
}
