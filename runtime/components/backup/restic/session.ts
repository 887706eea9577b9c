/** Prepares what restic needs to reach one repository: its environment, its files, and a REST server. */

import path from 'node:path';
import { getCACertificates } from 'node:tls';
import { addonImageName } from '../../../base/addon-images.ts';
import { existsSync, globSync, mkdirSync, writeFileSync } from '../../../base/host/files.ts';
import type { FileRequest, Repository, RepositoryFiles } from '../../../cluster/backup/repository.ts';
import type { Config } from '../../../config/schema.ts';
import { explainMissingPrograms } from '../../addons/missing-programs.ts';
import { backupPaths } from '../paths.ts';
import { locateBucket } from '../stores/locate-bucket.ts';
import { filesInBucket, filesOnDisk, type SmallFiles } from '../stores/small-files.ts';
import { temporaryIn } from '../temporary.ts';
import { serveRest } from './rest-server.ts';

export type MachineConfig = Pick<Config, 'dataDirectory' | 'admin' | 'containers'>;

export interface Machine {
  readonly config: () => MachineConfig;
  /** Reaches the repositories that are not in a bucket. */
  readonly filesAt: (node: string, root: string, signal: AbortSignal) => RepositoryFiles;
}

export interface Session extends AsyncDisposable {
  /** The command that starts restic outside of a container. */
  readonly program: readonly string[];
  readonly options: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The directories that `environment` names. */
  readonly directories: readonly string[];
  /** Also aborts when the REST server fails, because restic would try again for 15 minutes. */
  readonly signal: AbortSignal;
  /** Whether its results decide what is removed. A failed download then fails the command. */
  readonly isUpkeep?: boolean;
  readonly smallFiles: SmallFiles;
  readonly isBucket?: boolean;
}

/** The reserve of a smaller disk holds only the smallest packs. */
const smallDiskBytes = 256e6;

/** @param purpose `upkeep` may use the space that a disk keeps free for pruning and repairs */
export async function openSession(
  machine: Machine,
  given: Repository,
  signal: AbortSignal,
  purpose?: 'upkeep',
): Promise<Session> {
  const repository = await locateBucket(given, signal);
  const { address, folder, password } = repository;
  const { images } = machine.config().containers;
  const program = findRestic(images);
  if (program === null) throw new Error(explainMissingPrograms('backup', images));
  const paths = backupPaths(machine.config());
  await using stack = new AsyncDisposableStack();
  const work = temporaryIn(paths.run, stack);
  // Repositories without a password are used only once.
  const cache = password === '' ? temporaryIn(paths.scratch, stack) : paths.cache;
  mkdirSync(cache, { recursive: true });
  const failure = new AbortController();
  const ended = AbortSignal.any([signal, failure.signal]);
  const socket = path.join(work, 'rest');
  const isBucket = /^s3:https?:/.test(address);
  let diskBytes: number | undefined;
  let smallFiles: SmallFiles;
  if (isBucket) smallFiles = filesInBucket(repository, ended);
  else {
    const [node = '', root = ''] = address.split(':');
    const files = machine.filesAt(node, root, ended);
    if (root.startsWith('/')) ({ diskBytes } = await files({ action: 'list', name: 'keys' }));
    const limited: RepositoryFiles = (request) => files(withSpaceRules(request, purpose === 'upkeep'));
    smallFiles = filesOnDisk(limited, folder);
    stack.use(await serveRest(socket, limited, (error) => failure.abort(error)));
  }
  const environment = {
    ...(isBucket
      ? bucketEnvironment(repository, work)
      : { RESTIC_REPOSITORY: `rest:http+unix://${socket}:/${folder}` }),
    ...(password !== '' && { RESTIC_PASSWORD_FILE: written(work, 'password', password) }),
    RESTIC_CACHE_DIR: cache,
    // Packs wait in memory for their upload, so they are small and few.
    TMPDIR: work,
    RESTIC_PACK_SIZE: diskBytes !== undefined && diskBytes < smallDiskBytes ? '4' : '8',
    GOMAXPROCS: '2',
    GOGC: '50',
  };
  const options = ['--quiet', '--cleanup-cache', `--option=${isBucket ? 's3' : 'rest'}.connections=2`];
  if (password === '') options.push('--insecure-no-password');
  const kept = stack.move();
  const directories = [work, cache];
  return {
    program,
    options,
    environment,
    directories,
    smallFiles,
    isBucket,
    signal: ended,
    isUpkeep: purpose === 'upkeep',
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/**
 * Backups leave the reserve free. Upkeep uses it, and first frees what a backup left when the disk got full.
 */
function withSpaceRules(request: FileRequest, isUpkeep: boolean): FileRequest {
  if (!request.name.startsWith('data')) return request;
  if (request.action === 'write') return { ...request, keepsReserve: !isUpkeep };
  return request.action === 'list' ? { ...request, dropsPartial: isUpkeep } : request;
}

/** Returns the command for the restic of the addon's container image; null if the machine lacks it. */
export function findRestic(images: string): readonly string[] | null {
  const root = [images, path.join(images, '../engine/images')]
    .map((directory) => path.join(directory, addonImageName('backup'), 'rootfs'))
    .find((directory) => existsSync(directory));
  if (root === undefined) return null;
  const loader = path.join(root, globSync('usr/lib/*/ld-linux*', { cwd: root })[0] ?? '');
  return [loader, '--library-path', path.dirname(loader), path.join(root, 'usr/bin/restic')];
}

function bucketEnvironment(repository: Repository, work: string): Record<string, string> {
  const { address, folder, accessKeyId, secretAccessKey, region, ca } = repository;
  // Without a key, restic would ask the cloud's metadata service for the machine's own rights.
  if (accessKeyId === '' || secretAccessKey === '')
    throw new Error('A bucket needs both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.');
  const proxies = Object.entries(process.env).filter(([name]) => /^(https?|no)_proxy$/i.test(name));
  return {
    ...(Object.fromEntries(proxies) as Record<string, string>),
    RESTIC_REPOSITORY: `${address.replace(/\/+$/, '')}/${folder}`,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_DEFAULT_REGION: region,
    SSL_CERT_FILE: written(work, 'ca.pem', [...getCACertificates(), ca].join('\n')),
  };
}

function written(directory: string, name: string, text: string): string {
  const file = path.join(directory, name);
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}
