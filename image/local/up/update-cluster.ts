/** `trivet up RECIPE` on a running cluster: prepares the recipe's files, and hands them to the supervisor. */
import { mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { manifestsFile } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { BuildError } from '../../base/build-error.ts';
import { differences } from '../../builder/application/differences.ts';
import { listBorrowed } from './agent-environment.ts';
import { agentDirectory, pathsOf } from './cluster-plan.ts';
import { controlAt } from './control-socket.ts';
import type { LaunchedCluster, LaunchOptions } from './launch-cluster.ts';
import { changedFiles, planLiveChange } from './live-change.ts';
import type { NextVersion } from './next-version.ts';
import { prepareCluster } from './prepare-cluster.ts';
import type { SupervisorRequests } from './supervisor.ts';

export interface UpdateOptions extends Omit<LaunchOptions, 'nodes' | 'kubeconfig'> {
  readonly nodes: number | undefined;
}

/** Further reasons are left out. */
const maxReasons = 3;

/** Omitted options keep their values. Given ones must be the cluster's own, except for new ports. */
export async function updateCluster({
  onStep,
  limitSeconds,
  ...options
}: UpdateOptions): Promise<LaunchedCluster> {
  const { name, directory, nodes, recipeFile } = options;
  const ask = controlAt<SupervisorRequests>(pathsOf(directory).control);
  const { plan, ready } = await ask('describe', null);
  const startAnew = `remove the cluster with "trivet down --name ${name}", or start another one with --name.`;
  const differences = {
    '--nodes':
      nodes !== undefined && !plan.isApiOnly && ![plan.nodes, ready.endpoints.length].includes(nodes),
    '--witness': options.hasWitness && !plan.hasWitness,
    '--slots': options.hasSlots && !plan.hasSlots,
    '--ip-family': options.ipFamily !== undefined && options.ipFamily !== (plan.ipFamily ?? 'ipv4'),
    '--offline': options.isOffline && !plan.isOffline,
    '--api-only': options.isApiOnly && !plan.isApiOnly,
  };
  for (const [option, differs] of Object.entries(differences))
    if (differs)
      throw new BuildError(
        'usage',
        `The cluster ${name} is running already, so ${option} cannot change. Leave it out, ${startAnew}`,
      );
  if (plan.hasSlots)
    throw new BuildError(
      'usage',
      `The nodes of ${name} have slots, so they take updates as machines do. Raise the recipe’s version, and run: trivet build ${recipeFile} --local`,
    );
  const added = plan.isApiOnly
    ? []
    : options.ports.filter((port) => !plan.ports.some((own) => isDeepStrictEqual(own, port)));
  const ports = [...ready.ports];
  for (const port of added) ports.push(await ask('publish', port));
  const next = mkdtempSync(path.join(directory, 'next-'));
  try {
    onStep('Preparing the next version.');
    const prepared = await prepareCluster(
      { ...plan, directory: next, recipeFile, onStep },
      pathsOf(directory).system,
    );
    const { settings, recipeName } = prepared.plan;
    if (recipeName !== plan.recipeName) {
      const own = plan.recipeName === null ? 'without a recipe' : `with the recipe ${plan.recipeName}`;
      throw new BuildError(
        'local-cluster',
        `The cluster ${name} is running already, ${own}. For ${recipeName}, ${startAnew}`,
      );
    }
    const version = { system: pathsOf(next).system, settings, limitSeconds };
    onStep('Applying the next version.');
    const notes = await ask('applyLive', version);
    if (notes === null) {
      const reason = explainRestart({ system: pathsOf(directory).system, settings: plan.settings }, version);
      onStep(`Restarting the nodes, because ${reason}. They keep their data.`);
    }
    for (const note of notes ?? (await ask('apply', version))) onStep(note);
    return { ...ready, ports, skipped: prepared.skipped, borrowed: listBorrowed(plan, process.env) };
  } finally {
    rmSync(next, { recursive: true, force: true });
  }
}

type Version = Pick<NextVersion, 'system' | 'settings'>;

/** Returns a clause, such as "the setting node.labels has changed". */
export function explainRestart(running: Version, next: Version): string {
  const reasons = new Set([
    ...differences(running.settings, next.settings).map(
      ({ path }) => `the setting ${path.slice(0, 3).join('.')} has changed`,
    ),
    ...changedFiles(running.system, next.system).map(explainFile),
  ]);
  if (reasons.size > 0) return [...reasons].slice(0, maxReasons).join(', and ');
  return planLiveChange(running.system, next.system) === null
    ? 'a pulled image has new content under its old tag'
    : 'a Job or a pod without a controller uses an image that has changed under its old tag';
}

function explainFile(file: string): string {
  if (file.endsWith('/os-release'))
    return 'the recipe’s "version" has changed (trivet up needs no higher one)';
  if (file.startsWith(agentDirectory)) return 'Trivet itself has changed';
  if (`/${file}` === manifestsFile) return 'the recipe has its first manifests, or none any more';
  return `the nodes’ file /${file.replace('usr/share/factory/', '')} has changed`;
}
