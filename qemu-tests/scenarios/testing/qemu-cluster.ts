/** Presents virtual machines as a `TestCluster`. */
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { TestCluster } from '../../../runtime/admin/testing/test-cluster.ts';

export function qemuCluster(nodes: readonly Machine[]): TestCluster<Machine> {
  const report = () => nodes.map((machine) => machine.report()).join('\n');
  return {
    nodes,
    isOn: ({ isRunning }) => isRunning,
    powerOn: (machine) => machine.powerOn(),
    cutPower: (machine) => machine.cutPower(),
    agentOf: ({ adminSocket }) => adminSocket,
    // Be patient and ask rarely, because each request takes processor time from the emulated machines.
    requestMilliseconds: 60_000,
    until: (what, look, limitSeconds = 360) =>
      waitUntil({ what, limitSeconds, pauseMilliseconds: 2_000, report }, look),
  };
}
