/**
 * Indexes roles by name, and bindings by subject. A cluster may have ten thousand bindings, but only a few
 * apply to each user. The caller must report every change of these objects. Pure except for the index.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import type { UserInfo } from '../../api/user.ts';
import { type PolicyRule, rulesOf } from './policy-rule.ts';

export interface Subject {
  readonly kind: string;
  readonly name: string;
  /** The namespace of a service account; '' if the binding does not name it. */
  readonly namespace: string;
}

export interface RoleReference {
  readonly kind: string;
  readonly name: string;
}

export interface Binding {
  readonly name: string;
  /** '' for a ClusterRoleBinding. */
  readonly namespace: string;
  readonly role: RoleReference;
  readonly subjects: readonly Subject[];
}

/** A binding, and its first subject that matches the user. */
export interface AppliedBinding {
  readonly binding: Binding;
  readonly subject: Subject;
}

/** Reads roles and bindings for authorization decisions. */
export interface RbacReader {
  /**
   * Returns null if the role does not exist.
   * @param namespace '' for a ClusterRole
   */
  readonly rules: (namespace: string, name: string) => readonly PolicyRule[] | null;
  /**
   * Returns the user's bindings, sorted by name.
   * @param namespace '' for ClusterRoleBindings
   */
  readonly bindings: (namespace: string, user: UserInfo) => readonly AppliedBinding[];
  /** Returns all RoleBindings of a namespace. Looks at every binding, so call it rarely. */
  readonly bindingsIn: (namespace: string) => readonly Binding[];
}

export type RbacKind = 'Role' | 'ClusterRole' | 'RoleBinding' | 'ClusterRoleBinding';

export interface RbacIndex extends RbacReader {
  /** Adds or updates a role or a binding. Objects of other kinds are ignored. */
  readonly put: (object: ApiObject) => void;
  readonly remove: (kind: RbacKind, namespace: string, name: string) => void;
}

export function createRbacIndex(): RbacIndex {
  const roles = new Map<string, readonly PolicyRule[]>();
  const bindings = new Map<string, Binding>();
  const bySubject = new Map<string, Map<string, Binding>>();
  /** The requests of one token share their user. Each change of a binding empties this. */
  let ofCluster = new WeakMap<UserInfo, readonly AppliedBinding[]>();
  const removeBinding = (place: string): void => {
    ofCluster = new WeakMap();
    const old = bindings.get(place);
    bindings.delete(place);
    for (const key of old === undefined ? [] : subjectKeys(old)) {
      const named = bySubject.get(key);
      named?.delete(place);
      if (named?.size === 0) bySubject.delete(key);
    }
  };
  const putBinding = (place: string, binding: Binding): void => {
    removeBinding(place);
    bindings.set(place, binding);
    for (const key of subjectKeys(binding)) {
      const named = bySubject.get(key) ?? new Map<string, Binding>();
      bySubject.set(key, named.set(place, binding));
    }
  };
  const find: RbacReader['bindings'] = (namespace, user) => {
    const found = new Map<string, Binding>();
    for (const key of userKeys(namespace, user)) {
      for (const [place, binding] of bySubject.get(key) ?? []) found.set(place, binding);
    }
    return [...found.values()].sort(byName).flatMap((binding) => {
      const subject = binding.subjects.find((one) => isUser(one, user, namespace));
      return subject === undefined ? [] : [{ binding, subject }];
    });
  };
  return {
    rules: (namespace, name) => roles.get(indexKeyOf(namespace, name)) ?? null,
    bindings: (namespace, user) => {
      if (namespace !== '') return find(namespace, user);
      const found = ofCluster.get(user) ?? find('', user);
      ofCluster.set(user, found);
      return found;
    },
    bindingsIn: (namespace) => [...bindings.values()].filter((one) => one.namespace === namespace),
    put: (object) => {
      const { name = '', namespace = '' } = object.metadata;
      const place = indexKeyOf(namespace, name);
      if (object.kind === 'Role' || object.kind === 'ClusterRole') roles.set(place, rulesOf(object));
      else if (object.kind === 'RoleBinding' || object.kind === 'ClusterRoleBinding') {
        putBinding(place, readBinding(object));
      }
    },
    remove: (kind, namespace, name) => {
      const place = indexKeyOf(namespace, name);
      if (kind === 'Role' || kind === 'ClusterRole') roles.delete(place);
      else removeBinding(place);
    },
  };
}

export function readBinding(object: ApiObject): Binding {
  const { name = '', namespace = '' } = object.metadata;
  return {
    name,
    namespace,
    role: { kind: stringAt(object, 'roleRef', 'kind'), name: stringAt(object, 'roleRef', 'name') },
    subjects: listAt(object, 'subjects').map((subject) => ({
      kind: stringAt(subject, 'kind'),
      name: stringAt(subject, 'name'),
      namespace: stringAt(subject, 'namespace'),
    })),
  };
}

/** The separator is a slash, because names of roles and bindings can contain colons, but no slashes. */
function indexKeyOf(namespace: string, name: string): string {
  return `${namespace}/${name}`;
}

/** The index keys of a binding: its namespace together with the user or group name of each subject. */
function subjectKeys({ namespace, subjects }: Binding): readonly string[] {
  return subjects.flatMap((subject) => {
    const name = userNameOf(subject, namespace);
    if (name !== null) return [`${namespace}/user/${name}`];
    return subject.kind === 'Group' ? [`${namespace}/group/${subject.name}`] : [];
  });
}

function userKeys(namespace: string, { name, groups }: UserInfo): readonly string[] {
  return [`${namespace}/user/${name}`, ...groups.map((group) => `${namespace}/group/${group}`)];
}

function isUser(subject: Subject, user: UserInfo, namespace: string): boolean {
  if (subject.kind === 'Group') return user.groups.includes(subject.name);
  return userNameOf(subject, namespace) === user.name;
}

/**
 * The user name of a subject. A service account without a namespace is in the namespace of the binding.
 * Returns null for a group. Also returns null if neither the service account nor the binding has a namespace.
 */
function userNameOf(subject: Subject, bindingNamespace: string): string | null {
  if (subject.kind === 'User') return subject.name;
  const namespace = subject.namespace === '' ? bindingNamespace : subject.namespace;
  if (subject.kind !== 'ServiceAccount' || namespace === '') return null;
  return `system:serviceaccount:${namespace}:${subject.name}`;
}

function byName(left: Binding, right: Binding): number {
  return left.name < right.name ? -1 : left.name > right.name ? 1 : 0;
}
