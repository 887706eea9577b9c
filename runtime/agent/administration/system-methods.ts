/**
 * The requests of the administration protocol about the machine: the versions of its system, its
 * configuration, a factory reset, and the part of `status` about the machine. They are served on the main
 * thread, because they read files.
 */

import type { AdminResult, ValidParams } from '../../admin/methods.ts';
import type { ClusterStatus, ResetAnswer } from '../../admin/protocol.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { realClock } from '../../base/clock.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { writeFileSync } from '../../base/host/files.ts';
import { isLocalNode } from '../../base/local-node.ts';
import { packageTarget } from '../../base/package-version.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemIf, reportedBy, sentencesOf } from '../../base/problems/problem.ts';
import { problemsOfStatus, withoutLogs } from '../../base/problems/sentences.ts';
import { clusterMethods } from '../../cluster/methods.ts';
import { slotProblems } from '../../components/problems/status-problems.ts';
import { diskPaths } from '../../machine/disks/disk-paths.ts';
import { type DevicePaths, devicePaths } from '../../machine/updates/device.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import { agentMethods } from '../methods.ts';
import type { ConfigReporter } from './config-report.ts';
import { explainQuorumLoss, planReset } from './reset-plan.ts';
import { listServices } from './services.ts';

const developmentKeys =
  'This system has development keys, which everybody has: create your own keys (trivet keys create), build a higher version with --keys keys --from-development --plain, and install that update.';

interface MachineReporter extends Pick<ConfigReporter, 'report'> {
  readonly problems: () => readonly Problem[];
}

export class SystemMethods {
  readonly #askStatus: () => Promise<ClusterStatus>;
  readonly #config: MachineReporter;
  readonly #paths: DevicePaths;
  readonly #stopPods: () => Promise<void>;

  /** @param askStatus returns the cluster's status, without the part about the machine */
  constructor(
    askStatus: () => Promise<ClusterStatus>,
    config: MachineReporter,
    paths: DevicePaths = devicePaths,
    stopPods = async (): Promise<void> => {},
  ) {
    this.#askStatus = askStatus;
    this.#config = config;
    this.#paths = paths;
    this.#stopPods = stopPods;
  }

  readonly handlers = {
    ...clusterMethods.serveSome({
      status: async ({ withLogs }, { role = 'full' }) =>
        withLogs === true && role === 'full' ? await this.status() : withoutLogs(await this.status()),
    }),
    ...agentMethods.serveSome({
      'config.show': () => this.#config.report(),
      'update.status': () => readSystemStatus(this.#paths),
      'update.contacts': async () => {
        if (readSystemStatus(this.#paths) === null) this.#requireImage('A check of the contacts');
        const { probeContacts } = await import('../../components/rollout/probe-contacts.ts');
        return await probeContacts(this.#askStatus, realClock);
      },
      'system.reset': ({ confirm = null }) => this.#reset(confirm),
      'system.power': (params) => this.#changePower(params),
      'system.services': () => listServices(),
    }),
  };

  /** Returns the machine's problems, for the log at the start and for `status`. */
  problems(): readonly Problem[] {
    const system = readSystemStatus(this.#paths);
    return [
      ...problemIf(
        'DevelopmentKeys',
        'System',
        system?.keys === 'development' && !isLocalNode && developmentKeys,
      ),
      ...this.#config.problems(),
    ];
  }

  /** The cluster's status together with the part about the machine. */
  async status(): Promise<ClusterStatus> {
    const status = await this.#askStatus();
    const system = readSystemStatus(this.#paths);
    const own = this.problems();
    const added = [...own, ...slotProblems(system)].map((one) => reportedBy(status.self.name, one));
    return {
      ...status,
      warnings: [...status.warnings, ...own.map(sentencesOf)],
      problems: [...problemsOfStatus(status), ...added],
      system,
    };
  }

  async #changePower(order: ValidParams<'system.power'>): Promise<AdminResult<'system.power'>> {
    this.#requireImage(`The command "trivet ${order.action}"`);
    const check = async (outcome: string): Promise<ClusterStatus> => {
      const status = await this.#askStatus();
      const loss = explainQuorumLoss(status);
      if (loss === null || order.force) return status;
      throw new AdminRefusal('quorum', `${loss} ${outcome} To do it anyway, add --force.`);
    };
    await check('Nothing was done.');
    await this.#stopPods();
    // Another machine may have gone while the pods ended.
    const status = await check('This machine stays on, and starts its pods again.');
    writeFileSync(this.#paths.powerRequests[order.action], '');
    return { name: status.self.name };
  }

  #requireImage(what: string, instead = ''): void {
    const system = readSystemStatus(this.#paths);
    if (system !== null && system.target !== packageTarget) return;
    const message = `${what} is possible only on a machine with an image of Trivet.${isLocalNode ? ' Local nodes need: trivet up --slots' : instead}`;
    throw new AdminRefusal('notPossible', message);
  }

  async #reset(confirm: string | null): Promise<ResetAnswer> {
    this.#requireImage('A factory reset', ' To remove Trivet from another machine: trivet uninstall');
    const { values } = this.#config.report();
    // Whether the machine can join the cluster again after the reset. A voucher in its configuration is not
    // enough, because a voucher works only once, and only together with the secret.
    const hasSecret = values.some(({ path }) => ['cluster.secret', 'cluster.token'].includes(path.join('.')));
    const status = await this.#askStatus();
    const plan = { ...planReset(status, hasSecret), volumes: await readVolumes(status.clusterName) };
    if (confirm === null) return { done: false, plan };
    if (confirm !== plan.name) {
      const text = `"${confirm}" is not the name of this machine, which is "${plan.name}". Nothing was done.`;
      throw new AdminRefusal('notConfirmed', text);
    }
    // A systemd unit waits for this file and restarts the machine. The initrd then finds the file and
    // performs the reset.
    writeFileDurably(this.#paths.factoryReset, '');
    return { done: true, plan };
  }
}

async function readVolumes(clusterName: string | null): Promise<NonNullable<ResetAnswer['plan']['volumes']>> {
  const { claimTitle, listEntries } = await import('../../components/volumes/disks/entries.ts');
  try {
    return listEntries(diskPaths.pods)
      .filter(({ label }) => label?.state !== 'superseded')
      .map(({ name, label }) => ({
        title: claimTitle(label?.volume.claim) || name,
        isClaimed: label?.state === 'claimed' && label.clusterName === clusterName,
      }));
  } catch {
    // A failing disk must not prevent a reset.
    return [{ title: 'the volumes on a disk that cannot be read', isClaimed: false }];
  }
}
