/** `trivet up`: starts a throw-away cluster on this computer or updates it, and says how to use it. */

import path from 'node:path';
import { isRunning } from '../../runtime/base/process-identity.ts';
import { printText } from '../../runtime/cli/print.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { describeVerdict } from '../../runtime/components/manifests/state/describe-verdict.ts';
import { BuildError } from '../base/build-error.ts';
import { sudoUser } from '../base/process/sudo-user.ts';
import { findRecipe } from '../builder/recipe/find-recipe.ts';
import { isAnnouncedTo, optionFor } from '../local/up/announcement.ts';
import {
  type ApplicationState,
  formatApplication,
  isUndone,
} from '../local/up/application/application-state.ts';
import { awaitApplication } from '../local/up/application/await-application.ts';
import {
  contextName,
  ipv6Addresses,
  maxNodes,
  networkFamilies,
  pathsOf,
  primaryAddresses,
} from '../local/up/cluster-plan.ts';
import { clustersDirectory, readClusterName, readRecord } from '../local/up/cluster-record.ts';
import { controlAt } from '../local/up/control-socket.ts';
import { launchCluster } from '../local/up/launch-cluster.ts';
import {
  type FloatingPorts,
  formatFloating,
  formatListener,
  type PublishedPort,
  parsePublishedPort,
  validateTargets,
} from '../local/up/published-ports.ts';
import type { SupervisorRequests } from '../local/up/supervisor.ts';
import { updateCluster } from '../local/up/update-cluster.ts';
import { findKubeconfig, useOwnHome } from '../local/up/user-kubeconfig.ts';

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
  readonly floating: FloatingPorts | null;
  readonly network: string | null;
  readonly logs: string;
  /** Options, fields of the recipe, and settings of the image that have no effect. */
  readonly skipped: readonly string[];
  /** The parts of this computer that the nodes use. */
  readonly borrowed: readonly string[];
  /** Null without a recipe, if only the API runs, or if the cluster has not answered. */
  readonly application: ApplicationState | null;
}

/** With `--json` the default is 0, because scripts expect a return once the manifests are applied. */
const defaultWaitSeconds = 60;

const ofEveryImage =
  'the replication of volumes, the image’s kernel modules and machine-wide sysctls (such as vm.max_map_count)';

export async function upCommand(input: Input): Promise<void> {
  const [nodes, limitSeconds] = [input.countIfGiven('nodes', 1), input.count('timeout', 1)];
  const waitSeconds = input.countIfGiven('wait', 0) ?? (input.flag('json') ? 0 : defaultWaitSeconds);
  const name = readClusterName(input.text('name'));
  if ((nodes ?? 1) > maxNodes)
    throw new BuildError('usage', `--nodes ${nodes}: it must be a whole number from 1 to ${maxNodes}.`);
  if (input.flag('witness') && (nodes ?? 3) < 3)
    throw new BuildError('usage', '--witness needs two other nodes: use --nodes 3, or leave --nodes out.');
  const ports = input.texts('publish').map(parsePublishedPort);
  const ipFamily = networkFamilies.find((one) => one === input.text('ipFamily')?.toLowerCase());
  if (ipFamily === undefined && input.text('ipFamily') !== undefined)
    throw new BuildError('usage', `--ip-family must be one of ${networkFamilies.join(', ')}.`);
  if (ipFamily === 'ipv6' && !input.flag('offline'))
    throw new BuildError(
      'usage',
      'The way out of a local cluster needs IPv4: add --offline, or use --ip-family dual.',
    );
  for (const port of ports)
    validateTargets(
      [port],
      ipFamily === 'dual' && port.target?.includes(':') ? ipv6Addresses : primaryAddresses({ ipFamily }),
    );
  const [recipe] = input.args;
  const recipeFile = recipe === undefined ? null : findRecipe(recipe);
  const isApiOnly = input.flag('apiOnly') || process.geteuid?.() !== 0;
  if (input.flag('watch') && (recipeFile === null || isApiOnly))
    throw new BuildError('usage', '--watch needs a recipe and pods: sudo trivet up RECIPE --watch');
  // A fault in `develop.watch` must not show only after the start of the cluster.
  const watching = input.flag('watch') && (await (await import('./watch.ts')).prepareWatch(recipeFile!));
  const said = new Set<string>();
  const say = (text: string): void => {
    said.add(text);
    process.stderr.write(`${text}\n`);
  };
  if (isApiOnly && !input.flag('apiOnly'))
    say('Without root, only the Kubernetes API starts, and no pod runs. For pods, use: sudo trivet up');
  useOwnHome();
  const directory = path.join(clustersDirectory(), name);
  const record = readRecord(directory);
  const running = recipeFile !== null && isRunning(record) ? record : null;
  const namedKubeconfig = input.text('kubeconfig');
  const kubeconfig = running?.kubeconfig ?? findKubeconfig(namedKubeconfig);
  if (namedKubeconfig !== undefined && path.resolve(namedKubeconfig) !== kubeconfig.file)
    throw new BuildError(
      'usage',
      `The cluster ${name} is running already, and is in ${kubeconfig.file}. Leave out --kubeconfig, and use: trivet kubeconfig --out FILE`,
    );
  const hasWitness = input.flag('witness') && !isApiOnly;
  const shared = {
    hasWitness,
    ipFamily,
    hasSlots: input.flag('slots') && !isApiOnly,
    name,
    directory,
    recipeFile,
    isApiOnly,
    ports,
    isOffline: input.flag('offline'),
    limitSeconds,
    onStep: say,
  };
  const cluster = running
    ? await updateCluster({ ...shared, nodes })
    : await launchCluster({ ...shared, kubeconfig, nodes: isApiOnly ? 1 : (nodes ?? (hasWitness ? 3 : 1)) });
  const { keys, logs, control } = pathsOf(directory);
  const apiOnly = cluster.network === null;
  const seconds = Math.round(performance.now() / 100) / 10;
  const application =
    recipeFile === null || apiOnly
      ? null
      : await awaitApplication({
          observe: () => controlAt<SupervisorRequests>(control)('observe', null),
          waitSeconds,
          onStep: say,
        });
  const report: UpReport = {
    name,
    apiOnly,
    seconds,
    kubeconfig: kubeconfig.file,
    context: contextName(name),
    nodes: cluster.endpoints.map((node) => ({
      name: node.name,
      api: `https://127.0.0.1:${node.apiPort}`,
      server: `127.0.0.1:${node.peerPort}`,
    })),
    keys,
    ports: cluster.ports,
    floating: cluster.floating,
    network: cluster.network,
    logs,
    skipped: [...cluster.skipped, ...(apiOnly ? optionsForNodes(input) : [ofEveryImage])],
    borrowed: cluster.borrowed,
    application,
  };
  printText(input, report, `${formatReport(report)}\n`);
  if (watching) await watching({ ...shared, nodes: undefined });
  if (!application?.release || !isUndone(application)) return;
  const verdict = describeVerdict(application.release);
  const advice = `Correct the recipe, and run this command again. To try the same release again: trivet update retry${optionFor(report.context)}`;
  throw new BuildError(
    'local-cluster',
    `${said.has(verdict) ? 'The release was rolled back.' : verdict}\n${advice}`,
  );
}

/** The given options that have no effect if only the API runs. */
function optionsForNodes(input: Input): readonly string[] {
  const given = {
    '--nodes': Number(input.text('nodes')) > 1,
    '--publish': input.texts('publish').length > 0,
    '--offline': input.flag('offline'),
    '--witness': input.flag('witness'),
    '--slots': input.flag('slots'),
    '--ip-family': input.text('ipFamily') !== undefined,
  };
  return Object.entries(given).flatMap(([option, isGiven]) => (isGiven ? [option] : []));
}

function formatReport(report: UpReport): string {
  const { name, skipped } = report;
  const owner = sudoUser();
  const trivet = owner === null ? 'trivet' : 'sudo trivet';
  const asOwner = owner !== null && isAnnouncedTo(owner, report.context) ? 'trivet' : trivet;
  const choice = optionFor(report.context);
  return [
    headlineOf(report),
    '',
    `kubectl:    context ${report.context} in ${report.kubeconfig}`,
    ...report.ports.map(
      (port) =>
        `Published:  ${formatListener(port)} -> port ${port.nodePort} of ${port.target ?? 'the nodes'}`,
    ),
    ...(report.floating === null ? [] : [formatFloating(report.floating)]),
    ...(skipped.length === 0 ? [] : [`Skipped:    ${skipped.join(', ')}`]),
    `Borrowed:   this computer’s ${report.borrowed.join(', ')}`,
    `Logs:       ${report.logs}`,
    `Status:     ${asOwner} status${choice}`,
    `Power:      ${trivet} machines off node-1${choice}`,
    `Remove it:  ${trivet} down --name ${name}`,
    ...(report.application === null ? [] : formatApplication(report.application)),
  ].join('\n');
}

function headlineOf({ name, seconds, apiOnly, application }: UpReport): string {
  if (application && isUndone(application)) return `The cluster ${name} runs, but not with this release.`;
  if (application?.release?.outcome === 'stopped')
    return `The cluster ${name} runs, but its release has failed.`;
  return `The cluster ${name} is ready after ${seconds} s${apiOnly ? ', with the API alone' : ''}.`;
}
