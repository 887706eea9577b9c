/** Changes the application of a running cluster, and looks at what is restarted. */
import { writeFileSync } from 'node:fs';
import root from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 900_000;
root.setTimeout(timeout);

const recipeOf = (tag: number, page: string): string => `
extends: cloud-x86_64
name: shop
images:
  - name: web
    reference: trivet.local/web:${tag}
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f]
    files: [{ path: /page, content: ${page} }]
manifests:
  - content: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: web }
      spec:
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec: { terminationGracePeriodSeconds: 1, containers: [{ name: web, image: "trivet.local/web:${tag}" }] }
`;

root.test('new images and manifests reach running nodes', { ...withNodes, timeout }, async (t) => {
  const { trivet, kubectl, kubeconfig } = openWorkstation(t);
  const untilPage = (pod: string, page: string) =>
    until(
      `${pod} has ${page}`,
      async () => (await kubectl(['exec', pod, '--', 'busybox', 'cat', '/page'])) === page,
      120,
    );
  const apply = async (tag: number, page: string): Promise<string> => {
    writeFileSync(`${kubeconfig}.yaml`, recipeOf(tag, page));
    const { code, err } = await trivet('up', `${kubeconfig}.yaml`, '--offline', '--nodes', '2');
    t.equal(code, 0, err);
    await untilPage('web-0', page);
    return err;
  };
  await apply(1, 'leek');
  await kubectl(['create', 'deployment', 'by-hand', '--image=trivet.local/web:1']);
  await untilPage('deployment/by-hand', 'leek');
  t.match(await apply(1, 'pea'), 'Pods replaced for a changed image: 1.', 'the release replaces the other');
  await t.resolves(untilPage('deployment/by-hand', 'pea'));
  t.notMatch(await apply(1, 'leek'), 'Restarting', 'an earlier content returns');
  t.notMatch(await apply(2, 'bean'), 'Restarting', 'a new tag');
  await kubectl(['run', 'bare', '--image=trivet.local/web:1']);
  await t.resolves(untilPage('bare', 'leek'), 'the old tag still runs');
  t.match(await apply(1, 'corn'), 'Restarting', 'a pod without a controller is not deleted');
  await t.resolves(untilPage('bare', 'corn'));
});
