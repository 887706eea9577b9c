/** A shop of a fleet on local nodes, with PostgreSQL in its recipe, and MinIO as the fleet's bucket. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { parse } from 'yaml';
import { mergeOver } from '../../../../runtime/config/checked-yaml.ts';
import { Command } from '../../../../runtime/testing/command.ts';
import { builderCommand, homeEnvironment } from '../../../../runtime/testing/commands.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { startMinio } from '../../../fleet/sites/testing/minio.ts';
import { bucketKey } from '../../../fleet/testing/seaweed.ts';
import { addresses } from '../cluster-plan.ts';
import { destroyNode } from './backup-site.ts';
import { migrationOf, postgresScript, serverOf } from './default-shop/programs.ts';
import { image } from './default-shop/projects.ts';
import { upCluster } from './up-cluster.ts';

const program = { version: 1, format: 1 };
const service = (name: string, ...volumes: string[]) => ({
  image,
  entrypoint: ['sh', '-e', `/${name}.sh`],
  environment: { DB_HOST: 'db', DATA_KEYS: 'key1' },
  volumes: [`./${name}.sh:/${name}.sh:ro`, ...volumes],
});
const services = {
  db: service('db', 'pg:/data'),
  migrate: service('migrate'),
  web: {
    ...service('web'),
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
    ports: ['8082:8080'],
  },
};

/** The fleet's own workload: a sign that shows its version. */
function signOf(version: number): string {
  const script = `mkdir /tmp/www; echo ${version} >/tmp/www/index.html; trap exit TERM; busybox httpd -f -p 8080 -h /tmp/www & wait`;
  const [metadata, labels] = [{ name: 'sign' }, { app: 'sign' }];
  const containers = [{ name: 'main', image, command: ['sh', '-c', script] }];
  const template = { metadata: { labels }, spec: { containers } };
  const ports = [{ port: 8080, nodePort: 30084 }];
  const items = [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { type: 'NodePort', selector: labels, ports } },
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

export async function openFleetShop(t: Test, machines: number) {
  const folder = t.testdir({
    'compose.yaml': JSON.stringify({ services, volumes: { pg: {} } }),
    'db.sh': postgresScript,
    'migrate.sh': migrationOf('postgres', program),
    'web.sh': serverOf('postgres', program, false),
    'shop.yaml': JSON.stringify({
      extends: `${import.meta.dirname}/databases/databases.yaml`,
      compose: 'compose.yaml',
    }),
    'sites.csv': `site,machines,value zone\noslo,${machines},Asia/Tokyo\nrome,1,Europe/Rome\n`,
  });
  const { nodes, network, paths } = await upCluster(t, machines, 'test', `${folder}/shop.yaml`);
  const minio = await startMinio(t, '', '', { address: addresses.switch, pid: network.host.pid });
  const prefix = ['nsenter', '--target', String(network.host.pid), '--net'];
  const env = { ...homeEnvironment(folder), ...bucketKey, TRIVET_KEYS: paths.keys };
  const command = builderCommand.with({ prefix, env, cwd: folder, timeout: 400_000, quotesOutput: true });
  const curl = new Command('curl', ['curl', '-sfm10'], { prefix });
  const get = (rest: string) => curl.output(`http://${nodes[0]!.address}:${rest}`);
  const write = (name: string, text: string): void => {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  };
  return {
    nodes,
    minio,
    write,
    trivet: (line: string) => command.output(line),
    register: (batch: string) => minio.register(path.join(folder, batch)),
    setSign: (version: number) => write('fleet/all/sign.json', signOf(version)),
    readSign: () => get('30084/').then(Number),
    /** Resolves with whether the shop has confirmed the sale. */
    sell: (id: string) =>
      get(`8082/cgi-bin/sales?${id}.1`).then(
        (text) => text.includes('DONE'),
        () => false,
      ),
    readSales: () => get('8082/cgi-bin/sales').then((text) => text.match(/^[\w-]+(?=\|)/gm) ?? []),
    shows: (line: string, pattern: RegExp, seconds = 300) =>
      until(
        `${line} shows ${pattern}`,
        () => command.output(line).then((text) => (pattern.test(text) ? text : Promise.reject(text))),
        seconds,
      ),
    /** Does what `trivet flash --config` does for blank machines, and switches them on. */
    flash: async (batch: string): Promise<void> => {
      const bundles = path.join(folder, batch, 'oslo/bundles');
      const all = readdirSync(bundles).map((id) =>
        parse(readFileSync(`${bundles}/${id}/trivet.yaml`, 'utf8')),
      );
      for (const [index, node] of nodes.entries())
        await destroyNode(node, (text) => JSON.stringify(mergeOver(JSON.parse(text), all[index])));
      await Promise.all(nodes.map((node) => node.start()));
    },
  };
}
