/** Uses PersistentVolumeClaims in real containers. The test binds the claims itself. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import {
  directoryFinalizer,
  localProvisioner,
  provisionerAnnotation,
} from '../../controllers/volumes/local-class.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('the data of a claim outlives its pods and the agent', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  const capacity = { storage: '1Gi' };
  const accessModes = ['ReadWriteOnce'];
  await node.api.create(resources.persistentVolumes, {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: {
      name: 'pvc-1',
      annotations: { [provisionerAnnotation]: localProvisioner },
      finalizers: [directoryFinalizer],
    },
    spec: { capacity, accessModes, hostPath: { path: '/unused' } },
  } as ApiObject);
  await node.createObject(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { accessModes, resources: { requests: capacity }, volumeName: 'pvc-1' },
  });
  const sh = (text: string) => ['sh', '-c', text];
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
  const main = {
    securityContext: { runAsUser: 1000 },
    volumeMounts: [{ name: 'v', mountPath: '/data', subPath: 'db' }],
  };
  await node.create('first', sh('echo hello >/data/file; sleep 1000'), { volumes, main });
  await until('the pod waits for the claim', async () =>
    (await node.events()).some((text) => text.includes('is not bound to a volume yet')),
  );
  const claim = { ...resources.persistentVolumeClaims, namespace: 'd', name: 'data', subresource: 'status' };
  await node.api.patch(claim, { kind: 'merge', body: { status: { phase: 'Bound', capacity, accessModes } } });
  const file = `${node.directories.pods}/claims/pvc-1/db/file`;
  await until('the first pod has written the file', async () => existsSync(file), 40);
  await node.remove('first');
  // A new agent removes the directories of unknown pods, and nothing else.
  const [ofPod, ofOther] = [`${node.directories.pods}/${randomUUID()}`, `${node.directories.pods}/other`];
  for (const directory of [ofPod, ofOther]) mkdirSync(directory);
  node.restartAgent();
  await until('the directory of the unknown pod is removed', async () => !existsSync(ofPod));
  await node.create('second', sh('cat /data/file; sleep 1000'), { volumes, main });
  await until('the second pod reads it', async () => (await node.logOf('second')).includes('hello'), 40);
  await node.remove('second');
  t.ok(existsSync(ofOther), 'a directory that belongs to no pod stays');
});
