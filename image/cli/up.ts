/** `trivet up`: starts a throw-away cluster on this computer, and says how to use it. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { BuildError } from '../build-error.ts';
import { findRecipe } from '../recipe/find-recipe.ts';
import { contextName, maxNodes, pathsOf } from '../up/cluster-plan.ts';
import { clustersDirectory, readClusterName } from '../up/cluster-record.ts';
import { launchCluster } from '../up/launch-cluster.ts';
import { formatListener, type PublishedPort, parsePublishedPort } from '../up/published-ports.ts';
import { findKubeconfig, sudoUser, useOwnHome } from '../up/user-kubeconfig.ts';

export interface UpOptions {
  readonly recipe: string | undefined;
  readonly nodes: number;
  readonly name: string | undefined;
  readonly publish: readonly string[];
  readonly offline: boolean;
  readonly apiOnly: boolean;
  readonly kubeconfig: string | undefined;
  readonly limitSeconds: number;
  readonly json: boolean;
}

/** The output of `--json`. */
export interface UpReport {
  readonly name: string;
  readonly apiOnly: boolean;
  readonly seconds: number;
  readonly kubeconfig: string;
  readonly context: string;
  /** `server` and `keys` are the values for the options of the same names. */
  readonly nodes: readonly { readonly name: string; readonly api: string; readonly server: string }[];
  readonly keys: string;
  readonly ports: readonly PublishedPort[];
  readonly network: string | null;
  readonly logs: string;
  /** Options, fields of the recipe, and settings of the image that have no effect. */
  readonly skipped: readonly string[];
}

const ofEveryImage = 'the image’s kernel modules and machine-wide sysctls (such as vm.max_map_count)';

export async function upCommand(options: UpOptions): Promise<void> {
  const name = readClusterName(options.name);
  if (options.nodes > maxNodes)
    throw new BuildError(
      'usage',
      `--nodes ${options.nodes}: it must be a whole number from 1 to ${maxNodes}.`,
    );
  const ports = options.publish.map(parsePublishedPort);
  const recipeFile = options.recipe === undefined ? null : findRecipe(options.recipe);
  const isApiOnly = options.apiOnly || process.geteuid?.() !== 0;
  const say = (text: string): void => void process.stderr.write(`${text}\n`);
  if (isApiOnly && !options.apiOnly)
    say('Without root, only the Kubernetes API starts, and no pod runs. For pods, use: sudo trivet up');
  useOwnHome();
  const directory = path.join(clustersDirectory(), name);
  const kubeconfig = findKubeconfig(options.kubeconfig);
  const cluster = await launchCluster({
    name,
    directory,
    recipeFile,
    isApiOnly,
    nodes: isApiOnly ? 1 : options.nodes,
    ports,
    isOffline: options.offline,
    kubeconfig,
    limitSeconds: options.limitSeconds,
    onStep: say,
  });
  const { keys, logs, server } = pathsOf(directory);
  const report: UpReport = {
    name,
    apiOnly: isApiOnly,
    seconds: Math.round(performance.now() / 100) / 10,
    kubeconfig: kubeconfig.file,
    context: contextName(name),
    nodes: cluster.endpoints.map((node) => ({
      name: node.name,
      api: `https://127.0.0.1:${node.apiPort}`,
      server: `127.0.0.1:${node.peerPort}`,
    })),
    keys,
    ports: cluster.ports,
    network: cluster.network,
    logs,
    skipped: [...cluster.skipped, ...(isApiOnly ? optionsForNodes(options) : [ofEveryImage])],
  };
  writeFileSync(server, report.nodes[0]?.server ?? '');
  process.stdout.write(`${options.json ? JSON.stringify(report, null, 2) : formatReport(report)}\n`);
}

/** The given options that have no effect if only the API runs. */
function optionsForNodes({ nodes, publish, offline }: UpOptions): readonly string[] {
  const given = { '--nodes': nodes > 1, '--publish': publish.length > 0, '--offline': offline };
  return Object.entries(given).flatMap(([option, isGiven]) => (isGiven ? [option] : []));
}

function formatReport(report: UpReport): string {
  const { name, skipped } = report;
  const trivet = sudoUser() === null ? 'trivet' : 'sudo trivet';
  const keys = /^[\w./-]+$/.test(report.keys) ? report.keys : `'${report.keys.replaceAll("'", "'\\''")}'`;
  return [
    `The cluster ${name} is ready after ${report.seconds} s${report.apiOnly ? ', with the API alone' : ''}.`,
    '',
    `kubectl:    context ${report.context} in ${report.kubeconfig}`,
    ...report.ports.map(
      (port) => `Published:  ${formatListener(port)} -> port ${port.nodePort} of the nodes`,
    ),
    ...(skipped.length === 0 ? [] : [`Skipped:    ${skipped.join(', ')}`]),
    `Logs:       ${report.logs}`,
    `Status:     ${trivet} status --server ${report.nodes[0]?.server} --keys ${keys}`,
    `Remove it:  ${trivet} down --name ${name}`,
  ].join('\n');
}
