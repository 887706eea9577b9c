/** The shop's Compose project, Helm chart and plain manifests, as a newcomer writes them. */
import { stringify } from 'yaml';
import { migrationOf, type Program, postgresScript, serverOf } from './programs.ts';

export const image = 'trivet.local/databases:1';
/** The ports at which the nodes publish the programs. */
export const ports = { till: 8081, web: 8082, chart: 30083, plain: 30084 } as const;

export interface Project {
  readonly version: number;
  /** The till has SQLite, and converts it at its start. */
  readonly tillFormat: number;
  /** The web server has PostgreSQL, which a one-time service converts. */
  readonly webFormat: number;
  readonly keys: number;
  /** The version of the programs, which stays if only variables change. */
  readonly programs: number;
  readonly fault?: 'syntax' | 'till' | 'web' | 'sign' | 'books' | 'variable' | undefined;
  /** Whether a one-time service converts the till's files first. */
  readonly migratesBooks?: boolean | undefined;
  /** Whether the web server converts PostgreSQL at its start, without a one-time service. */
  readonly webConverts?: boolean;
}

/** Returns the files by their names. */
export function composeProject(project: Project, checkSeconds = 3): Readonly<Record<string, string>> {
  const { programs: version, fault, migratesBooks, webConverts = false } = project;
  const crashesAt = (own: Project['fault']): Program['crashes'] =>
    fault === 'syntax' ? 'at once' : fault === own ? 'after converting' : undefined;
  const keys = Array.from({ length: project.keys }, (_, index) => `key${index + 1}`).join(' ');
  const service = (name: string, volumes: string[] = []) => ({
    image,
    entrypoint: ['sh', '-e', `/${name}.sh`],
    environment: { DB_HOST: 'db', DATA_KEYS: keys, MODE: fault === 'variable' ? 'opne' : 'open' },
    volumes: [`./${name}.sh:/${name}.sh:ro`, ...volumes],
  });
  const after = (name: string) => ({
    depends_on: { [name]: { condition: 'service_completed_successfully' } },
  });
  const afterDb = { depends_on: { db: { condition: 'service_healthy' } } };
  const services = {
    db: {
      ...service('db', ['pg:/data']),
      environment: {},
      healthcheck: { test: 'pg_isready', interval: `${checkSeconds}s`, timeout: `${checkSeconds + 7}s` },
    },
    ...(!webConverts && { migrate: { ...service('migrate'), ...afterDb } }),
    web: { ...service('web'), ...(webConverts ? afterDb : after('migrate')), ports: [`${ports.web}:8080`] },
    ...(migratesBooks && { books: service('books', ['books:/books']) }),
    till: {
      ...service('till', ['books:/books']),
      ...(migratesBooks && after('books')),
      ports: [`${ports.till}:8080`],
    },
    sign: {
      image,
      entrypoint: ['sh', '-c', fault === 'sign' ? 'exit 3' : 'trap exit TERM; sleep 99999 & wait'],
    },
  };
  const [till, web] = [
    { version, format: project.tillFormat },
    { version, format: project.webFormat },
  ];
  return {
    'compose.yaml': JSON.stringify({ services, volumes: { pg: {}, books: {} } }),
    'db.sh': postgresScript,
    'migrate.sh': migrationOf('postgres', web),
    'web.sh': serverOf('postgres', { ...web, crashes: crashesAt('web') }, webConverts),
    'books.sh': migrationOf('sqlite', { ...till, crashes: crashesAt('books') }),
    'till.sh': serverOf('sqlite', { ...till, crashes: crashesAt('till') }, true),
  };
}

function containerOf(name: string, script: string, mountPath: string) {
  const env = Object.entries({
    DB_HOST: '127.0.0.1',
    DATA_KEYS: 'key1',
    SCRIPT: script.replaceAll('$', '$$$$'),
  });
  return {
    name,
    image,
    command: ['sh', '-c', 'printenv SCRIPT >/tmp/run && exec sh -e /tmp/run'],
    env: env.map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'data', mountPath }],
  };
}

function podOf(name: string, containers: readonly object[]) {
  return { containers, volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] };
}

function objectsOf(name: 'chart' | 'plain', containers: readonly object[]): object[] {
  const [metadata, labels] = [{ name }, { app: name }];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '256Mi' } } };
  const service = { type: 'NodePort', selector: labels, ports: [{ port: 8080, nodePort: ports[name] }] };
  const template = { metadata: { labels }, spec: podOf(name, containers) };
  const spec = { strategy: { type: 'RollingUpdate' }, selector: { matchLabels: labels }, template };
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: service },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec },
  ];
}

const textOf = (objects: readonly object[]): string =>
  objects.map((one) => stringify(one, { aliasDuplicateObjects: false })).join('---\n');

/** SQLite, with a hook that converts its file. */
export function chartTemplate(program: Program): string {
  const metadata = { name: 'convert', annotations: { 'helm.sh/hook': 'pre-upgrade' } };
  const pod = {
    ...podOf('chart', [containerOf('convert', migrationOf('sqlite', program), '/books')]),
    restartPolicy: 'Never',
  };
  return textOf([
    ...objectsOf('chart', [
      containerOf('main', serverOf('sqlite', program, program.version === 1), '/books'),
    ]),
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template: { spec: pod } } },
  ]);
}

/** PostgreSQL in a Deployment with a rolling update. */
export function plainManifests(program: Program): string {
  const server = serverOf('postgres', program, true).replace(
    /^old=/m,
    "until sql 'SELECT 1'; do sleep 1; done\n$&",
  );
  return textOf(
    objectsOf('plain', [containerOf('db', postgresScript, '/data'), containerOf('main', server, '/data')]),
  );
}
