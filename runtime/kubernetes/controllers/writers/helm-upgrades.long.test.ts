/** The real Helm upgrades a chart whose hook migrates the files of its Deployment. */
import { execFile, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import t from 'tap';
import { fullVersion } from '../../../base/kubernetes-version.ts';
import { until } from '../../../testing/until.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { hasEnded, isReady } from '../../client/machinery/pod-state.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { markReady } from '../testing/fake-nodes.ts';
import { namespaceOf, openCluster, runControllers, runWorkloads } from '../testing/open-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);
const skip = spawnSync('sh', ['-c', 'command -v helm']).status !== 0 && 'needs helm on the PATH';

const writerOf = (image: string) =>
  `containers: [{ name: c, image: "${image}", volumeMounts: [{ name: d, mountPath: /d }] }], volumes: [{ name: d, persistentVolumeClaim: { claimName: data } }]`;
const hookOf = (name: string, spec: string) => `---
apiVersion: batch/v1
kind: Job
metadata: { name: ${name}, annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: hook-succeeded } }
spec: { template: { spec: { restartPolicy: Never, ${spec} } } }
`;
const objects = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  selector: { matchLabels: { app: till } }
  template: { metadata: { labels: { app: till } }, spec: { ${writerOf('till:{{ .Values.tag }}')} } }
${hookOf('migrate', writerOf('migrate'))}${hookOf('notify', 'containers: [{ name: c, image: notify }]')}`;

const folder = t.testdir({
  chart: { 'Chart.yaml': '{ apiVersion: v2, name: a, version: 1.0.0 }', templates: { 'a.yaml': objects } },
});

t.test('the old program does not start after a hook, unless it stays', { skip, timeout }, async (t) => {
  const version = { major: '1', minor: fullVersion.split('.')[1] ?? '', gitVersion: `v${fullVersion}` };
  const { client, server, listener } = await openCluster(t, { version });
  runControllers(t, { server });
  runWorkloads(t, { server });
  await client.create(resources.namespaces, namespaceOf('d'));
  const env = { PATH: process.env.PATH, HOME: folder, KUBECONFIG: `${folder}/kubeconfig` };
  writeFileSync(env.KUBECONFIG, '', { mode: 0o600 });
  const access = `--kube-apiserver=https://127.0.0.1:${listener.port} --kube-token=a --kube-insecure-skip-tls-verify`;
  const seen = new Set<string | undefined>();
  /** Returns the images of the new pods, in their order. */
  const run = async (words: string, isHookSlow = false): Promise<readonly string[]> => {
    const line = `${words} -n d --wait ${access}`;
    const started: string[] = [];
    let isOver = false;
    const helm = promisify(execFile)('helm', line.split(' '), { env, cwd: folder });
    void Promise.allSettled([helm]).then(() => (isOver = true));
    const playNode = async (): Promise<boolean> => {
      for (const pod of (await client.list({ ...resources.pods, namespace: 'd' })).items) {
        const image = stringAt(listAt(pod, 'spec', 'containers')[0], 'image');
        if (!seen.has(pod.metadata.uid)) started.push(image);
        seen.add(pod.metadata.uid);
        if (hasEnded(pod) || isReady(pod)) continue;
        if (isHookSlow && !(await isRollingBack())) continue;
        const status = { ...refIn(resources.pods, pod.metadata), subresource: 'status' };
        if (image.startsWith('till')) await markReady(client, pod, '10.42.0.9');
        else await client.patch(status, { kind: 'merge', body: { status: { phase: 'Succeeded' } } });
      }
      return isOver;
    };
    await until('Helm has ended', playNode, 280);
    await (isHookSlow ? t.rejects(helm, /pre-upgrade hooks failed/) : helm);
    return started;
  };
  const isRollingBack = async () =>
    (await client.list({ ...resources.secrets, namespace: 'd', labelSelector: 'status=pending-rollback' }))
      .items.length > 0;
  const upgrade = 'upgrade --install shop ./chart --disable-openapi-validation --set tag=';
  const install = (tag: number) => run(upgrade + tag);
  t.strictSame(await install(1), ['till:1']);
  t.strictSame(await install(2), ['migrate', 'notify', 'till:2']);
  t.strictSame((await install(2)).toSorted(), ['migrate', 'notify', 'till:2']);
  // Helm 3 and 4 both know this name of the option.
  t.strictSame(
    await run(`${upgrade}3 --atomic --timeout 8s`, true),
    ['migrate'],
    'Helm rolls back by itself',
  );
  t.strictSame(await run('rollback shop 3'), ['till:2'], 'a person rolls back');
});
