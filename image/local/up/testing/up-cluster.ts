/** Starts the cluster of `trivet up` in a test's own process, without a way out. */

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { canStartPrivateHosts } from '../../../../runtime/base/private-host/private-host.ts';
import { requireCleanLogs } from '../../../../runtime/testing/agent-logs.ts';
import { kubectlCommand } from '../../../../runtime/testing/commands.ts';
import { type ClusterPlan, pathsOf } from '../cluster-plan.ts';
import { type LocalCluster, startCluster } from '../local-cluster.ts';
import { applyLive } from '../next-version.ts';
import { prepareCluster } from '../prepare-cluster.ts';
import { endCluster } from '../remove-cluster.ts';
import { untilReady } from '../until-ready.ts';

/** Runs kubectl, and returns its trimmed output. Rejects if it fails. */
export type Kubectl = (words: readonly string[], input?: string) => Promise<string>;

export interface UpCluster extends Pick<LocalCluster, 'nodes' | 'network' | 'endpoints'> {
  readonly plan: ClusterPlan;
  readonly paths: ReturnType<typeof pathsOf>;
  /** Uses the API of the first node. */
  readonly kubectl: Kubectl;
  /** Writes the kubeconfig again, after the CA has changed. */
  readonly renewAccess: () => Promise<void>;
  /** Applies the next version of the recipe, like `trivet up`. Rejects if the nodes would have to restart. */
  readonly release: (recipeFile: string) => Promise<void>;
}

export const busyboxImage = 'trivet.local/busybox:1';
export const busyboxRecipe = path.join(import.meta.dirname, 'busybox.yaml');
/** The options of a test that needs local nodes. */
export const withNodes = {
  skip: !canStartPrivateHosts() && 'local nodes need root, and the right to create namespaces',
};

/**
 * Resolves when pods can run. The cluster is removed after the test; its logs stay if the test has failed.
 */
export async function upCluster(
  t: Test,
  nodes: number,
  name = 'test',
  recipeFile = busyboxRecipe,
  options: Pick<ClusterPlan, 'hasWitness' | 'hasSlots' | 'ipFamily'> = {},
): Promise<UpCluster> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-up-'));
  const { kubeconfig, logs } = pathsOf(directory);
  const running = new AsyncDisposableStack();
  t.teardown(async () => {
    await running.disposeAsync();
    await endCluster(directory);
    if (existsSync(logs))
      requireCleanLogs(readdirSync(logs).map((file) => readFileSync(path.join(logs, file), 'utf8')));
    if (t.passing()) rmSync(directory, { recursive: true });
    else t.comment(`The logs are in ${logs}`);
  });
  const { plan } = await prepareCluster({
    name,
    directory,
    nodes,
    ...options,
    recipeFile,
    isApiOnly: false,
    isOffline: true,
    ports: [],
  });
  const cluster = running.use(await startCluster(plan));
  await untilReady(plan, cluster, 180);
  return {
    ...cluster,
    plan,
    paths: pathsOf(directory),
    kubectl: kubectlWith(kubeconfig),
    renewAccess: () => untilReady(plan, { ...cluster, endpoints: cluster.endpoints.slice(0, 1) }, 60),
    release: (file) => releaseLive(plan, cluster, file),
  };
}

async function releaseLive(plan: ClusterPlan, cluster: LocalCluster, recipeFile: string): Promise<void> {
  const directory = mkdtempSync(path.join(plan.directory, 'next-'));
  try {
    const next = await prepareCluster({ ...plan, directory, recipeFile }, pathsOf(plan.directory).system);
    const version = { system: pathsOf(directory).system, settings: next.plan.settings, limitSeconds: 180 };
    if ((await applyLive(plan, cluster, version)) === null) throw new Error('the release needs a restart');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** @param prefix a command that runs kubectl, for example in another namespace */
export function kubectlWith(kubeconfig: string, prefix: readonly string[] = []): Kubectl {
  return async (words, input) =>
    (await kubectlCommand(kubeconfig).with({ prefix, input, timeout: 150_000 }).output(words)).trim();
}
