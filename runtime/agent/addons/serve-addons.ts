/**
 * Answers `trivet addons` and `trivet disable`. The nodes are asked each time, so that no state is stored.
 */

import type { AddonStatus, AddonsAnswer } from '../../admin/addons.ts';
import type { ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { sentencesOf } from '../../base/problems/problem.ts';
import { within } from '../../base/within.ts';
import type { NodeServices } from '../../components/component.ts';
import type { ComponentRunner } from '../../components/runner/component-runner.ts';
import { components } from '../../components/runner/components.ts';
import { RightsGuard } from '../../components/runner/rights.ts';
import { addonNames, addonSettings } from '../../config/addons/list.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import { combineReports, type NodeReport } from './combine-reports.ts';

interface Node {
  readonly runner: ComponentRunner;
  readonly services: NodeServices;
}

/** A node that takes longer to answer is reported as silent. */
const limitMilliseconds = 10_000;

/** The addons on this node. Other nodes read them at `nodes/NAME/proxy/addons/status`. */
export function ownAddons({ runner, services }: Node): readonly AddonStatus[] {
  const config = services.config();
  return addonNames.map((name) => {
    const status = { name, settings: addonSettings(config, name), ...runner.statusOf(name) };
    // The reports of the other nodes decide the state of an addon that a witness leaves to them.
    const isElsewhere =
      config.node.witness && components.find((one) => one.name === name)?.isEnabled?.(config);
    return isElsewhere ? { ...status, state: 'running' } : status;
  });
}

export async function listAddons(node: Node): Promise<AddonsAnswer> {
  const { members, nodeName, serving } = node.services;
  const own = ownAddons(node);
  const known = serving.obstacle === null ? members.known() : null;
  if (node.services.config().node.witness && !known?.some((one) => one.isOnline && !one.isWitness))
    return {
      addons: own.map((one) => (one.state === 'running' ? { ...one, state: 'waiting' } : one)),
      warnings: ['This witness runs no addons, and reaches no machine that does.'],
    };
  if (known === null)
    return { addons: own, warnings: ['This node reaches no quorum, so it shows only its own state.'] };
  const reports: NodeReport[] = node.services.config().node.witness
    ? []
    : [{ node: nodeName() ?? 'this node', addons: own }];
  const others = known.filter(({ name, isWitness }) => name !== nodeName() && !isWitness);
  const [ofCluster, answers] = await Promise.all([
    Promise.all(
      own.map(({ name }) => within(limitMilliseconds, node.runner.clusterProblems(name)).catch(() => null)),
    ),
    Promise.all(others.map(({ name, isOnline }) => (isOnline ? askNode(node.services, name) : null))),
  ]);
  reports.push(...answers.filter((answer) => answer !== null));
  return {
    addons: own.map((status, index) => withProblems(combineReports(status, reports), ofCluster[index] ?? [])),
    warnings: others.flatMap(({ name, isOnline }, index) =>
      answers[index]
        ? []
        : `${name} ${isOnline ? 'has not answered in time: ask again.' : 'is offline. It gets the addons when it returns.'}`,
    ),
  };
}

function withProblems(status: AddonStatus, more: readonly Problem[]): AddonStatus {
  const state = status.state === 'running' && more.length > 0 ? 'degraded' : status.state;
  return { ...status, state, problems: [...status.problems, ...more.map(sentencesOf)] };
}

async function askNode({ server }: NodeServices, node: string): Promise<NodeReport | null> {
  const path = `/api/v1/nodes/${encodeURIComponent(node)}/proxy/addons/status`;
  try {
    const addons = await within(
      limitMilliseconds,
      clientAs({ server }, masterUser).document(path, 'application/json'),
    );
    return Array.isArray(addons) ? { node, addons } : null;
  } catch {
    return null;
  }
}

/** Removes what a disabled addon has left in the cluster. Rejects with `AdminRefusal`. */
export async function cleanUpAddon(
  { runner, services }: Node,
  { name, deleteData }: ValidParams<'addons.cleanUp'>,
) {
  const again = `Repeat: trivet disable ${name}${deleteData ? ' --delete-data' : ''}`;
  if (runner.statusOf(name).state !== 'disabled')
    throw new AdminRefusal('busy', `${name} still runs on this node, so nothing was removed. ${again}`);
  const code = await components.find((component) => component.name === name)?.load();
  const server = new RightsGuard(name, code ?? {}, services).server(services.server);
  await code?.cleanUp?.({ ...services, server }, { deleteData }).catch((error: unknown) => {
    throw new AdminRefusal(
      'unavailable',
      `${name} is disabled, but not all of its objects were removed (${messageOf(error)}). ${again}`,
    );
  });
  return {};
}
