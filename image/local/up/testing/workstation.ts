/** Runs `trivet up` and `trivet down` as a user does, with a state directory and a kubeconfig of the test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { Command, type Output } from '../../../../runtime/testing/command.ts';
import { checkout } from '../../../base/checkout.ts';
import type { UpReport } from '../../../cli/up.ts';
import { type Kubectl, kubectlWith } from './up-cluster.ts';

export interface Workstation {
  /** The directory with a subdirectory for each cluster. */
  readonly clusters: string;
  readonly kubeconfig: string;
  readonly kubectl: Kubectl;
  readonly trivet: (...words: readonly string[]) => Promise<Output>;
  /** `trivet`, for input, streams and shells. */
  readonly command: Command;
  /** Rejects if the command fails. */
  readonly up: (...words: readonly string[]) => Promise<UpReport>;
}

export interface WorkstationOptions {
  /** A command that runs all programs, for example in another namespace. */
  readonly prefix?: readonly string[];
  /** The package of Trivet. Default: this checkout. */
  readonly installed?: string;
  /** The directory in which the clusters are kept. Default: that for temporary files. */
  readonly parent?: string;
}

export function openWorkstation(
  t: Test,
  { prefix = [], installed = checkout, parent = tmpdir() }: WorkstationOptions = {},
): Workstation {
  // The space finds missing quotes.
  const directory = mkdtempSync(path.join(parent, 'trivet up-'));
  const kubeconfig = path.join(directory, 'kubeconfig');
  const { SUDO_UID: _, ...inherited } = process.env;
  const env = { ...inherited, XDG_STATE_HOME: directory, KUBECONFIG: kubeconfig };
  const launcherOf = (root: string) =>
    new Command('trivet', [path.join(root, 'image/launch/trivet.sh')], { env });
  const command = launcherOf(installed).with({ prefix });
  t.teardown(async () => {
    await launcherOf(checkout).run('down --all');
    rmSync(directory, { recursive: true });
  });
  return {
    clusters: path.join(directory, 'trivet/clusters'),
    kubeconfig,
    kubectl: kubectlWith(kubeconfig, prefix),
    command,
    trivet: (...words) => command.run(words),
    up: async (...words) => JSON.parse(await command.output(['up', '--json', ...words])) as UpReport,
  };
}
