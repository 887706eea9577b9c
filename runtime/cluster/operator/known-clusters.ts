/**
 * The clusters that an operator has connected to. Each has a file beside the operator's key:
 * `known-clusters/NAME.json`. Their CAs are pinned at first use, as ssh pins host keys.
 */
import path from 'node:path';
import * as z from 'zod';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from '../../base/host/files.ts';

const knownSchema = z.object({
  clusterName: z.string(),
  clusterId: z.string(),
  /** In PEM, the current one first. */
  ca: z.string().includes('BEGIN CERTIFICATE'),
  /** Addresses at which nodes of the cluster have answered, as `host:port`. */
  servers: z.array(z.string()),
  /**
   * The addresses that the cluster has last reported. Unlike `servers`, they do not reserve an address for
   * this cluster, because many sites use the same private addresses.
   */
  members: z.array(z.string()).optional(),
});

export interface KnownCluster extends z.infer<typeof knownSchema> {
  /**
   * The name of the cluster on this workstation: the cluster's own name, or the name given with `--cluster`.
   */
  readonly name: string;
  readonly file: string;
}

/** The file of a known cluster is damaged, or cannot be read or written. */
export class KnownClusterError extends Error {
  override readonly name = 'KnownClusterError';
}

/** Only this many addresses are kept for each cluster. The oldest are dropped. */
const maxServers = 64;

export class KnownClusters {
  readonly #directory: string;

  /** @param keyDirectory the directory of the operator's key */
  constructor(keyDirectory: string) {
    this.#directory = path.join(keyDirectory, 'known-clusters');
  }

  fileOf(name: string): string {
    return path.join(this.#directory, `${name}.json`);
  }

  /** Throws `KnownClusterError`. */
  list(): KnownCluster[] {
    return namesIn(this.#directory).map((name) => this.#read(name));
  }

  /** Throws `KnownClusterError`. */
  find(name: string): KnownCluster | undefined {
    return namesIn(this.#directory).includes(name) ? this.#read(name) : undefined;
  }

  /** Replaces the file of the cluster atomically. Throws `KnownClusterError`. */
  save({ name, clusterName, clusterId, ca, servers, members }: Omit<KnownCluster, 'file'>): void {
    const file = this.fileOf(name);
    const text = JSON.stringify(
      {
        clusterName,
        clusterId,
        ca,
        servers: servers.slice(-maxServers),
        members: members?.slice(0, maxServers),
      },
      null,
      2,
    );
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writeFileSync(`${file}.${process.pid}`, `${text}\n`, { mode: 0o600 });
      renameSync(`${file}.${process.pid}`, file);
    } catch (error) {
      throw new KnownClusterError(`${file} cannot be written: ${(error as Error).message}.`, {
        cause: error,
      });
    }
  }

  #read(name: string): KnownCluster {
    const file = this.fileOf(name);
    try {
      return { ...knownSchema.parse(JSON.parse(readFileSync(file, 'utf8'))), name, file };
    } catch (error) {
      throw new KnownClusterError(
        `${file} is damaged. It contains the CA of the cluster ${name}. Remove the file, and compare the fingerprint carefully at the next connection.`,
        { cause: error },
      );
    }
  }
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
      .filter((file) => file.endsWith('.json'))
      .map((file) => path.parse(file).name)
      .sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw new KnownClusterError(`${directory} cannot be read: ${(error as Error).message}.`, {
      cause: error,
    });
  }
}
