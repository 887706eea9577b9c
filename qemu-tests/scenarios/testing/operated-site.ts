/** Three booted machines, and an operator who reaches each of them through a router. */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import type { Forward, Gateway } from '../../../image/local/qemu/lab/gateway.ts';
import type { Lab } from '../../../image/local/qemu/lab/lab.ts';
import { findForward, readStatus, waitForHa } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { isTolerated } from '../../../runtime/testing/tolerated-errors.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';

export interface SiteNode {
  /** Its name in the cluster. */
  readonly name: string;
  readonly machine: Machine;
  readonly forward: Forward;
  readonly kubectl: (...words: string[]) => Promise<string>;
  readonly trivet: (...words: string[]) => Promise<string>;
}

export interface OperatedSite {
  readonly lab: Lab;
  /** The directory of the operator's key. */
  readonly keys: string;
  readonly nodes: readonly [SiteNode, SiteNode, SiteNode];
}

const limitSeconds = 1_800;

/** Tries until `look` returns something other than null. The pauses are long, because each look is costly. */
export function patiently<Result>(
  what: string,
  look: () => Promise<Result | null>,
  tolerated?: RegExp,
): Promise<Result> {
  process.stdout.write(`# ${new Date().toISOString().slice(11, 19)} waiting until ${what}\n`);
  const tolerates = (error: unknown): boolean => isTolerated(error, tolerated);
  return waitUntil({ what, limitSeconds, pauseMilliseconds: 5_000, tolerates }, look);
}

/** @param webPort a port of this computer's loopback, which the machines reach at http://10.77.0.2/ */
export async function operateSite(lab: Lab, webPort: number | null = null): Promise<OperatedSite> {
  const gateway = await lab.addGateway(3, webPort);
  const machines = await lab.startMachines(3);
  await waitForHa(machines, { limitSeconds });
  const keys = copyOperatorKey(lab.directory);
  const reach = (machine: Machine) => reachNode({ lab, gateway, keys }, machine);
  return {
    lab,
    keys,
    nodes: [await reach(machines[0]!), await reach(machines[1]!), await reach(machines[2]!)],
  };
}

export async function reachNode(
  { lab, gateway, keys }: Omit<OperatedSite, 'nodes'> & { readonly gateway: Gateway },
  machine: Machine,
): Promise<SiteNode> {
  const forward = await findForward(gateway, machine);
  const kubeconfig = path.join(lab.directory, `${machine.name}.kubeconfig`);
  await patiently(`${kubeconfig} is written`, () => writeKubeconfig(forward, kubeconfig, keys));
  return {
    name: (await readStatus(machine)).self.name,
    machine,
    forward,
    kubectl: (...words) => kubectl(kubeconfig, ['--request-timeout=60s', ...words]),
    trivet: (...words) => trivet([...words, '--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys]),
  };
}

/** Saves the logs of the machines. With `TRIVET_KEEP_MACHINES=1`, it then waits for a person. */
export async function inspectSite(
  t: Test,
  { lab, nodes }: { readonly lab: Lab; readonly nodes: readonly SiteNode[] },
): Promise<void> {
  const save = async (node: SiteNode): Promise<void> => {
    const parts = [
      node.trivet('status'),
      node.trivet('update', 'status'),
      node.kubectl('get', 'configmaps', '-n', 'kube-system', '-l', 'trivet/trial', '-o', 'yaml'),
      node.kubectl('get', 'configmap', '-n', 'kube-system', 'trivet-updates', '-o', 'yaml'),
      node.trivet('volumes'),
      node.kubectl('get', 'pods,events', '-o', 'wide'),
      node.trivet('logs', '--lines', '1000'),
    ];
    const texts = await Promise.all(parts.map((part) => part.catch(messageOf)));
    writeFileSync(path.join(lab.directory, `${node.machine.name}-state.txt`), texts.join('\n'));
  };
  await Promise.all(nodes.filter(({ machine }) => machine.isRunning).map(save));
  t.comment(`The state and the log of each machine are in ${lab.directory}/*-state.txt`);
  if (process.env.TRIVET_KEEP_MACHINES !== '1') return;
  const file = path.join(lab.directory, 'keep');
  writeFileSync(file, '');
  t.comment(`The machines keep running until you delete ${file}`);
  while (existsSync(file)) await pause(1_000);
}
