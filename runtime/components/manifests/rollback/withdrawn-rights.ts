/**
 * Takes the rights that a release has withdrawn out of the earlier release. Only the service accounts of that
 * release's own pods get theirs back, because the earlier programs need them. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { compactRules, missingRules } from '../../../kubernetes/apiserver/authorization/covers.ts';
import { rulesOf, writeRule } from '../../../kubernetes/apiserver/authorization/policy-rule.ts';
import { podSpecOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { titleOf } from '../objects/references.ts';

/** Returns the earlier roles and bindings that must change. */
export function withoutWithdrawnRights(
  earlier: readonly ApiObject[],
  failed: readonly ApiObject[],
): readonly ApiObject[] {
  const own = new Set(
    earlier
      .filter((one) => isSet(podSpecOf(one), 'containers'))
      .map((one) =>
        titleIn(one, 'ServiceAccount', stringAt(podSpecOf(one), 'serviceAccountName') || 'default'),
      ),
  );
  const granted = new Set(
    bindingsIn(failed).flatMap((one) => subjectsOf(one).map((who) => grantOf(one, who))),
  );
  const bindings = bindingsIn(earlier).flatMap((binding) => {
    const stays = subjectsOf(binding).map((who) => own.has(who) || granted.has(grantOf(binding, who)));
    const subjects = listAt(binding, 'subjects').filter((_, index) => stays[index]);
    return stays.includes(false) ? { ...binding, subjects } : [];
  });
  const later = new Map(failed.map((one) => [titleOf(one), one]));
  const bindingsOf = Map.groupBy(bindingsIn(earlier), roleOf);
  const roles = earlier
    .filter((one) => isRbac(one) && one.kind.endsWith('Role') && !isSet(one, 'aggregationRule'))
    .flatMap((role) => {
      const holders = (bindingsOf.get(titleOf(role)) ?? []).flatMap(subjectsOf);
      const next = later.get(titleOf(role));
      // The bindings of a dropped role have lost their subjects above.
      if (holders.length > 0 && (next === undefined || holders.every((who) => own.has(who)))) return [];
      const [before, after] = [rulesOf(role), next ? rulesOf(next) : []];
      if (missingRules(after, before).length === 0) return [];
      const common = [
        ...missingRules([], before).filter((rule) => missingRules(after, [rule]).length === 0),
        ...missingRules([], after).filter((rule) => missingRules(before, [rule]).length === 0),
      ];
      return { ...role, rules: compactRules(common).map(writeRule) };
    });
  return [...bindings, ...roles];
}

function isRbac({ apiVersion }: ApiObject): boolean {
  return apiVersion.startsWith('rbac.authorization.k8s.io/');
}

function bindingsIn(objects: readonly ApiObject[]): readonly ApiObject[] {
  return objects.filter((one) => isRbac(one) && one.kind.endsWith('Binding'));
}

function titleIn({ metadata }: ApiObject, kind: string, name: string, namespace = ''): string {
  return titleOf({ kind, metadata: { name, namespace: namespace || metadata.namespace || '' } });
}

function roleOf(binding: ApiObject): string {
  return titleIn(binding, stringAt(binding, 'roleRef', 'kind'), stringAt(binding, 'roleRef', 'name'));
}

function subjectsOf(binding: ApiObject): readonly string[] {
  return listAt(binding, 'subjects').map((one) => {
    const [kind, name] = [stringAt(one, 'kind'), stringAt(one, 'name')];
    return kind === 'ServiceAccount'
      ? titleIn(binding, kind, name, stringAt(one, 'namespace'))
      : `${kind} ${name}`;
  });
}

/** The binding's name does not count, so that a renamed binding withdraws nothing. */
function grantOf(binding: ApiObject, who: string): string {
  return JSON.stringify([titleIn(binding, binding.kind, ''), roleOf(binding), who]);
}
