/**
 * Runs restic in a container that sees only the volumes of one job, and has only the rights that it needs.
 */
import { addonImageReference } from '../../../base/addon-images.ts';
import { os } from '../../../base/host/system.ts';
import type { CriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { type OpenVolume, whileOpen } from '../volumes/open-volume.ts';
import { ResticError } from './output.ts';
import type { Session } from './session.ts';

const name = 'trivet-backup';
/** Without the labels of a pod, the node agent ignores the sandbox. */
const labels = { 'trivet/backup': 'true' };
const capabilities = {
  read: ['DAC_OVERRIDE'],
  write: ['DAC_OVERRIDE', 'CHOWN', 'FOWNER', 'FSETID', 'SETFCAP', 'MKNOD'],
} as const;

/**
 * A node runs one such container at a time.
 * @param volumes the directories of the node, by their names in the container's `/volumes`
 * @param isPrivileged adds the right to the extended attributes `trusted.*`
 */
export async function startVolumeContainer(
  engine: CriClient,
  { environment, directories, options, signal }: Session,
  volumes: ReadonlyMap<string, OpenVolume>,
  access: 'read' | 'write',
  isPrivileged = false,
) {
  const shared = {
    namespaceOptions: { network: cri.namespace.node },
    seccomp: { profileType: cri.securityProfile.runtimeDefault },
  };
  const sandboxConfig = {
    metadata: { name, uid: name, namespace: 'kube-system' },
    labels,
    linux: { cgroupParent: '/kubepods', securityContext: shared },
  };
  const mounts = [...volumes].map(([inside, { directory: hostPath }]) => ({
    containerPath: `/volumes/${inside}`,
    hostPath,
    readonly: access === 'read',
  }));
  const config = {
    metadata: { name },
    image: { image: addonImageReference('backup') },
    command: ['sleep', 'infinity'],
    envs: Object.entries(environment).map(([key, value]) => ({ key, value })),
    mounts: [...mounts, ...directories.map((hostPath) => ({ containerPath: hostPath, hostPath }))],
    linux: {
      resources: { memoryLimitInBytes: Math.floor(os.totalmem() / 2), oomScoreAdj: 1000 },
      securityContext: {
        ...shared,
        noNewPrivs: true,
        readonlyRootfs: true,
        readonlyPaths: ['/proc/sys', '/proc/sysrq-trigger'],
        capabilities: {
          dropCapabilities: ['ALL'],
          addCapabilities: [...capabilities[access], ...(isPrivileged ? ['SYS_ADMIN'] : [])],
        },
      },
    },
  };
  await removeVolumeContainer(engine);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => removeVolumeContainer(engine));
  const { podSandboxId } = await engine.runPodSandbox({ config: sandboxConfig });
  const { containerId } = await engine.createContainer({ podSandboxId, sandboxConfig, config });
  await engine.startContainer({ containerId });
  const run = async (cmd: readonly string[], tolerated = 0): Promise<string> => {
    const { exitCode, stdout, stderr } = await whileOpen([...volumes.values()], signal, (ended) =>
      engine.execSync({ containerId, cmd }, { signal: ended }),
    );
    if (exitCode === 0 || exitCode === tolerated) return Buffer.from(stdout).toString();
    throw new ResticError(
      exitCode,
      Buffer.from(stderr.subarray(0, 64 * 1024)).toString(),
      Buffer.from(stdout).toString(),
    );
  };
  const kept = stack.move();
  return {
    /** Returns the output. Throws `ResticError` for an exit code other than 0 and `tolerated`. */
    restic: (words: readonly string[], tolerated?: number) =>
      run(['restic', ...options, ...words], tolerated),
    /** Writes the volumes' file systems to their disks. */
    sync: () => run(['sync', '--file-system', ...mounts.map(({ containerPath }) => containerPath)]),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

export async function removeVolumeContainer(engine: CriClient): Promise<void> {
  const { items } = await engine.listPodSandbox({ filter: { labelSelector: labels } });
  // A user's pod can have the same label, but never this UID.
  for (const { id: podSandboxId } of items.filter(({ metadata }) => metadata?.uid === name)) {
    await engine.stopPodSandbox({ podSandboxId });
    await engine.removePodSandbox({ podSandboxId });
  }
}
