/**
 * Describes this machine and its condition for its Node object in the Kubernetes API.
 * (pkg/kubelet/nodestatus/setters.go)
 */

import { readBootId } from '../../base/boot-id.ts';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { os } from '../../base/host/system.ts';
import type { ObservedMember } from '../../components/nodes/members.ts';
import { sysctlWarnings } from '../../config/machine/sysctls.ts';
import type { NodeSettings } from '../../config/node-schema.ts';
import { witnessMarks } from '../../kubernetes/api/witness-node.ts';
import type {
  CountedResources,
  NodeObservation,
  ObservedCondition,
} from '../../kubernetes/controllers/nodes/node-object.ts';
import { readCpuLayout } from '../../kubernetes/node/cpus/reserved-cpus.ts';
import { type MachineState, readMachineState } from '../../kubernetes/node/pressure/machine-state.ts';
import { diskShortage, memoryShortage, processShortage } from '../../kubernetes/node/pressure/shortage.ts';
import { kubernetesVersion } from './kubernetes-version.ts';
import { measureCapacity, planAllocatable } from './node-resources.ts';

/** A node is under pressure if less than this fraction of the kernel's processes is free. */
const minFreeProcessShare = 0.1;

export interface ObservedServices {
  /** The port of the API. */
  readonly port: number;
  /** For example `containerd://1.7.24`; '' if the engine does not answer. */
  readonly engineVersion: string;
  /** Why no containers run now; '' if they do. */
  readonly problem: string;
  readonly devices?: CountedResources;
}

/** @param dataDirectory a directory on the disk that containers use */
export function observeMachine(
  member: ObservedMember,
  dataDirectory: string,
  { port, engineVersion, problem, devices = {} }: ObservedServices,
  settings: NodeSettings = {},
): NodeObservation {
  const capacity = measureCapacity(dataDirectory, settings);
  const own = settings.witness ? witnessMarks : { labels: {}, taints: [] };
  return {
    name: member.name,
    memberId: member.id,
    addresses: member.addresses,
    kubeletVersion: String(kubernetesVersion().gitVersion),
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    osImage: /^PRETTY_NAME="?([^"\n]*)/m.exec(readOrEmpty('/etc/os-release'))?.[1] ?? 'Linux',
    kernelVersion: os.release(),
    machineId: readOrEmpty('/etc/machine-id').trim(),
    bootId: readBootId(),
    port,
    containerRuntime: engineVersion,
    failureDomain: member.failureDomain ?? '',
    capacity,
    allocatable: planAllocatable(capacity, settings, readCpuLayout()).allocatable,
    devices,
    marks: {
      labels: { ...settings.labels, ...own.labels },
      taints: [...(settings.taints ?? []), ...own.taints],
    },
    conditions: conditionsOf(readMachineState(dataDirectory), problem),
  };
}

/** Returns full sentences about settings of this machine that are not in force. */
export function settingsWarnings(dataDirectory: string, settings: NodeSettings): readonly string[] {
  return [
    ...planAllocatable(measureCapacity(dataDirectory, settings), settings, readCpuLayout()).warnings,
    ...sysctlWarnings((file) => readOrEmpty(file) || null),
  ];
}

function conditionsOf(state: MachineState, problem: string): readonly ObservedCondition[] {
  const [processes, limit] = countProcesses();
  const low = {
    memory: memoryShortage(state) !== null,
    disk: diskShortage(state) !== null,
    processes: processShortage(state) !== null || (limit > 0 && 1 - processes / limit < minFreeProcessShare),
  };
  return [
    pressure('MemoryPressure', low.memory, 'Memory'),
    pressure('DiskPressure', low.disk, 'Disk'),
    pressure('PIDPressure', low.processes, 'PID'),
    problem === ''
      ? { type: 'Ready', holds: true, reason: 'KubeletReady', message: 'kubelet is posting ready status' }
      : { type: 'Ready', holds: false, reason: 'KubeletNotReady', message: `no containers run: ${problem}` },
  ];
}

/** Returns a condition with the kubelet's reasons and messages. (pkg/kubelet/nodestatus/setters.go) */
function pressure(
  type: ObservedCondition['type'],
  holds: boolean,
  resource: 'Memory' | 'Disk' | 'PID',
): ObservedCondition {
  if (resource === 'Disk') {
    const reason = holds ? 'KubeletHasDiskPressure' : 'KubeletHasNoDiskPressure';
    return { type, holds, reason, message: `kubelet has ${holds ? '' : 'no '}disk pressure` };
  }
  const [amount, word] = holds ? ['Insufficient', 'insufficient'] : ['Sufficient', 'sufficient'];
  const name = resource === 'Memory' ? 'memory' : resource;
  const message = `kubelet has ${word} ${name} available`;
  return { type, holds, reason: `KubeletHas${amount}${resource}`, message };
}

/**
 * Returns the current and the maximum number of processes. Each thread counts as a process, because it needs
 * a process ID.
 */
function countProcesses(): readonly [now: number, limit: number] {
  const now = /\/(\d+)/.exec(readOrEmpty('/proc/loadavg'))?.[1] ?? '0';
  return [Number(now), Number(readOrEmpty('/proc/sys/kernel/pid_max').trim() || 0)];
}
