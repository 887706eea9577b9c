/** A real API and helper, and the component that copies volumes, on one node without containers. */

import { mkdirSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { startHelper } from '../../../../image/builder/native/testing/start-helper.ts';
import { realClock as clock, pause } from '../../../base/clock.ts';
import { start } from '../../../components/backup/start.ts';
import { openTestSite } from '../../../components/testing/test-site.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { podUidLabel } from '../../../kubernetes/node/pods/labels.ts';
import { keepLocalVolumes } from '../../../kubernetes/node/volumes/keep-local-volumes.ts';
import { until } from '../../../testing/until.ts';

const name = 'one';

export async function openCopyingNode(t: Test) {
  const helper = await startHelper(t);
  const site = await openTestSite(t, { hasControllers: true, namespaces: ['shop'], clock });
  const { client, log, signal } = site;
  const parts = { clock, log, signal };
  /** The UIDs of the pods that run. Each freeze ends before its copy. */
  const running = { pods: [] as string[], freezes: 0 };
  const sandboxOf = (id: string) => ({ id, state: cri.sandboxState.ready, labels: { [podUidLabel]: id } });
  const engine = { listPodSandbox: async () => ({ items: running.pods.map(sandboxOf) }) };
  const freezer = {
    whileFrozen: async (_pods: unknown, seconds: number, work: () => Promise<unknown>) => {
      running.freezes += 1;
      await pause(clock, seconds * 1000, signal);
      return { result: await work(), hasHeld: false };
    },
  };
  const base = path.dirname(helper.pods);
  const member = site.addNode(name, {
    dataDirectory: base,
    addons: { backup: { freezeSeconds: 1 } },
    admin: { socket: `${base}/admin` },
    containers: { helper: helper.socket },
  });
  const runningNode = () => ({ problem: () => '', localPods: () => ({ engine }), freezer }) as never;
  const copies = start(member.context({ runningNode }));
  member.running = copies;
  const labels = { 'kubernetes.io/hostname': name };
  await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name, labels } });
  keepLocalVolumes({
    ...parts,
    ...helper,
    podsDirectory: helper.pods,
    nodeName: name,
    api: client,
    volumes: client,
  });
  copies.lead?.(site.openTerm(), site.server);
  const refOf = (claim: string) => ({ ...resources.persistentVolumeClaims, namespace: 'shop', name: claim });
  const volumeOf = (claim: string) =>
    until(`${claim} has a volume`, async () => (await client.get(refOf(claim))).spec?.volumeName, 120);
  const createClaim = (claim: string, more: object = {}) =>
    client.create(resources.persistentVolumeClaims, {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: {
        namespace: 'shop',
        name: claim,
        annotations: { 'volume.kubernetes.io/selected-node': name },
      },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'local',
        resources: { requests: { storage: '1Gi' } },
        ...more,
      },
    });
  return {
    ...helper,
    ...parts,
    client,
    copies,
    member,
    running,
    refOf,
    volumeOf,
    createClaim,
    /** Creates a claim, and its directory as a pod would. */
    addClaim: async (claim: string): Promise<void> => {
      await createClaim(claim);
      await until(
        `${claim} is bound`,
        async () => (await client.get(refOf(claim))).status?.phase === 'Bound',
        120,
      );
      mkdirSync(`${helper.pods}/claims/${await volumeOf(claim)}`, { recursive: true });
    },
    inClaim: async (claim: string, script: string) =>
      helper.shell(`cd claims/${await volumeOf(claim)}; ${script}`),
  };
}
