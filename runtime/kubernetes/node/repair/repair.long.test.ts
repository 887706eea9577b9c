import { globSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { startRegistry } from '../engine/testing/registry.ts';
import { openNode } from '../testing/open-node.ts';
import { EngineGuard } from './engine-guard.ts';

const script = path.resolve(
  import.meta.dirname,
  '../../../../image/builder/root/files/usr/lib/trivet/run-engine',
);
const empty = (file: string): void => truncateSync(file);
const zeros = (file: string): void => writeFileSync(file, Buffer.alloc(8192), { flag: 'r+' });
const noise = (file: string): void => writeFileSync(file, readFileSync(file).fill(0x5a, 8192));
const ifSmall = (file: string): unknown => statSync(file).size < 4096 && empty(file);
const program = '*overlayfs/snapshots/*/fs/bin/busybox';
const damages: readonly (readonly [string, string, (file: string) => unknown, RegExp])[] = [
  ['nothing', '*bolt/meta.db', () => {}, /^$/],
  ['empty status files', '*cri/containers/*/status', empty, /^$/],
  ['empty manifests', '*content/blobs/*/*', ifSmall, /manifests .* restored/],
  ['an empty file in a layer', program, empty, /^[^\n]*unfinished files[^\n]*\n[^\n]*imported again/],
  ['wrong content in a layer', program, zeros, /unfinished files.*imported again/s],
  ['zeros in meta.db', '*bolt/meta.db', zeros, /discarded.*imported again/s],
  ['an empty meta.db', '*bolt/meta.db', empty, /database was empty.*imported again/s],
  ['wrong pages in meta.db', '*bolt/meta.db', noise, /crashed at each start.*imported again/s],
  ['zeros in metadata.db', '*overlayfs/metadata.db', zeros, /discarded.*imported again/s],
  ['an empty metadata.db', '*overlayfs/metadata.db', empty, /discarded.*imported again/s],
];

t.setTimeout(600_000);
t.test(
  'a pod returns without its registry after damage to the engine',
  { skip: whyNoContainers(), timeout: 600_000 },
  async (t) => {
    let guard: EngineGuard | undefined;
    const ending = new AbortController();
    const node = await openNode(t, {
      guard: { usable: async () => guard?.usable(), recordImages: async () => guard?.recordImages() },
    });
    t.teardown(() => ending.abort());
    const { containerd, client: cri, images } = node.engine;
    const { directory, socket } = containerd;
    const at = (name: string): string => path.join(directory, name);
    await containerd.kill();
    writeFileSync(at('run-engine'), readFileSync(script));
    // This loop restarts containerd, as systemd does.
    containerd.host.spawn(
      '/bin/sh',
      [
        '-c',
        `cd ${directory}; while sleep 0.3; do [ -e off ] || sh run-engine containerd config.toml; done >>containerd.log 2>&1`,
      ],
      'ignore',
    );
    const kill = `kill -KILL $(sed -n '3s/ .*//p' ${at('state/trivet-run')})`;
    let reports: string[] = [];
    const log = createLog((line) => {
      t.comment(line.trimEnd());
      if (line.includes('was repaired')) reports.push(line.trimEnd());
    }, 'info');
    const { signal } = ending;
    guard = new EngineGuard({
      cri,
      socket,
      state: at('state'),
      images,
      dataDirectory: directory,
      restart: async () => void node.shell(kill),
      clock: realClock,
      log,
      signal,
    });
    guard.reports.publishTo(node.api, 'n1', signal);

    const registry = await startRegistry(node.engine, 'a:b');
    const auths = { 'registry.test': { username: 'a', password: 'b' } };
    await node.createObject(resources.secrets, {
      kind: 'Secret',
      metadata: { name: 'login' },
      type: 'kubernetes.io/dockerconfigjson',
      data: { '.dockerconfigjson': btoa(JSON.stringify({ auths })) },
    });
    await node.create('web', ['sh', '-c', 'echo >>/data/starts; exec sleep 7777'], {
      imagePullSecrets: [{ name: 'login' }],
      volumes: [{ name: 'data', emptyDir: {} }],
      main: {
        image: registry.image,
        imagePullPolicy: 'Always',
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    });
    const read = (pattern: string): string =>
      globSync(at(pattern))
        .map((file) => readFileSync(file, 'utf8'))
        .join('');
    let starts = 0;
    const untilBack = async (): Promise<void> => {
      starts += 1;
      await until('the pod starts', async () => read('pods/*/volumes/data/starts').length === starts, 60);
      await until('the checksums are recorded', async () => /listing/.test(read('image-catalog/*.json')), 60);
    };
    await untilBack();
    registry.close();

    /** Ends the processes that the engine has started, and clears its memory, as a power cut does. */
    const powerOff = () =>
      node.shell(`cd ${directory}; touch off; ${kill}
      for id in $(ls /run/containerd/runc/k8s.io); do crun --root /run/containerd/runc/k8s.io delete -f $id; done
      for p in /proc/[0-9]*; do ! grep -qs containerd-shim $p/comm || kill -KILL \${p##*/}; done
      for place in $(grep -o "$PWD/state/[^ ]*" /proc/mounts); do umount -l $place; done
      /usr/bin/ip -all netns delete; rm -rf state/io.* /run/containerd
      for file in /var/lib/cni/results/*; do : >$file; done`);
    const damage = (pattern: string, change: (file: string) => unknown): void => {
      const files = node.shell(`find ${at('data')} -type f -path '${at('data')}/${pattern}'`).split('\n');
      for (const file of files) change(file);
      reports = [];
    };
    const powerOn = () => node.shell(`rm ${at('off')}`);
    node.shell('echo other >/var/lib/cni/results/podman-1-eth0');
    for (const [name, pattern, change, expected] of damages) {
      powerOff();
      damage(pattern, change);
      powerOn();
      await untilBack();
      t.match(reports.join('\n'), expected, name);
    }
    t.match(node.shell('ls /var/lib/cni/results'), 'podman-1-eth0', 'files of other engines stay');

    node.shell(`touch ${at('off')}; ${kill}`);
    damage('*bolt/meta.db', empty);
    powerOn();
    await untilBack();
    t.equal(node.shell("ps | grep -c '[s]leep 7777'"), '1', 'a running container does not run twice');
    t.equal(node.shell('/usr/bin/ip -o link show type veth | wc -l'), '1', 'its old network is gone');

    powerOff();
    damage('*', empty);
    powerOn();
    await until('the loss is reported', async () => /are lost/.test(guard.warnings().join()), 60);
    t.equal(await node.output('new', 'echo works'), 'works', 'pods start after every file was empty');
    const { items } = await node.api.list({ ...resources.events, namespace: 'default' });
    t.ok(items.some(({ reason }) => reason === 'EngineRepaired'));
  },
);
