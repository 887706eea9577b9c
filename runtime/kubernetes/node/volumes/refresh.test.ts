/** Changes the objects from which a running pod's volumes get their files. */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test(
  'the files of a running pod are updated when their objects change',
  { skip: whyNoContainers() },
  async (t) => {
    const node = await openNode(t);
    const { api } = node;
    await node.createObject(resources.configMaps, {
      kind: 'ConfigMap',
      metadata: { name: 'settings' },
      data: { mode: 'slow' },
    });
    await node.createObject(resources.configMaps, {
      kind: 'ConfigMap',
      metadata: { name: 'constant' },
      data: { a: 'b' },
    });
    await node.create(
      'reader',
      ['sh', '-c', 'while true; do echo $(cat /etc/all/mode) $(cat /etc/all/labels); sleep 0.2; done'],
      {
        securityContext: { fsGroup: 7 },
        volumes: [
          { name: 'constant', configMap: { name: 'constant' } },
          {
            name: 'all',
            projected: {
              sources: [
                { configMap: { name: 'settings' } },
                { downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] } },
              ],
            },
          },
        ],
        main: {
          volumeMounts: [
            { name: 'constant', mountPath: '/constant' },
            { name: 'all', mountPath: '/etc/all' },
          ],
        },
      },
    );
    const untilLog = (text: string) =>
      until(text, async () => (await node.logOf('reader')).includes(`F ${text}\n`), 20);
    await untilLog('slow');
    const { uid = '' } = (await api.get({ ...resources.pods, namespace: 'd', name: 'reader' })).metadata;
    const constant = path.join(node.directories.pods, uid, 'volumes/constant');
    const filesBefore = readdirSync(constant);

    const settings = { ...resources.configMaps, namespace: 'd', name: 'settings' };
    await api.patch(settings, { kind: 'merge', body: { data: { mode: 'fast' } } });
    await untilLog('fast');
    const pod = { ...resources.pods, namespace: 'd', name: 'reader' };
    await api.patch(pod, { kind: 'merge', body: { metadata: { labels: { tier: 'one' } } } });
    await untilLog('fast tier="one"');
    t.same(readdirSync(constant), filesBefore, 'unchanged files are not written again');
    t.equal(statSync(path.join(node.directories.pods, uid, 'volumes/all/mode')).gid, 7);

    node.restartAgent();
    await api.patch(settings, { kind: 'merge', body: { data: { mode: 'new' } } });
    await untilLog('new tier="one"');
    await api.remove(settings);
    await until('an event names the missing object', async () =>
      (await node.events()).some((text) => text.includes('configmap "settings" not found')),
    );
    t.match(await node.statusOf('reader'), { containerStatuses: [{ ready: true, restartCount: 0 }] });
  },
);
