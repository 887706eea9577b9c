/** Asks three local nodes about workloads at risk, the logs of an undone release, and a dropped claim. */

import { writeFileSync } from 'node:fs';
import root from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 900_000;
root.setTimeout(timeout);

const serve = 'echo serving; exec busybox sleep 9999';
const crash = `echo "Error: Cannot find module mqtt"; for n in $(busybox seq 30); do echo "    at line $n"; done; exit 1`;

function workloadOf(kind: string, name: string, script: string, more: object = {}): object {
  const command = ['/usr/bin/busybox', 'sh', '-c', script];
  const volumeMounts = kind === 'StatefulSet' ? [{ name: 'data', mountPath: '/data' }] : [];
  const containers = [{ name: 'main', image: 'trivet.local/box:1', command, volumeMounts }];
  const template = { metadata: { labels: { name } }, spec: { terminationGracePeriodSeconds: 1, containers } };
  const spec = { selector: { matchLabels: { name } }, template, ...more };
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec };
}

const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } };
const database = workloadOf('StatefulSet', 'db', serve, {
  volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }],
});
const web = (script: string) => workloadOf('Deployment', 'web', script);

root.test('the status and the logs explain a site', { ...withNodes, timeout }, async (t) => {
  const { up, trivet, kubectl, kubeconfig } = openWorkstation(t);
  const recipeWith = (...objects: readonly object[]): string => {
    const recipe = {
      extends: 'cloud-x86_64',
      name: 'shop',
      release: { trialSeconds: 20, stableSeconds: 5 },
      images: [
        {
          name: 'box',
          reference: 'trivet.local/box:1',
          debian: ['busybox-static'],
          command: ['/usr/bin/busybox'],
        },
      ],
      manifests: [{ content: objects.map((one) => JSON.stringify(one)).join('\n---\n') }],
    };
    writeFileSync(`${kubeconfig}.yaml`, JSON.stringify(recipe));
    return `${kubeconfig}.yaml`;
  };
  const shows = async (pattern: RegExp, ...words: readonly string[]): Promise<string> => {
    let last = '';
    const look = async () => {
      const { out, err } = await trivet(...words);
      last = out;
      return pattern.test(out) || Promise.reject(new Error(out + err));
    };
    await until(`trivet ${words.join(' ')} shows ${pattern}`, look, 180);
    t.comment(last);
    return last;
  };
  await up(recipeWith(web(serve), database), '--offline', '--nodes', '3');
  const status = await shows(/^high-availability: yes.*at risk: +2 workloads/s, 'status');
  t.match(status, /StatefulSet default.db stays down without node-\d: its PVC data-db-0 is only there/);
  t.match(status, /returns by itself: Deployment default.web/);
  t.has(JSON.parse((await trivet('status', '--json')).out).singlePoints, { stopped: 2, stayDown: 1 });

  await up(recipeWith(web(crash), database));
  t.match(await shows(/was rolled back/, 'status'), /\| Error: Cannot find module mqtt\n +\| …\n/);
  await shows(/default.web-/, 'logs', 'pods');
  for (const node of ['node-1', 'node-2', 'node-3'])
    await shows(
      /^==> default.web-.*\nError: Cannot find module mqtt\n/,
      'logs',
      'pod',
      'web',
      '--node',
      node,
    );
  await shows(/^serving\n/, 'logs', 'web');
  t.match(await trivet('logs', 'pod', 'typo'), { code: 1, err: /No log of a deleted pod "typo"/ });
  for (const words of [['pod'], ['pod', 'A/b/c'], ['pod', 'web', '--follow'], ['pods', 'web']]) {
    const { code, err } = await trivet('logs', ...words);
    t.equal(code, 2, err);
  }

  await up(recipeWith(web(serve)));
  const notice = await shows(/no longer uses the PVC default.data-db-0/, 'status');
  await kubectl(/run "kubectl (.*? trivet.dropped-)"/.exec(notice)![1]!.split(' '));
  await shows(/^(?!.*data-db-0)high-availability/s, 'status');
});
