/**
 * The unmodified chart of csi-driver-nfs serves a claim on a booted image, through a restart of the driver,
 * a power cut and a server that hangs. Debian has none of its programs. So the test needs the chart's folder
 * in TRIVET_NFS_CHART, and `helm`, `nfsplugin` and the sidecars as static programs on the PATH.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { stringify } from 'yaml';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { buildRecipe, readBuildReport } from '../../trivet-command.ts';
import { greedyPod } from '../testing/greedy-pods.ts';
import { startNfsServer } from '../testing/nfs-server.ts';
import { stageDirectory, stageLab } from '../testing/stage.ts';

const { TRIVET_NFS_CHART: chart = '' } = process.env;
const [timeout, limitSeconds] = [3_600_000, 900];
t.setTimeout(timeout);
const output = (program: string, ...words: string[]) => execFileSync(program, words, { encoding: 'utf8' });

function imageOf(reference: string): object {
  const name = path.basename(reference).replace(/:.*/, '');
  const files = [{ path: `/${name}`, source: output('which', name).trim(), mode: '0755' }];
  const debian = name === 'nfsplugin' ? ['mount', 'nfs-common', 'netbase'] : ['netbase'];
  return { name, reference, debian, files, command: [`/${name}`] };
}

function recipeOf(): object {
  // The lab's gateway offers the server at port 80.
  const storageClass = {
    create: true,
    name: 'nas',
    parameters: { server: '10.77.0.2', share: '/share' },
    mountOptions: ['nfsvers=4.1', 'port=80'],
  };
  const references = new Set(output('helm', 'template', chart).match(/(?<=image: ")[^"]+/g));
  return {
    extends: 'cloud-x86_64',
    cluster: { expect: 1 },
    name: 'csi-nfs',
    sizes: { slot: '1G' },
    images: [
      { name: 'web', debian: ['busybox-static'], command: ['/usr/bin/busybox'] },
      ...[...references].map(imageOf),
    ],
    charts: [{ name: 'nfs', namespace: 'kube-system', chart, values: { storageClass } }],
  };
}

function untilMatch(read: () => Promise<string>, pattern: RegExp): Promise<string> {
  let text = '';
  const wait = {
    what: `the answer matches ${pattern}`,
    limitSeconds,
    pauseMilliseconds: 5_000,
    report: () => text,
  };
  return waitUntil(wait, async () => {
    text = await read();
    return pattern.test(text) ? text : null;
  });
}

await t.test('csi-driver-nfs', { skip: chart === '' && 'needs TRIVET_NFS_CHART', timeout }, async (t) => {
  const directory = stageDirectory(t);
  const at = (name: string) => path.join(directory, name);
  const nfs = await startNfsServer(t, directory);
  writeFileSync(at('recipe.yaml'), stringify(recipeOf()));
  await buildRecipe(at('recipe.yaml'), { outputDirectory: at('out'), quiet: true });
  const image = openImage(at(`out/${readBuildReport(at('out')).files.raw}`));
  const lab = stageLab(t, image, { direct: true, memoryMebibytes: 1_536 });
  const forward = (await lab.addGateway(1, nfs.port)).forwards[0]!;
  const machine = await lab.addMachine({});
  const run = (...words: string[]) => kubectl(at('kubeconfig'), words);
  const inPod = (name: string, script: string, pattern = /./) =>
    untilMatch(() => run('exec', name, '--', '/usr/bin/busybox', 'sh', '-ec', script), pattern);
  const create = (object: object) => {
    writeFileSync(at('object.json'), JSON.stringify(object));
    return untilMatch(() => run('apply', '--validate=false', '-f', at('object.json')), /./);
  };
  const createPod = (name: string, claimName?: string) => {
    const pod = greedyPod(
      name,
      'sleep 9999',
      claimName ? { persistentVolumeClaim: { claimName } } : undefined,
    );
    return create({
      ...pod,
      spec: { ...pod.spec, restartPolicy: 'Always', securityContext: { fsGroup: 7 } },
    });
  };
  const append = (name: string, line: string) =>
    inPod(name, `grep -q ${line} /v/file || echo ${line} >>/v/file; sync /v/file; cat /proc/mounts`);
  const onServer = () => readFileSync(path.join(nfs.share, String(readdirSync(nfs.share)), 'file'), 'utf8');
  await machine.powerOn();
  await waitForCluster([machine], limitSeconds);
  const keys = copyOperatorKey(directory);
  await untilMatch(() => writeKubeconfig(forward, at('kubeconfig'), keys), /./);

  const spec = {
    storageClassName: 'nas',
    accessModes: ['ReadWriteMany'],
    resources: { requests: { storage: '1Gi' } },
  };
  await create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec });
  await createPod('writer', 'data');
  t.match(await append('writer', 'first'), / \/v nfs4 /);
  t.equal(onServer(), 'first\n', 'the PVC is a folder of the server');
  t.equal((await inPod('writer', 'stat -c %g /v')).trim(), '7', 'fsGroup is applied');
  const node = await run('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}');
  await untilMatch(() => run('get', '--raw', `/api/v1/nodes/${node}/proxy/stats/summary`), /"pvcRef"/);

  await machine.cutPower();
  await machine.powerOn();
  t.match(await append('writer', 'second'), / \/v nfs4 /);
  t.equal(onServer(), 'first\nsecond\n', 'the pod has its volume again after a power cut');

  await run('delete', 'pod', '-n', 'kube-system', '-l', 'app=csi-nfs-node', '--wait=false');
  await createPod('successor', 'data');
  await run('delete', 'pod/writer', '--wait=false');
  await append('successor', 'third');
  await untilMatch(() => run('get', 'pods'), /^(?!.*writer)/s);
  t.equal(onServer(), 'first\nsecond\nthird\n', 'a new run of the driver mounts and unmounts');

  nfs.process.kill('SIGSTOP');
  await createPod('waiting', 'data');
  await untilMatch(() => run('get', 'events'), /waiting.*still working/);
  await createPod('other');
  t.match(await inPod('other', 'echo runs'), /runs/, 'a server that hangs stops no other pod');
  await t.resolves(machine.powerOff(), 'nor the shutdown');
});
