/** A real API with its controllers in virtual time, and nodes whose disks are directories. */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import type { Test } from 'tap';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clock, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { nodeOfVolume } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { askPlainHelper } from '../../../kubernetes/node/testing/plain-helper.ts';
import { keepLocalVolumes } from '../../../kubernetes/node/volumes/keep-local-volumes.ts';
import { peerWith } from '../../runner/testing/peer.ts';
import { openTestSite } from '../../testing/test-site.ts';
import { diskCalls } from '../disks/calls.ts';
import { allVolumes, type DiskNode } from '../disks/disk-node.ts';
import { DiskKeeper } from '../disks/keep-disks.ts';

export async function openSite(t: Test, clusterName = 'shop') {
  const site = await openTestSite(t, { isVirtual: true, hasControllers: true, namespaces: ['a', 'b'] });
  const { client, log, signal } = site;
  await until('the class exists', () =>
    client.find({ ...resources.storageClasses, namespace: '', name: 'local' }),
  );
  const members: { id: string; name: string; isOnline: boolean }[] = [];
  const running = new Map<string, { node: DiskNode; keeper: DiskKeeper }>();
  const call: DiskNode['call'] = (name, method, params) =>
    diskCalls.send(peerWith(running.get(name)!.keeper.calls), name, method, params, signal);
  const claimRef = (namespace: string) => ({ ...resources.persistentVolumeClaims, namespace, name: 'data' });
  const look = async () => {
    for (const { name } of [...members, ...members].filter(({ isOnline }) => isOnline)) {
      await clock.advance(2_500);
      await call(name, 'volumes.look', {});
    }
  };
  const directoryOf = async (namespace: string): Promise<string> => {
    const name = await until(
      'it is bound',
      async () => (await client.get(claimRef(namespace))).spec?.volumeName,
    );
    const { node } = running.get(nodeOfVolume(await client.get({ ...allVolumes, name })))!;
    return `${node.podsDirectory}/claims/${name}`;
  };
  return {
    client,
    members,
    look,
    stop: site.stop,
    restart(name: string): void {
      const one = running.get(name)!;
      one.keeper = new DiskKeeper(
        () => one.node,
        () => true,
      );
    },
    async addNode(name: string, podsDirectory: string): Promise<DiskNode> {
      const parts = { client, clock, members, call, log, signal, ask: askPlainHelper };
      const node = {
        ...parts,
        name,
        clusterName,
        podsDirectory,
        trashDays: 7,
        kubeletDirectory: podsDirectory,
      };
      members.push({ id: name, name, isOnline: true });
      running.set(name, {
        node,
        keeper: new DiskKeeper(
          () => node,
          () => true,
        ),
      });
      await client.create(resources.nodes, {
        kind: 'Node',
        apiVersion: 'v1',
        metadata: { name, labels: { 'kubernetes.io/hostname': name } },
      });
      keepLocalVolumes({ ...node, nodeName: name, api: client, volumes: client });
      return node;
    },
    /** Creates the claim `data`, and writes a file as its pod would. Returns the names of all its files. */
    async use(namespace: string, file: string, node = members[0]!.name): Promise<string> {
      const annotations = { 'volume.kubernetes.io/selected-node': node };
      const spec = {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'local',
        resources: { requests: { storage: '1Gi' } },
      };
      const claim = {
        kind: 'PersistentVolumeClaim',
        apiVersion: 'v1',
        metadata: { namespace, name: 'data', annotations },
        spec,
      };
      if ((await client.find(claimRef(namespace))) === null) await client.create(claimRef(namespace), claim);
      const directory = await directoryOf(namespace);
      mkdirSync(directory, { recursive: true });
      writeFileSync(`${directory}/${file}`, '');
      await look();
      return readdirSync(directory).join();
    },
    remove: (namespace: string) => client.remove(claimRef(namespace)).then(look),
    directoryOf,
  };
}

/** Lets virtual time pass until the work has ended. */
export async function finish<Result>(work: Promise<Result>): Promise<Result> {
  let isOver = false;
  void Promise.allSettled([work]).then(() => (isOver = true));
  await until('the work ends', () => isOver, 300);
  return await work;
}
