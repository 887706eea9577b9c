/** The settings that make an agent use the test's container engine. */
import path from 'node:path';
import type { Engine } from '../../../kubernetes/node/engine/testing/engine.ts';
import { startHelper } from '../../../kubernetes/node/engine/testing/start-helper.ts';

export async function settingsFor(engine: Engine): Promise<Record<string, unknown>> {
  const { socket: helper } = await startHelper(engine);
  const { directory, socket } = engine.containerd;
  return {
    dataDirectory: directory,
    containers: {
      engine: socket,
      request: path.join(directory, 'requested'),
      helper,
      images: engine.images,
      kubelet: path.join(directory, 'kubelet'),
      logs: path.join(directory, 'logs'),
      network: path.join(directory, 'network'),
    },
  };
}
