/**
 * The events in the life of the site. A restart would hide a leak, so the faults spare some programs: the
 * first node keeps its agent and helper, and the second its containerd, HAProxy and pods.
 */
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { addImage, tarOf, writeIndex } from '../../../image/builder/containers/testing/write-layout.ts';
import type { LocalNode, ProgramName } from '../../../image/local/up/local-node.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { statusOf } from '../../admin/testing/test-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { imageInventory } from '../../components/manifests/apply/inventory.ts';
import { trialStateIn } from '../../components/manifests/state/stored-trial.ts';
import { trialRef } from '../../components/manifests/state/verdicts.ts';
import { pick, type Random } from '../../raft/testing/seeded-random.ts';
import type { Customers } from './customers.ts';
import { patiently, type Site } from './open-site.ts';
import { claimSpec, type Flaw, flaws, objectOf, shopRecipe, toolsImage } from './shop-recipe.ts';

export interface Life {
  readonly site: Site;
  readonly customers: Customers;
  readonly random: Random;
  round: number;
  /** The last version that was offered, and the last good one. */
  readonly versions: { offered: number; good: number };
}

/** Returns what it has chosen, for the progress report. */
export type Step = (life: Life) => Promise<string>;

/** No visit may fail during these steps. */
export const chores: Readonly<Record<string, Step>> = {
  'good release': (life) => release(life, null),
  'bad release': (life) => release(life, flaws[life.round % flaws.length]!),
  'guest and backup': hostGuest,
  'pushed image': pushImage,
};

export const faults: Readonly<Record<string, Step>> = {
  async 'power cut'({ site, random }) {
    const node = site.nodes[2];
    await node.stop();
    const seconds = await stayAway(random);
    await node.start();
    return `${node.name} for ${seconds} s`;
  },
  async 'broken link'({ site, random, round }) {
    // Every other time, the first node loses the leadership, so that its duties end and start again.
    const node = round % 2 === 0 ? site.nodes[0] : pick(random, site.nodes.slice(1));
    await node.cutOff();
    const seconds = await stayAway(random);
    await node.reconnect();
    return `${node.name} for ${seconds} s`;
  },
  'killed agent': ({ site, random }) => kill(pick(random, site.nodes.slice(1)), 'agent'),
  'killed containerd': ({ site, random }) => kill(pick(random, [site.nodes[0], site.nodes[2]]), 'containerd'),
  async 'killed addons'({ site, random }) {
    const node = pick(random, [site.nodes[0], site.nodes[2]]);
    // The script sees only the processes of this node.
    await runScript(node.host, 'for pid in $(pidof victoria-metrics); do kill -KILL $pid; done');
    return await kill(node, 'ingress');
  },
};

/** Half of the outages are long enough for the eviction of pods. */
async function stayAway(random: Random): Promise<number> {
  const seconds = pick(random, [8, 45]);
  await pause(seconds * 1000);
  return seconds;
}

async function kill(node: LocalNode, program: ProgramName): Promise<string> {
  await node.killProgram(program);
  await pause(2_000);
  node.startProgram(program);
  return node.name;
}

/** Kills the agents of other leaders until the first node wins an election. */
export async function restoreLeader({ site }: Life): Promise<void> {
  await patiently('the first node leads', async () => {
    const { leader } = await untilWhole(site.cluster, { limitSeconds: 120 });
    if (leader !== site.nodes[0]) await kill(leader, 'agent');
    return leader === site.nodes[0];
  });
}

/** Waits until the site has recovered without help. */
export async function settle({ site, customers }: Life): Promise<void> {
  await patiently('the site has recovered', async () => {
    for (const node of site.nodes) {
      const { highAvailability, problems = [] } = await statusOf(site.cluster, node);
      const left = problems.filter(({ code }) => code !== 'ReleaseUndone' && code !== 'BackupFailed');
      if (!highAvailability || left.length > 0) throw new Error(`${node.name}: ${JSON.stringify(left)}`);
    }
    const pods = (await site.kubectl(['get', 'pods', '-A', '--no-headers'])).split('\n');
    const unready = pods.filter((line) => !/ (\d)\/\1 +Running | Completed | migrate-.* Error /.test(line));
    if (unready.length > 0) throw new Error(unready.join('\n'));
    return true;
  });
  await customers.untilServed();
  // A scheduled backup can fall into an outage. Its second repetition follows after ten minutes.
  const isBackedUp = async () => {
    const { problems = [] } = await statusOf(site.cluster, site.nodes[0]);
    const failure = problems.find(({ code }) => code === 'BackupFailed');
    if (failure) throw new Error(failure.title);
    return true;
  };
  await patiently('the last backup is complete', isBackedUp, 900);
}

async function release({ site, customers, versions }: Life, flaw: Flaw | null): Promise<string> {
  versions.offered += 1;
  if (flaw === null) versions.good = versions.offered;
  writeFileSync(site.recipe, shopRecipe(versions.offered, flaw));
  await site.release(site.recipe);
  await untilTrialEnds(site);
  await patiently(
    `version ${versions.good} serves`,
    async () => (await customers.visit()) === `version ${versions.good}`,
  );
  return `version ${versions.offered}${flaw === null ? '' : `, ${flaw}`}`;
}

export async function untilTrialEnds({ kubectl }: Site): Promise<void> {
  const words = ['get', 'configmap', '-n', 'kube-system', trialRef(imageInventory).name, '-o', 'json'];
  await patiently(
    'the trial has ended',
    async () => trialStateIn(JSON.parse(await kubectl(words)))?.trial === null,
  );
}

/** Backs up the site while a temporary namespace has a pod, a claim and a floating address. */
async function hostGuest({ site, round }: Life): Promise<string> {
  const name = `guest-${round}`;
  const kubectl = (line: string, input?: string) => site.kubectl(['-n', name, ...line.split(' ')], input);
  const container = {
    name,
    image: toolsImage,
    command: ['sh', '-c', 'head -c 200000 /dev/urandom >/data/file; echo started; exec httpd -f'],
    ports: [{ containerPort: 80, hostPort: 8000 + round }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  const nodeSelector = { 'kubernetes.io/hostname': site.nodes[0].name };
  const spec = { containers: [container], volumes, nodeSelector, terminationGracePeriodSeconds: 1 };
  const items = [
    objectOf('v1', 'PersistentVolumeClaim', name, claimSpec),
    { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { name } }, spec },
    objectOf('v1', 'Service', name, { type: 'LoadBalancer', selector: { name }, ports: [{ port: 80 }] }),
  ];
  await kubectl(`create namespace ${name}`);
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(async () => void (await kubectl(`delete namespace ${name} --timeout=120s`)));
  await patiently('the guest is created', () =>
    kubectl('apply --validate=false -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
  );
  await kubectl(`wait --for=condition=Ready --timeout=120s pod/${name}`);
  await patiently(
    'the guest has written its file',
    async () => (await kubectl(`logs ${name}`)) === 'started',
  );
  await kubectl(`exec ${name} -- /usr/bin/busybox ls /data/file`);
  const report = await site.trivet('backups run');
  if (/incomplete/i.test(report)) throw new Error(report);
  return name;
}

async function pushImage({ site, round }: Life): Promise<string> {
  const layout = path.join(site.directory, 'pushed');
  rmSync(layout, { recursive: true, force: true });
  writeIndex(layout, [addImage(layout, [{ tar: tarOf([{ name: 'data', content: randomBytes(500_000) }]) }])]);
  const secret = await site.kubectl(
    '-n kube-system get secret trivet-registry -o jsonpath={.data.password}'.split(' '),
  );
  const access = `--dest-tls-verify=false --dest-creds=trivet:${atob(secret)}`;
  const target = `docker://${site.nodes[0].address}:5000/till:${round}`;
  await site.client('usr/bin/skopeo').output(`--insecure-policy copy --quiet ${access} oci:pushed ${target}`);
  if (round > 1) await site.trivet(`image remove registry.trivet.local/till:${round - 1} --cluster shop`);
  return `till:${round}`;
}
