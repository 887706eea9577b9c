/** The files that a machine's system image and kernel give to its agent. */
import { manifestsFile } from '../../../../components/manifests/read/manifest-list.ts';
import {
  definitionOf,
  inChart,
  jobOf,
  objectOf,
  rulesOf,
  workloadOf,
  writerOf,
} from '../../../../components/manifests/testing/releases.ts';
import type { ApiObject } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { devicePaths } from '../../../../machine/updates/device.ts';
import { isMigrating, type Plan, versionKinds } from '../history/plan.ts';
import { randomUUID } from '../host/random.ts';
import type { Version } from './publisher.ts';
import { addressOf, type Machine } from './site.ts';

export const configFile = '/usr/lib/trivet/trivet.yaml';
export const clusterName = 'shop';

const router = {
  route: 'eth0\t00000000\tFE0200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n',
  neighbour: '192.0.2.254 0x1 0x2 02:00:00:00:00:01 * eth0\n',
};

export function mountImage(machine: Machine): void {
  const { disk, version, site } = machine;
  const { plan, publisher } = site;
  disk.link(['/run'], ['/proc'], ['/sys'], ['/usr']);
  for (const directory of ['/run/trivet', '/var/lib/trivet', '/usr/lib/trivet/images'])
    disk.makeDirectories(directory);
  disk.provide(configFile, JSON.stringify(configOf(plan, machine)));
  disk.provide(
    devicePaths.imageFacts,
    JSON.stringify(publisher.imageFacts(version, plan.delivery === 'source')),
  );
  disk.provide(manifestsFile, JSON.stringify({ items: manifestsOf(plan, version) }));
  disk.provide('/etc/os-release', 'PRETTY_NAME="Trivet shop"\n');
  disk.provide('/proc/sys/kernel/random/boot_id', randomUUID());
  disk.provide('/proc/meminfo', 'MemTotal: 3900000 kB\nMemAvailable: 2900000 kB\n');
  disk.provide('/proc/net/route', version.kind === 'breaks the network' ? '' : router.route);
  disk.provide('/proc/net/arp', router.neighbour);
  disk.sync();
}

function configOf(plan: Plan, { name, isWitness }: Machine): object {
  const { machines, certificateHours, heartbeatMilliseconds } = plan;
  return {
    cluster: {
      name: clusterName,
      secret: 'the secret of a simulated site',
      // An added machine must not found a cluster of its own while the others are off.
      expect: Number(name.slice(1)) > machines ? 3 : Math.min(3, machines),
      certificateHours,
      evictAfterSeconds: 10,
    },
    node: { name, ...(isWitness && { witness: true }) },
    discovery: {
      mdns: false,
      addresses: Array.from({ length: machines }, (_, index) => addressOf(index + 1)),
    },
    api: { enabled: plan.hasApplication },
    datastore: {
      heartbeatMilliseconds,
      electionMilliseconds: 5 * heartbeatMilliseconds,
      ...(plan.hasShortLog && { keepEntries: 10, compactEvery: plan.hasApplication ? 100 : 10 }),
    },
    // A site without high availability updates itself only within a window.
    ...(machines < 3 && { updates: { windows: ['00:00-12:00', '12:00-00:00'] } }),
    ...(plan.claim === 'replicated' && plan.namesClass && { addons: { storage: { enabled: true } } }),
  };
}

function manifestsOf(plan: Plan, version: Version): object[] {
  const { hasCronJob, hazard, undoData } = plan;
  const { name, kind } = version;
  const report = { schedule: '* * * * *', jobTemplate: { spec: jobOf('report', 'report:1').spec } };
  const blocks = kind === 'renames a field and blocks the page';
  const closed = { podSelector: {}, policyTypes: ['Egress'] };
  const programs = [
    workloadOf('Deployment', 'web', `web:${name}`, { replicas: 2 }),
    ...(plan.claim === null ? [] : databaseOf(plan, version)),
  ];
  return [
    ...programs.map((one) => (plan.layout === 'hook' ? inChart(one) : one)),
    objectOf('Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }),
    ...(isMigrating(kind) && plan.layout !== 'start' ? [migrationOf(plan, version)] : []),
    ...(undoData ? [rulesOf({ undoData })] : []),
    ...(hasCronJob ? [objectOf('CronJob', 'report', { spec: report }, 'batch/v1')] : []),
    ...(hazard === 'definition' ? menuOf(blocks ? 'meal' : 'dish') : []),
    ...(blocks ? [objectOf('NetworkPolicy', 'closed', { spec: closed }, 'networking.k8s.io/v1')] : []),
  ];
}

function menuOf(field: string): object[] {
  return [definitionOf('Menu', field), objectOf('Menu', 'lunch', { [field]: 'soup' }, 'a.test/v1')];
}

function databaseOf(plan: Plan, version: Version): ApiObject[] {
  const name = plan.renames ? `database-${version.name}` : 'database';
  const { template } = writerOf(name, `database:${plan.layout === 'server' ? 1 : version.name}`);
  const readinessProbe = { tcpSocket: { port: 5432 } };
  const containers = template.spec.containers.map((one) => ({ ...one, readinessProbe }));
  const spec = {
    ...(plan.namesClass && { storageClassName: plan.claim }),
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: `${Math.ceil(plan.dataBytes / 0.9 / 2 ** 20)}Mi` } },
  };
  return [
    objectOf('PersistentVolumeClaim', 'data', { spec }),
    workloadOf('Deployment', name, '', {
      template: { ...template, spec: { ...template.spec, containers } },
      strategy: { type: plan.strategy },
    }),
  ];
}

/** A good migration is repeated if its pod is lost. */
function migrationOf({ layout }: Plan, { name, kind }: Version): ApiObject {
  const image = `migration:${name}`;
  const { spec } = writerOf('migration', image).template;
  const job = jobOf(`migration-${name}`, image, {
    backoffLimit: versionKinds[kind] ? 6 : 0,
    ...(layout !== 'server' && { template: { spec: { ...spec, restartPolicy: 'Never' } } }),
  });
  return layout === 'hook' ? inChart(job, 'pre-upgrade') : job;
}
