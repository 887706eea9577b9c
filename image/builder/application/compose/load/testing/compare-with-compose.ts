/** Loads a project with the loader and with `docker-compose config`, and gives both results the same form. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { BuildError } from '../../../../../base/build-error.ts';
import { loadProject } from '../load-project.ts';

export interface Comparison {
  readonly files: readonly string[];
  readonly shell?: Readonly<Record<string, string>> | undefined;
  readonly profiles?: readonly string[] | undefined;
}

/** A project in the common form, or the message with which it was refused. */
export type Outcome = { readonly project: unknown } | { readonly refusal: string };

export async function loadBoth(comparison: Comparison): Promise<Record<'ours' | 'theirs', Outcome>> {
  const { files, profiles = [] } = comparison;
  const directory = path.dirname(files[0]!);
  const shell = {
    PATH: process.env.PATH,
    HOME: path.join(directory, 'home'),
    PWD: directory,
    ...comparison.shell,
  };
  const options = [
    ...files.flatMap((file) => ['-f', file]),
    ...profiles.flatMap((name) => ['--profile', name]),
  ];
  const { status, stdout, stderr } = spawnSync('docker-compose', [...options, 'config', '--format', 'json'], {
    cwd: directory,
    env: shell,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  // Compose doubles each dollar sign, so that its output can be read again.
  const theirs =
    status === 0 ? { project: normalize(JSON.parse(stdout.replaceAll('$$', '$')), '') } : { refusal: stderr };
  try {
    const name = path.basename(directory);
    const { project } = await loadProject({ files, name, profiles, variables: {}, shell, warn() {} });
    return { theirs, ours: { project: normalize(project, '') } };
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    return { theirs, ours: { refusal: error.message } };
  }
}

/** Only one side has these keys: Compose prints neither secrets nor most extensions as JSON. */
const oneSided =
  /\.(x-[^.]*|label_file|volumes\.\d+\.(isRelative|bind\.create_host_path))$|^\.secrets\..*\.content$/;
/** The loader leaves these keys as they were written, and Compose converts them. */
const untyped =
  /^\.services\.[^.]+\.(ulimits|memswap_limit|build\.(secrets|labels|extra_hosts|shm_size)|deploy\.(restart_policy|labels|resources\.reservations\.devices))$/;
const dictionary = /\.(environment|labels|annotations|args|sysctls|networks|driver_opts)$/;
const duration = /\.(stop_grace_period|healthcheck\.(interval|timeout|start_period|start_interval))$/;
const secondsOf: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 1e-3, µs: 1e-6, ns: 1e-9 };

/** Turns each scalar into text, and leaves out the empty values and defaults that only one side prints. */
function normalize(value: unknown, key: string): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item, index) => normalize(item, `${key}.${index}`));
    if (!/\.(ports|extra_hosts)$/.test(key)) return items;
    return items.map((item) => JSON.stringify(item)).sort();
  }
  if (value === null) return null;
  if (typeof value !== 'object') return normalizeScalar(value, key);
  const isFromVariable = key.startsWith('.configs.') && 'environment' in value;
  const entries = Object.entries(isFromVariable ? { ...value, content: null } : value)
    .filter(([name]) => !oneSided.test(`${key}.${name}`) && !untyped.test(`${key}.${name}`))
    .map(([name, item]) => [name, normalize(item, `${key}.${name}`)] as const)
    .filter(([name, item]) => dictionary.test(key) || !isDefault(name, JSON.stringify(item)));
  const isNetwork = /^\.services\.[^.]+\.networks\.[^.]+$/.test(key);
  if (isNetwork && entries.length === 0) return null;
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function normalizeScalar(value: unknown, key: string): string {
  if (typeof value === 'string' && duration.test(key)) {
    const parts = [...value.matchAll(/([\d.]+)([^\d.]+)/g)];
    return String(parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * secondsOf[unit!]!, 0));
  }
  const isOctal = typeof value === 'string' && /\.(secrets|configs)\.\d+\.mode$/.test(key);
  return String(isOctal ? Number.parseInt(value, 8) : value);
}

function isDefault(name: string, json: string): boolean {
  if (name === 'command' || name === 'entrypoint') return json === 'null';
  if (name === 'required') return false;
  return ['null', '{}', '[]', '""', '"false"'].includes(json) || (name === 'mode' && json === '"ingress"');
}
