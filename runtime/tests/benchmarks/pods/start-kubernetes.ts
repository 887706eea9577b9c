/**
 * Runs upstream Kubernetes in place of the agent of a new local node. So both sides have the same containerd,
 * images and network plugin.
 */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { placeCopy } from '../../../../image/builder/root/place.ts';
import { hostArchitecture } from '../../../../image/builder/tools/tools.ts';
import { runScript } from '../../../base/private-host/private-host.ts';
import { referenceProgram } from '../../../testing/reference-program.ts';
import { until } from '../../../testing/until.ts';
import { type BenchNode, startTrivet } from './bench-node.ts';
import { askOnce } from './pod-client.ts';

const engine = '/run/containerd/containerd.sock';
const optionsOf = {
  'kube-apiserver': `--etcd-servers=http://127.0.0.1:2379 --cert-dir=/var/api --client-ca-file=/var/ca.pem
    --service-account-key-file=/var/tokens.pem --service-account-signing-key-file=/var/tokens.pem
    --service-account-issuer=https://kubernetes.default.svc --service-cluster-ip-range=10.96.0.0/16
    --authorization-mode=Node,RBAC --kubelet-preferred-address-types=InternalIP`,
  'kube-controller-manager':
    '--kubeconfig=/var/kubeconfig --leader-elect=false --root-ca-file=/var/ca.pem --flex-volume-plugin-dir=/var/plugins',
  'kube-scheduler': '--kubeconfig=/var/kubeconfig --leader-elect=false',
  kubelet: `--kubeconfig=/var/kubeconfig --config=/var/kubelet.json --containerd=${engine}`,
  // With the zeros, kube-proxy leaves the computer's settings for connection tracking alone.
  'kube-proxy': `--kubeconfig=/var/kubeconfig --proxy-mode=nftables --conntrack-max-per-core=0
    --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0`,
};
type Program = keyof typeof optionsOf;
const programs = Object.keys(optionsOf) as Program[];

const kubeletSettings = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  containerRuntimeEndpoint: `unix://${engine}`,
  cgroupDriver: 'cgroupfs',
  protectKernelDefaults: true,
  makeIPTablesUtilChains: false,
  failSwapOn: false,
  volumePluginDir: '/var/plugins',
  clusterDNS: ['10.96.0.10'],
  // The node shares the computer's disk, which may be nearly full.
  evictionHard: { 'memory.available': '100Mi' },
  imageGCHighThresholdPercent: 100,
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
};

/** The kubelet demands these sysctls, which apply to the whole computer. The node shows it plain files. */
const coverSysctls = `set -e
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp); echo \${setting#*=} >$file; mount --bind $file /proc/sys/\${setting%=*}
done`;

export function missingPrograms(): readonly string[] {
  return programs.filter((name) => findProgram(name) === undefined);
}

export async function startKubernetes(directory: string): Promise<BenchNode> {
  await using starting = new AsyncDisposableStack();
  const bench = starting.use(await startTrivet(directory));
  const { node, paths, target } = bench;
  for (const name of ['agent', 'helper', 'containerd'] as const) await node.killProgram(name);
  await runScript(node.host, `${coverSysctls}\nnft flush ruleset`);
  await placeFiles(bench);
  const log = starting.adopt(openSync(path.join(paths.logs, 'kubernetes.log'), 'a'), closeSync);
  const start = (name: Program) => node.host.spawn(name, optionsOf[name].split(/\s+/), ['ignore', log, log]);
  const startedMilliseconds = performance.now();
  node.startProgram('containerd');
  // This is Debian's etcd, because the API server's watches fail with conda-forge's version 3.4.
  const words = ['--pdeathsig', 'KILL', referenceProgram('etcd'), `--data-dir=${node.disk}/etcd`];
  const etcd = node.host.spawnInNetwork('setpriv', words, ['ignore', log, log]);
  starting.defer(async () => void (etcd.kill('SIGKILL') && (await once(etcd, 'exit'))));
  // A program that starts too early would pause before it tries again.
  await until('etcd listens', () =>
    /:094B 0+:0000 0A/.test(readFileSync(`/proc/${node.host.pid}/net/tcp`, 'utf8')),
  );
  start('kube-apiserver');
  await until('kube-apiserver is ready', () => askOnce(target, '/readyz'));
  for (const name of programs.slice(1)) start(name);
  for (const name of ['serviceaccounts/default', 'configmaps/kube-root-ca.crt'])
    await until(`${name} exists`, () => askOnce(target, `/api/v1/namespaces/default/${name}`));
  const started = starting.move();
  return { ...bench, startedMilliseconds, [Symbol.asyncDispose]: () => started.disposeAsync() };
}

async function placeFiles({ node, paths, target }: BenchNode): Promise<void> {
  for (const name of programs)
    await placeCopy(paths.system, `usr/bin/${name}`, findProgram(name)!, { shared: true });
  const resolver = `usr/lib/${hostArchitecture.multiarch}/libresolv.so.2`;
  if (!existsSync(path.join(paths.system, resolver))) await placeCopy(paths.system, resolver, `/${resolver}`);
  // kube-apiserver signs its own certificate.
  const kubeconfig = readFileSync(paths.kubeconfig, 'utf8').replace(
    /certificate-authority-data: .*/g,
    'insecure-skip-tls-verify: true',
  );
  writeFileSync(paths.kubeconfig, kubeconfig);
  const files = {
    kubeconfig: kubeconfig.replaceAll(`:${target.port}`, ':6443'),
    'ca.pem': target.ca,
    'tokens.pem': generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({
      type: 'pkcs8',
      format: 'pem',
    }),
    'kubelet.json': JSON.stringify(kubeletSettings),
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(path.join(node.disk, name), content);
}

function findProgram(name: string): string | undefined {
  return (process.env.PATH ?? '')
    .split(':')
    .map((directory) => path.resolve(directory, name))
    .find((file) => existsSync(file));
}
