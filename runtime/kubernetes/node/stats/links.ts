/** Reads the counters of network links. */
import { isClusterLink, tunnelNames } from '../../../base/cluster-network.ts';
import { linkOf } from '../../network/policies/peers.ts';
import { rowsOf, type SystemFiles } from './system-files.ts';

export interface Traffic {
  readonly bytes: number;
  readonly packets: number;
  readonly errs: number;
  readonly drop: number;
}

export interface Link {
  readonly name: string;
  readonly receive: Traffic;
  readonly transmit: Traffic;
}

export const directions = ['receive', 'transmit'] as const;

export function readLinks({ read }: SystemFiles) {
  const rows = rowsOf(read('/proc/net/dev').replaceAll(':', ' ')).slice(2);
  const all = rows.map(([name = '', ...counts]) => ({
    name,
    receive: trafficOf(counts),
    transmit: trafficOf(counts.slice(8)),
  }));
  return {
    /** Without the links of pods, whose names change with each pod. */
    ofMachine: all.filter(({ name }) => name === tunnelNames.current || !isClusterLink(name)),
    // The agent cannot enter a pod's network. But the pod receives what the node's end of its link transmits.
    /** Empty for a pod in the machine's network. */
    ofPod: (sandboxId: string): readonly Link[] => {
      const peer = linkOf(sandboxId);
      const link = all.find(({ name }) => name === peer);
      return link ? [{ name: 'eth0', receive: link.transmit, transmit: link.receive }] : [];
    },
  };
}

function trafficOf(counts: readonly string[]): Traffic {
  const [bytes = 0, packets = 0, errs = 0, drop = 0] = counts.map(Number);
  return { bytes, packets, errs, drop };
}
