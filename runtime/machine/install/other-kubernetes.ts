/**
 * Finds other Kubernetes distributions on a machine. Two of them cannot share a machine: both want the ports
 * of the API, and both change the packet filter rules.
 */
import { existsSync } from 'node:fs';
import type { Machine } from './machine.ts';

export interface OtherKubernetes {
  readonly name: string;
  /** The unit or file by which the distribution was found. */
  readonly evidence: string;
  /** How to remove the distribution, as the end of a sentence. */
  readonly removal: string;
}

interface Distribution {
  readonly name: string;
  readonly units: readonly string[];
  /** Files that exist only while the distribution is set up. */
  readonly files: readonly string[];
  readonly removal: string;
}

/** kubelet is last, because some of the others start a service with this name too. */
const distributions: readonly Distribution[] = [
  {
    name: 'K3s',
    units: ['k3s.service', 'k3s-agent.service'],
    files: [],
    removal: 'k3s-uninstall.sh or k3s-agent-uninstall.sh',
  },
  {
    name: 'RKE2',
    units: ['rke2-server.service', 'rke2-agent.service'],
    files: [],
    removal: 'rke2-uninstall.sh',
  },
  {
    name: 'MicroK8s',
    units: ['snap.microk8s.daemon-kubelite.service', 'snap.microk8s.daemon-containerd.service'],
    files: [],
    removal: 'snap remove --purge microk8s',
  },
  {
    name: 'Canonical Kubernetes',
    units: ['snap.k8s.kubelet.service', 'snap.k8s.k8sd.service'],
    files: [],
    removal: 'snap remove --purge k8s',
  },
  {
    name: 'k0s',
    units: ['k0scontroller.service', 'k0sworker.service'],
    files: [],
    removal: 'k0s stop, then k0s reset',
  },
  { name: 'MicroShift', units: ['microshift.service'], files: [], removal: 'microshift-cleanup-data --all' },
  {
    name: 'minikube (driver "none")',
    units: [],
    files: ['/var/lib/minikube/kubeconfig'],
    removal: 'minikube delete',
  },
  {
    name: 'Kubernetes (kubelet, kubeadm)',
    units: ['kubelet.service'],
    files: ['/etc/kubernetes/kubelet.conf'],
    removal: 'kubeadm reset, then systemctl disable --now kubelet',
  },
];

export function findKubernetes(machine: Machine): OtherKubernetes | null {
  const units = findUnits(
    machine,
    distributions.flatMap((distribution) => distribution.units),
  );
  for (const { name, units: own, files, removal } of distributions) {
    const evidence =
      own.find((unit) => units.has(unit)) ?? files.find((file) => existsSync(machine.at(file)));
    if (evidence !== undefined) return { name, evidence, removal };
  }
  return null;
}

/** Returns which of these units run now or start at the next boot. */
function findUnits(machine: Machine, names: readonly string[]): ReadonlySet<string> {
  const words = ['show', '--property=Id,ActiveState,UnitFileState', '--', ...names];
  const blocks = machine.run('systemctl', words).output.split('\n\n');
  const used = blocks.filter((block) =>
    /^(ActiveState=(active|activating|reloading)|UnitFileState=enabled)$/m.test(block),
  );
  return new Set(used.map((block) => /^Id=(.*)$/m.exec(block)?.[1] ?? ''));
}
