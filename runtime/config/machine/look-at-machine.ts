/**
 * Reads the result of `trivet config machine` for the agent. The settings are in force already. The agent
 * uses only the section `node` and the host name, and reports problems with the file.
 */
import path from 'node:path';
import { existsSync, readdirSync } from '../../base/host/files.ts';
import type { ObservedSource } from '../layers.ts';
import { nodeNameFile } from '../member-file.ts';
import { dnsLabelSchema } from '../schema.ts';
import { readIfPresent } from '../source-files.ts';
import { machineFileName } from './machine-schema.ts';
import { type MachineState, readMachineState } from './state-file.ts';

export interface MachineLook {
  /** Empty if the machine has no file with its own settings. */
  readonly sources: readonly ObservedSource[];
  /** The file's last valid version, to save for later starts. A null text deletes the saved one. */
  readonly toKeep: readonly { readonly file: string; readonly text: string | null }[];
}

const common = { name: 'machine', title: 'The file with the settings of this machine' } as const;

/**
 * @param stateFile the result of `trivet config machine`
 * @param bootPartition the directory in which the boot partition is mounted
 * @param home the data directory
 */
export function lookAtMachine(
  stateFile: string,
  bootPartition: string,
  home: string,
  isMember: boolean,
): MachineLook {
  const state = readMachineState(stateFile);
  const keptFile = path.join(home, machineFileName);
  if (state === null || (state.serves === 'nothing' && state.problem === null))
    return lookWithoutState(bootPartition, keptFile);
  const node = nodeText(state, home, isMember);
  const { place, remarks, problem, serves, text } = state;
  const sight =
    problem === null ? { kind: 'text' as const, text: node } : { kind: 'unreadable' as const, problem };
  return {
    sources: [{ ...common, place, remarks, sight, kept: serves === 'kept' ? node : null }],
    toKeep: text === null ? [] : [{ file: keptFile, text }],
  };
}

/** The machine has no such file, or `trivet config machine` has failed. */
function lookWithoutState(bootPartition: string, keptFile: string): MachineLook {
  const place = path.join(bootPartition, machineFileName);
  if (existsSync(place)) {
    const problem = `${place} was not read at the start: "trivet logs system" shows the reason`;
    return {
      sources: [{ ...common, place, sight: { kind: 'unreadable', problem }, kept: null }],
      toKeep: [],
    };
  }
  // If the boot partition is not mounted, its mount point is empty, although the file may still exist on the
  // partition.
  const isGone = existsSync(bootPartition) && readdirSync(bootPartition).length > 0;
  return { sources: [], toKeep: isGone && existsSync(keptFile) ? [{ file: keptFile, text: null }] : [] };
}

/**
 * Returns the text of a configuration with the section `node`. Each field has the same line number as in the
 * original file, so that `trivet config --explain` shows the right line. A member keeps the name with which
 * it has joined, because other machines and objects refer to that name.
 */
function nodeText({ hostName, node = [] }: MachineState, home: string, isMember: boolean): string {
  const isNamed =
    hostName !== null &&
    dnsLabelSchema.safeParse(hostName.value).success &&
    (!isMember || readIfPresent(nodeNameFile(home)) === hostName.value);
  const lines: string[] = [];
  for (const { field, value, line } of [...node, ...(isNamed ? [{ field: 'name', ...hostName }] : [])])
    lines[line - 1] = `${lines[line - 1] ?? ''} ${field}: ${JSON.stringify(value)},`;
  return lines.length === 0 ? '' : `node: {${lines.join('\n')} }\n`;
}
