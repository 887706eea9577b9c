/** Finds the ways in which a colleague's limited role would give control over the cluster or a machine. */

import { type ApiAccess, readFromApi } from '../cluster/operator/api-request.ts';
import { type Binding, type ColleagueGrant, listBindings, rbacPath } from '../cluster/operator/colleague.ts';
import type { ApiObject } from '../kubernetes/api/objects/object-bytes.ts';
import { hostAccessOf, inShort } from '../kubernetes/apiserver/admission/pod-security/evaluate.ts';
import { enforceLabel } from '../kubernetes/apiserver/admission/pod-security/levels.ts';
import { podOf } from '../kubernetes/apiserver/admission/pod-security/templates.ts';
import { onlyViews } from '../kubernetes/apiserver/authorization/limited-callers.ts';
import { rulesOf } from '../kubernetes/apiserver/authorization/policy-rule.ts';

/** Returns clauses. Call it after `checkGrant`. */
export async function findGrantRisks(api: ApiAccess, grant: ColleagueGrant): Promise<readonly string[]> {
  const { role, namespaces } = grant;
  const read = async <Result = ApiObject>(path: string) => (await readFromApi(api, path)) as Result;
  // This name says by itself what it gives.
  if (role === 'cluster-admin' && namespaces.length === 0) return [];
  const rules = rulesOf(await read(`${rbacPath}/clusterroles/${encodeURIComponent(role)}`));
  // An aggregated role has no rules until its controller has run.
  if (role === 'view' || (rules.length > 0 && onlyViews(rules))) return [];
  if (namespaces.length === 0) return ['without --namespace, the role also applies to kube-system'];
  const bindings = await listBindings(api);
  const risks = [];
  for (const name of namespaces) {
    const path = `/api/v1/namespaces/${name}`;
    const { items } = await read<{ items: ApiObject[] }>(`${path}/pods`);
    risks.push(...risksIn(await read(path), items, bindings));
  }
  return risks;
}

/** An editor can act as every account of the namespace, and change the files that its pods read. */
function risksIn({ metadata }: ApiObject, pods: readonly ApiObject[], all: readonly Binding[]): string[] {
  const { name = '', labels } = metadata;
  if (name === 'kube-system') return ['kube-system has the cluster’s own accounts and keys'];
  const isOfNamespace = (subject: Binding['subjects'][number]): boolean =>
    subject.kind === 'ServiceAccount'
      ? subject.namespace === name
      : subject.name === `system:serviceaccounts:${name}` ||
        subject.name.startsWith(`system:serviceaccount:${name}:`);
  return [
    ...(labels?.[enforceLabel] === 'privileged' ? [`${name} has the Pod Security level privileged`] : []),
    ...pods.flatMap((pod) => {
      const access = inShort(hostAccessOf(podOf(pod)));
      return access === '' ? [] : `the pod ${name}/${pod.metadata.name} reaches its machine (${access})`;
    }),
    ...all
      .filter(({ namespace }) => namespace !== name)
      .flatMap(({ subjects, role, namespace }) =>
        subjects
          .filter(isOfNamespace)
          .map(
            (one) =>
              `the account ${one.name} of ${name} has the role ${role} in ${namespace ?? 'all namespaces'}`,
          ),
      ),
  ];
}
