/**
 * Defaults and checks of role bindings. (pkg/apis/rbac/validation/validation.go,
 * pkg/apis/rbac/v1/defaults.go) Pure.
 */
import { dnsSubdomain, pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  ClusterRoleBinding,
  RoleRef,
  Subject,
} from '../../../api/schemas/generated/types/api-rbac-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidShown, notSupported, required } from '../field-errors.ts';
import {
  checkFilled,
  checkFilledName,
  checkName,
  checkOneOf,
  inList,
  isSame,
  when,
} from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';

const rbacGroup = 'rbac.authorization.k8s.io';

/** RoleBinding and ClusterRoleBinding have the same fields. */
type Binding = Pick<ClusterRoleBinding, 'roleRef' | 'subjects'>;

export function setBindingDefaults<T extends Binding>(binding: T): T {
  const changes = {
    roleRef: (ref: RoleRef) => withDefaults(ref, { apiGroup: rbacGroup }),
    subjects: each<Subject>((subject) =>
      subject.kind === 'User' || subject.kind === 'Group'
        ? withDefaults(subject, { apiGroup: rbacGroup })
        : subject,
    ),
  };
  return withChanged<Binding>(binding, changes) as T;
}

/** @param kinds the kinds of roles that can be bound */
export function checkBinding(
  { roleRef, subjects }: Binding,
  { kinds, isNamespaced }: { readonly kinds: readonly string[]; readonly isNamespaced: boolean },
): FieldError[] {
  const { apiGroup = '', kind = '', name } = roleRef ?? {};
  return [
    ...checkOneOf(apiGroup, 'roleRef.apiGroup', [rbacGroup]),
    ...checkOneOf(kind, 'roleRef.kind', kinds),
    ...checkFilledName(pathSegment, name, 'roleRef.name'),
    ...inList(subjects, 'subjects', (subject, field) => checkSubject(subject, isNamespaced, field)),
  ];
}

/**
 * Refuses a change of the role, because permission to change the subjects of a binding does not imply
 * permission to bind other roles.
 */
export function checkRoleKept(next: Binding, old: Binding): FieldError[] {
  if (isSame(next.roleRef, old.roleRef)) return [];
  const { apiGroup, kind, name } = next.roleRef;
  const shown = goStruct({ APIGroup: apiGroup, Kind: kind, Name: name });
  return [invalidShown('roleRef', shown, 'cannot change roleRef')];
}

function checkSubject(subject: Subject, isNamespaced: boolean, field: string): FieldError[] {
  return [...checkFilled(subject.name, `${field}.name`), ...checkKind(subject, isNamespaced, field)];
}

function checkKind(
  { kind = '', name = '', apiGroup = '', namespace = '' }: Subject,
  isNamespaced: boolean,
  field: string,
): FieldError[] {
  const group = `${field}.apiGroup`;
  switch (kind) {
    case 'ServiceAccount':
      return [
        ...(name === '' ? [] : checkName(dnsSubdomain, name, `${field}.name`)),
        ...when(apiGroup !== '', notSupported(group, apiGroup, [''])),
        ...when(!isNamespaced && namespace === '', required(`${field}.namespace`)),
      ];
    case 'User':
    case 'Group':
      return when(apiGroup !== rbacGroup, notSupported(group, apiGroup, [rbacGroup]));
    default:
      return [notSupported(`${field}.kind`, kind, ['ServiceAccount', 'User', 'Group'])];
  }
}
