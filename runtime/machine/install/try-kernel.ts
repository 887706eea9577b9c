/**
 * Tries the features that containers need, each in namespaces that end with the trial. So the kernel itself
 * answers, whatever its version and configuration say, and the host's network stays as it is.
 */
import { existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { compareVersions } from '../../base/version-order.ts';
import { type Machine, nearestDirectory } from './machine.ts';
import { installPaths } from './paths.ts';

export interface TrialInputs {
  /** The command lines that start the programs which the node will use. */
  readonly ip: readonly string[];
  readonly nft: readonly string[];
  /** The text of the node's real rules. */
  readonly rules: string;
  readonly hasUserspaceTunnel: boolean;
}

export interface KernelVerdict {
  /** Sentences with the missing feature and the remedy. */
  readonly refusals: readonly string[];
  readonly needsUserspaceTunnel: boolean;
}

/** The oldest version with which the rules were tested. */
const minNftVersion = '1.0.6';
const otherKernel = 'Install the distribution’s package with further kernel modules, or a kernel with';

export function tryKernel(machine: Machine, inputs: TrialInputs): KernelVerdict {
  const parent = nearestDirectory(machine, installPaths.data);
  using directory = mkdtempDisposableSync(path.join(machine.at(parent), '.trivet-trial-'));
  return runTrials(machine, inputs, directory.path);
}

function runTrials(machine: Machine, inputs: TrialInputs, directory: string): KernelVerdict {
  /** Returns the first line of the error; null after a success. */
  const failureOf = (...words: readonly string[]): string | null => {
    const { status, output } = machine.run('unshare', ['--net', '--mount', '--', ...words]);
    return status === 0 ? null : output.trim().replace(/\.?(\n.*)?$/s, '');
  };
  const ofNamespaces = failureOf('true');
  if (ofNamespaces !== null) {
    const refusal = `This system cannot create namespaces (${ofNamespaces}). Use a machine or a virtual machine, not a container.`;
    return { refusals: [refusal], needsUserspaceTunnel: false };
  }
  const at = (name: string): string => path.join(directory, name);
  for (const name of ['lower', 'upper', 'work', 'merged']) mkdirSync(at(name));
  writeFileSync(at('rules'), inputs.rules);
  const layers = `lowerdir=${at('lower')},upperdir=${at('upper')},workdir=${at('work')}`;
  const ofLinks = failureOf(...inputs.ip, ...'link add one type veth peer name other'.split(' '));
  const ofTunnel = failureOf(...inputs.ip, ...'link add one type wireguard'.split(' '));
  const ofRules = failureOf(...inputs.nft, '-f', at('rules'));
  // On some file systems, the mount succeeds, but is read-only.
  const write = 'mount -t overlay overlay -o "$1" "$2" && mkdir "$2/written"';
  const ofLayers = failureOf('sh', '-c', write, 'sh', layers, at('merged'));
  const canReplace = inputs.hasUserspaceTunnel && existsSync(machine.at('/dev/net/tun'));
  const refusals = [
    ofLinks && `The kernel cannot connect pods (${ofLinks}). ${otherKernel} CONFIG_VETH.`,
    ofTunnel &&
      !canReplace &&
      `The kernel has no WireGuard (${ofTunnel}). ${otherKernel} CONFIG_WIREGUARD. With --engine, CONFIG_TUN is enough.`,
    ofRules && explainRules(machine, inputs, ofRules),
    ofLayers &&
      `Container images cannot be mounted from ${installPaths.data} (${ofLayers}). Mount a local ext4 or XFS file system there, and check that the kernel has CONFIG_OVERLAY_FS.`,
  ].filter((text) => typeof text === 'string');
  return { refusals, needsUserspaceTunnel: ofTunnel !== null };
}

function explainRules(
  machine: Machine,
  { nft: [program = '', ...words] }: TrialInputs,
  failure: string,
): string {
  const [, version = minNftVersion] =
    /v(\d+\.\d+\.\d+)/.exec(machine.run(program, [...words, '--version']).output) ?? [];
  if (compareVersions(version, minNftVersion) < 0)
    return `This machine has nft ${version}, which refuses the rules for Services. Update to nftables ${minNftVersion} or later (Debian 12, Ubuntu 24.04). Or remove the package nftables, if nothing uses it: Trivet then uses the nft of its engine.`;
  return `The kernel refuses the rules for Services (${failure.replace(/^.*Error: /, '')}). ${otherKernel} nftables and its nat, masq, ct, fib, numgen and reject modules.`;
}
