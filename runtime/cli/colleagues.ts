/** The options `--user`, `--revoke` and `--list` of `trivet kubeconfig`. */

import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ApiAccess } from '../cluster/operator/api-request.ts';
import {
  bindColleague,
  type ColleagueGrant,
  certifyColleague,
  checkGrant,
  colleaguesOf,
  listBindings,
  unbindColleague,
} from '../cluster/operator/colleague.ts';
import { findGrantRisks } from './grant-risks.ts';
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
