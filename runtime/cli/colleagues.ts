/** The options `--user`, `--revoke` and `--list` of `trivet kubeconfig`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { type ApiAccess, readFromApi } from '../cluster/operator/api-request.ts';
import {
  type Binding,
  bindColleague,
  type ColleagueGrant,
  certifyColleague,
  checkGrant,
  colleaguesOf,
  listBindings,
  rbacPath,
  unbindColleague,
} from '../cluster/operator/colleague.ts';
import type { ApiObject } from '../kubernetes/api/objects/object-bytes.ts';
import { hostAccessOf, inShort } from '../kubernetes/apiserver/admission/pod-security/evaluate.ts';
import { enforceLabel } from '../kubernetes/apiserver/admission/pod-security/levels.ts';
import { podOf } from '../kubernetes/apiserver/admission/pod-security/templates.ts';
import { onlyViews } from '../kubernetes/apiserver/authorization/limited-callers.ts';
import { rulesOf } from '../kubernetes/apiserver/authorization/policy-rule.ts';
import { formatKubeconfigs } from './kubeconfig-list.ts';
import { warnOfMembers } from './operators.ts';
import { CommandError } from './words/command-error.ts';

const maxShownRisks = 5;

/** Returns the colleague's credentials. An earlier kubeconfig of this colleague becomes invalid. */
export async function grantColleague(
  api: ApiAccess,
  agent: AgentAddress,
  grant: ColleagueGrant,
  allowsTakeover: boolean,
) {
  await checkGrant(api, grant);
  const risks = allowsTakeover ? [] : await findGrantRisks(api, grant);
  if (risks.length > 0)
    throw new CommandError(
      `Nothing was changed. The role ${grant.role} would let ${grant.name} reach further than a namespace: ${risks.slice(0, maxShownRisks).join('; ')}. Name a namespace without such rights with --namespace, or add --allow-takeover.`,
    );
  const { user, ...credentials } = await certifyColleague(grant, (params) =>
    askAgent(agent, 'certificate', params),
  );
  const expiresAt = await bindColleague(api, grant, user);
  const team = await askAgent(agent, 'team', { action: 'grant', name: grant.name, user, expiresAt });
  warnOfMembers(team);
  return { ...api, ...credentials, operator: grant.name };
}

/**
 * Returns the sentence for the user.
 * @param name a colleague, or the ID of an operator's kubeconfig
 */
export async function revokeKubeconfig(
  api: ApiAccess,
  agent: AgentAddress,
  name: string,
  cluster: string,
): Promise<string> {
  const before = await askAgent(agent, 'team', { action: 'list' });
  const revoke = async () => warnOfMembers(await askAgent(agent, 'team', { action: 'revoke', name }));
  if (before.kubeconfigs.some(({ id }) => id === name) || before.revokedKubeconfigs.includes(name)) {
    await revoke();
    return `The cluster ${cluster} refuses the kubeconfig ${name}.`;
  }
  const recorded = before.colleagues;
  const isOperator = before.operators.some((one) => one.name === name);
  const isKnown =
    recorded.some((one) => one.name === name && (one.user !== null || !isOperator)) ||
    colleaguesOf(recorded, await listBindings(api)).some((one) => one.name === name);
  const removal = `trivet operators remove ${name}`;
  if (!isKnown)
    throw new CommandError(
      isOperator
        ? `${name} is an operator, and keeps all rights. Name one kubeconfig by its ID from --list, or use: ${removal}`
        : `No user or kubeconfig ${name} is known, so nothing was revoked. See: trivet kubeconfig --list`,
    );
  await revoke();
  await unbindColleague(api, name);
  if (isOperator)
    return `The user ${name} is revoked. The operator ${name} keeps all rights, until: ${removal}`;
  return `${name} has no rights in the cluster ${cluster} any more.`;
}

export async function listKubeconfigs(api: ApiAccess, agent: AgentAddress): Promise<string> {
  const team = await askAgent(agent, 'team', { action: 'list' });
  const text = formatKubeconfigs(team, await listBindings(api));
  process.stderr.write('trivet: kubeconfigs that contain an operator’s key are not listed.\n');
  return text;
}

/** Returns clauses. Call it after `checkGrant`. */
async function findGrantRisks(api: ApiAccess, grant: ColleagueGrant): Promise<readonly string[]> {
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
