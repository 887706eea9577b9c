/**
 * Gives the user of `trivet boot` access to the machines from the host: a kubeconfig, and ports for
 * `--server`.
 */

import { copyFileSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../../runtime/base/message-of.ts';
import { askAccess, type OperatorAccess } from '../../runtime/cli/operator-access.ts';
import { openSession } from '../../runtime/cli/remote-session.ts';
import { type ApiAccess, ask, requireSuccess } from '../../runtime/cluster/operator/api-request.ts';
import { publishDashboardPorts } from '../../runtime/cluster/operator/dashboard-addresses.ts';
import { operatorKeyFile } from '../../runtime/cluster/operator/key-directories.ts';
import { formatKubeconfig } from '../../runtime/cluster/operator/kubeconfig.ts';
import { writePrivate } from '../../runtime/cluster/operator/merge-kubeconfig.ts';
import type { MachineView } from '../local/qemu/lab/cluster-watch.ts';
import type { Forward, Gateway } from '../local/qemu/lab/gateway.ts';
import type { Lab } from '../local/qemu/lab/lab.ts';
import { askStatus, findForward } from '../local/qemu/lab/observe.ts';
import type { Machine } from '../local/qemu/machine/machine.ts';
import { optionFor } from '../local/up/announcement.ts';

const againMilliseconds = 2_000;
const laterMilliseconds = 30_000;

export interface AccessOptions {
  /** The directory with the key of the image's operator. */
  readonly keys: string;
  /** The name for `--cluster`; null if commands cannot find the cluster. */
  readonly name: string | null;
  /** The port that leads to the API of any machine; null if the recipe switches the API off. */
  readonly apiPort: number | null;
}

export class BootAccess {
  readonly kubeconfig: string;
  readonly #options: AccessOptions;
  /** Whether `open` has succeeded, and no later write is in progress. */
  #isOpen = false;
  /** The ports of all machines that have been members, by the names of their nodes. */
  #members = new Map<string, Forward>();
  /** The credentials in the kubeconfig. */
  #stored: OperatorAccess['own'] | undefined;
  readonly #lab: Lab;
  readonly #gateway: Gateway;
  /**
   * A directory with a copy of the operator's key. Commands store their records of a cluster beside the key.
   * This cluster is short-lived, so a copy of the key is used to keep the cluster's records out of the user's
   * own directory.
   */
  readonly #keys: string;

  constructor(lab: Lab, gateway: Gateway, options: AccessOptions) {
    this.#options = options;
    this.#lab = lab;
    this.#gateway = gateway;
    this.kubeconfig = path.join(lab.directory, 'kubeconfig');
    this.#keys = path.join(lab.directory, 'operator');
  }

  /**
   * Waits until all machines are members or wait for approval, and until their API serves. Writes the
   * kubeconfig, and returns a text for the user.
   */
  async open(signal: AbortSignal): Promise<string> {
    try {
      mkdirSync(this.#keys, { recursive: true, mode: 0o700 });
      copyFileSync(path.join(this.#options.keys, operatorKeyFile), path.join(this.#keys, operatorKeyFile));
    } catch (error) {
      return `kubectl cannot be used, because this computer has no operator's key: ${messageOf(error)}`;
    }
    for (let problem = ''; !signal.aborted; await pause(againMilliseconds)) {
      try {
        const servers = await this.#write();
        this.#isOpen = true;
        const { name } = this.#options;
        return [
          '',
          'The cluster is reachable from this computer:',
          ...(name === null
            ? []
            : [`  trivet status${optionFor(name)}`, `  trivet kubeconfig --merge${optionFor(name)}`]),
          `For kubectl in one terminal only: export KUBECONFIG=${this.kubeconfig}`,
          `The key for --server: --keys ${this.#keys}`,
          `Addresses for --server: ${servers.map(({ name, address }) => `${name} ${address}`).join(', ')}`,
          '',
        ].join('\n');
      } catch (error) {
        problem = messageOf(error);
        // Give up only if the cluster does not know the operator's key, or is too old. Other
        // errors disappear when the machines have started.
        if (/knows no operator|too old/.test(problem)) return `kubectl cannot be used: ${problem}`;
      }
    }
    return '';
  }

  /** Adds machines that have joined later to the kubeconfig and to the dashboard's addresses. */
  follow(views: readonly MachineView[]): void {
    const isNew = ({ status }: MachineView) =>
      status?.self.state === 'member' && !this.#members.has(status.self.name);
    if (!this.#isOpen || !views.some(isNew)) return;
    this.#isOpen = false;
    void this.#write()
      .catch(() => pause(laterMilliseconds, undefined, { ref: false }))
      .finally(() => (this.#isOpen = true));
  }

  /**
   * Returns the addresses of the machines for `--server`, members first. Rejects until every machine is a
   * member or waits for a person's approval.
   */
  async #write(): Promise<readonly { readonly name: string; readonly address: string }[]> {
    const members = await findMembers(this.#lab.machines.filter(({ isRunning }) => isRunning));
    const forwards = await Promise.all(members.map((machine) => findForward(this.#gateway, machine)));
    const accesses = [];
    // Ask the machines one after another: the first answer stores the cluster's identity beside the key, and
    // the next sessions need it.
    for (const { peerPort } of forwards) {
      const server = `127.0.0.1:${peerPort}`;
      const session = await openSession({
        server,
        keys: this.#keys,
        cluster: undefined,
        fingerprint: undefined,
      });
      const quiet = { ...session, say: () => {} };
      accesses.push({ ...(await askAccess(quiet)), session: quiet });
    }
    const [{ answerer, own, session }] = accesses as [(typeof accesses)[0]];
    const all = new Map([
      ...this.#members,
      ...accesses.map((one, i) => [one.answerer.name, forwards[i]!] as const),
    ]);
    const at = (name: string, port: number) => ({ name, host: '127.0.0.1', port });
    const { apiPort } = this.#options;
    if (apiPort !== null) {
      const apis = members.map(({ name }, i) => ({ ...own, node: at(name, forwards[i]!.apiPort) }));
      for (const api of apis) await requireServing(api);
      await publishDashboardPorts(
        apis[0]!,
        new Map([...all].map(([name, one]) => [name, one.dashboardPort])),
      );
    }
    const nodes = [...all].map(([name, forward]) => at(name, forward.apiPort));
    const floating = apiPort === null ? null : at('any machine', apiPort);
    if (this.#stored?.caCertificate !== own.caCertificate)
      this.#stored = (await askAccess(session, 'trivet-boot')).own;
    writePrivate(
      this.kubeconfig,
      formatKubeconfig({ ...this.#stored, cluster: answerer.cluster, nodes, floating }),
    );
    this.#members = all;
    // Do not look up waiting machines by address, because members may know an address that is not forwarded.
    // Instead, take all forwarded ports that do not belong to a member.
    const waiting = this.#gateway.forwards
      .slice(0, this.#lab.machines.length)
      .filter((forward) => !forwards.includes(forward));
    return [
      ...forwards.map(({ peerPort }, i) => ({ name: members[i]?.name ?? '', peerPort })),
      ...waiting.map(({ peerPort }) => ({ name: 'waiting machine', peerPort })),
    ].map(({ name, peerPort }) => ({ name, address: `127.0.0.1:${peerPort}` }));
  }
}

/** kubectl begins with discovery, and takes a failure there for a missing type of resource. */
async function requireServing(api: ApiAccess): Promise<void> {
  for (const file of ['/readyz', '/apis/apps/v1']) requireSuccess(await ask(api, 'GET', file));
}

/** Rejects unless every machine is a member or is waiting for a person's approval. */
async function findMembers(machines: readonly Machine[]): Promise<readonly Machine[]> {
  const members: Machine[] = [];
  const others: (string | undefined)[] = [];
  for (const machine of machines) {
    const self = (await askStatus(machine))?.self;
    if (self?.state === 'member') members.push(machine);
    else others.push(self?.id);
  }
  const [first] = members;
  if (first === undefined) throw new Error('No machine is a member yet.');
  const answer = await first.request('nodes.enrolment', { action: 'list' });
  const waiting = answer.applicants.map(({ id }) => id);
  if (!others.every((id) => id !== undefined && waiting.includes(id)))
    throw new Error('Some machines are not members yet.');
  return members;
}
