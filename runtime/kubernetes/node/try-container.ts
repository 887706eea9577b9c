/** Starts and removes one container. A new version of the system must be able to, or it fails its trial. */
import { messageOf } from '../../base/message-of.ts';
import type { CriClient } from './engine/cri-client.ts';
import { cri } from './engine/cri-messages.ts';

/** Every system has this image. */
const image = 'trivet.local/pause:1';
const name = 'container-check';
/** Without the labels of a pod, the node agent ignores the sandbox. */
const labels = { [`trivet/${name}`]: 'true' };

/**
 * Await the result before the next call.
 * @param hasPodNetwork false uses the machine's network
 * @returns why the container did not start; '' if it did
 */
export async function tryContainer(engine: CriClient, hasPodNetwork: boolean): Promise<string> {
  const network = hasPodNetwork ? cri.namespace.pod : cri.namespace.node;
  const securityContext = {
    namespaceOptions: { network },
    seccomp: { profileType: cri.securityProfile.runtimeDefault },
  };
  const sandboxConfig = {
    metadata: { name, uid: name, namespace: 'kube-system' },
    labels,
    linux: { cgroupParent: '/kubepods', securityContext },
  };
  try {
    await removeSandboxes(engine);
    const { podSandboxId } = await engine.runPodSandbox({ config: sandboxConfig });
    const config = { metadata: { name }, image: { image }, linux: { securityContext } };
    await engine.startContainer(await engine.createContainer({ podSandboxId, sandboxConfig, config }));
    return '';
  } catch (error) {
    return messageOf(error);
  } finally {
    // If this fails, the next check removes the sandbox.
    await removeSandboxes(engine).catch(() => {});
  }
}

async function removeSandboxes(engine: CriClient): Promise<void> {
  const { items } = await engine.listPodSandbox({ filter: { labelSelector: labels } });
  for (const { id: podSandboxId } of items) {
    await engine.stopPodSandbox({ podSandboxId });
    await engine.removePodSandbox({ podSandboxId });
  }
}
