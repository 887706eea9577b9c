/** The snapshots of a handover with real files, from their begin to their erasure. */

import { readdirSync } from 'node:fs';
import t from 'tap';
import { cannotChangeOwners } from '../../../image/builder/native/testing/namespaces.ts';
import { giveUpCopy } from '../../components/backup/copy/handover.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { listTrash } from '../../kubernetes/node/volumes/trash.ts';
import { until } from '../../testing/until.ts';
import { openCopyingNode } from './testing/copying-node.ts';

const timeout = 600_000;
t.setTimeout(timeout);

t.test(
  'a handover copies claims, and leaves nothing behind',
  { skip: cannotChangeOwners, timeout },
  async (t) => {
    const node = await openCopyingNode(t);
    const { copies, client, signal, pods, member, inClaim, refOf } = node;
    const step = (name: string, body: Parameters<typeof t.test>[2]) =>
      t.passing() && t.test(name, { timeout }, body);
    const untilVolumes = (count: number) =>
      until(`the disk has ${count} volumes`, () => readdirSync(`${pods}/claims`).length === count, 120);
    const both = { id: 'first', claims: ['shop/data', 'shop/log'] };
    const data = { ...both, claims: ['shop/data'] };
    for (const claim of ['data', 'log']) await node.addClaim(claim);
    await inClaim('data', 'echo early >rows; truncate -s 100G sparse; echo x >>sparse');

    await step('a begun snapshot is of no use, and another leader takes it over', async (t) => {
      await t.rejects(copies.finishSnapshots(data, signal), /begun snapshot of shop.data is gone/);
      await copies.beginSnapshots(both, 'list', signal);
      const volume = await node.volumeOf('data-before-first');
      await copies.beginSnapshots(both, 'list', signal);
      t.equal(await node.volumeOf('data-before-first'), volume);
      t.match(await copies.findObstacle(data), /not finished/);
      t.equal(await copies.switchClaims(data), false);
      t.ok(Number(await inClaim('data-before-first', 'du -sk . | cut -f1')) < 100, 'the holes are kept');
    });

    await step('a finished snapshot has the last write, and never changes again', async (t) => {
      await inClaim('data', 'echo last >rows');
      const before = await copies.fingerprint('shop/data', signal);
      await Promise.all([copies.finishSnapshots(data, signal), copies.finishSnapshots(data, signal)]);
      t.match(before, /^one\/.{36}\//);
      t.equal(await copies.fingerprint('shop/data', signal), before);
      await inClaim('data', 'echo migrated >rows');
      t.not(await copies.fingerprint('shop/data', signal), before);
      await copies.finishSnapshots(data, signal);
      t.equal(await inClaim('data-before-first', 'cat rows'), 'last');
      t.equal(await copies.findObstacle(data), null);
      t.match(await copies.findObstacle(both), /shop.log is not finished/);
    });

    await step('a full disk costs the unfinished copies, and no finished one', async (t) => {
      const site = {
        ...node,
        config: () => ({ dataDirectory: `${pods}/..`, admin: { socket: '' } }) as never,
      };
      await giveUpCopy(site, () => false);
      t.match(await copies.findObstacle(both), /shop.log is not finished/);
      for (let round = 0; round < 2; round += 1) {
        await giveUpCopy(site, () => true);
        await untilVolumes(3);
      }
      t.match(await copies.findObstacle(both), /snapshot of shop.log is gone/);
      t.equal(await copies.findObstacle(data), null);
    });

    await step('disposable files go to the trash, and unused copies are erased', async (t) => {
      await until('the claim is switched', () => copies.switchClaims(data, { isDisposable: true }));
      await client.remove(refOf('data-before-first'));
      await untilVolumes(2);
      await until('one item is left', () => readdirSync(`${pods}/trash`).length === 1);
      t.equal(await inClaim('data', 'cat rows'), 'last');
      t.equal(await node.shell('cat trash/*/data/rows'), 'migrated');
    });

    await step(
      'the volume that a claim has got from its snapshot goes to the trash like any other',
      async (t) => {
        await client.remove(refOf('data'));
        await until('it is in the trash', () => listTrash(pods).length === 2, 120);
        t.strictSame(
          listTrash(pods).map(({ volume }) => volume?.leftover),
          ['unserved', undefined],
        );
      },
    );

    await step('an aborted copy disappears', async (t) => {
      const ending = new AbortController();
      const begun = t.rejects(
        copies.beginSnapshots({ id: 'second', claims: ['shop/log'] }, 'list', ending.signal),
      );
      await until('the snapshot exists', () => client.find(refOf('log-before-second')));
      ending.abort();
      await begun;
      const claims = { ...resources.persistentVolumeClaims, namespace: '' };
      await until('only the log is left', async () => (await client.list(claims)).items.length === 1, 120);
      await untilVolumes(1);
      t.strictSame(await copies.clusterProblems?.(), []);
    });

    await step('a claim waits if Trivet cannot copy its source', async (t) => {
      const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' };
      await node.createClaim('foreign', { dataSource });
      await until(
        'it is reported',
        () => /no copy of monday.*no VolumeSnapshot/.test(JSON.stringify(copies.problems?.())),
        120,
      );
      t.equal((await client.get(refOf('foreign'))).spec?.volumeName, undefined);
      t.equal(await copies.fingerprint('shop/foreign', signal), null);
    });

    await step('a release does not freeze again after a freeze was too short', async (t) => {
      const { metadata } = await client.create(resources.pods, {
        kind: 'Pod',
        apiVersion: 'v1',
        metadata: { namespace: 'shop', name: 'db' },
        spec: {
          nodeName: 'one',
          containers: [{ name: 'db', image: 'db' }],
          volumes: [{ name: 'log', persistentVolumeClaim: { claimName: 'log' } }],
        },
      });
      node.running.pods = [metadata.uid ?? ''];
      const take = (id: string) => copies.takeSnapshots({ id, claims: ['shop/log'] }, 'list', signal);
      for (const id of ['a', 'b']) await t.rejects(take(id), /raise the setting addons.backup.freezeSeconds/);
      t.equal(node.running.freezes, 2);
      node.running.pods = [];
      t.match(await take('c'), /^\d{4}-/, 'the copy is made when the pods have stopped');
    });

    await step('a node that is offline or has the previous release gets no call', async (t) => {
      member.protocol = 1 as never;
      t.equal(await copies.fingerprint('shop/log', signal), null);
      const set = { id: 'third', claims: ['shop/log'] };
      await t.rejects(copies.beginSnapshots(set, 'list', signal), /before it is updated/);
      member.isOnline = false;
      await t.rejects(copies.beginSnapshots(set, 'list', signal), /which is offline/);
    });
  },
);
