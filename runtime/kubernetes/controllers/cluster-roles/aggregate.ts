/**
 * Keeps the rules of aggregated ClusterRoles, such as admin, edit and view, up to date. An aggregated role
 * gets the rules of every role that its selectors match. (pkg/controller/clusterroleaggregation)
 */
import { isDeepStrictEqual } from 'node:util';
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import type { ClusterRole } from '../../api/schemas/generated/types/api-rbac-v1.ts';
import { selects } from '../../apiserver/kinds/meta/selection.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

export interface ObservedRole {
  /** null if the role was deleted */
  readonly role: ObjectLike<ClusterRole> | null;
  readonly all: readonly ObjectLike<ClusterRole>[];
}

export function planAggregation({ role, all }: ObservedRole): readonly Write[] {
  if (role === null || !isAggregated(role)) return [];
  const rules = gatherRules(role, all);
  if (isDeepStrictEqual(rules, role.rules ?? [])) return [];
  const { name = '' } = role.metadata;
  const body = { kind: 'ClusterRole', apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name }, rules };
  const ref = refIn(resources.clusterRoles, { name });
  return [{ kind: 'patch', ref, patch: { kind: 'apply', force: true, body } }];
}

/**
 * Returns the rules of all roles that the selectors match, ordered by selector, then by role name. Each rule
 * appears once.
 */
function gatherRules(
  role: ObjectLike<ClusterRole>,
  all: readonly ObjectLike<ClusterRole>[],
): readonly unknown[] {
  const sorted = [...all].sort((a, b) => (String(a.metadata.name) < String(b.metadata.name) ? -1 : 1));
  const rules: unknown[] = [];
  for (const selector of role.aggregationRule?.clusterRoleSelectors ?? []) {
    for (const other of sorted) {
      const isOther = other.metadata.name !== role.metadata.name;
      if (!isOther || selects(selector, other.metadata.labels) !== true) continue;
      for (const rule of other.rules ?? []) {
        if (!rules.some((one) => isDeepStrictEqual(one, rule))) rules.push(rule);
      }
    }
  }
  return rules;
}

function isAggregated(role: ObjectLike<ClusterRole>): boolean {
  return role.aggregationRule !== undefined;
}

export function runAggregation(context: ControllerContext): void {
  const client = context.clientOf('clusterrole-aggregation-controller');
  const roles = context.informers.of(resources.clusterRoles);
  // The old and the new labels of a changed role may match the selectors of different aggregated roles. So
  // every change leads to a check of all aggregated roles.
  const keysOf = (): readonly string[] => roles.lister.all().filter(isAggregated).map(keyOf);
  runWriter(context, client, {
    name: 'cluster roles',
    workers: 1,
    sources: [{ informer: roles, keysOf }],
    observe: (key): ObservedRole => ({ role: roles.lister.byKey(key), all: roles.lister.all() }),
    plan: planAggregation,
  });
}
