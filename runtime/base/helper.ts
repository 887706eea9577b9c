/**
 * The client of the helper, a small C program that listens at a Unix socket. The agent has no Linux
 * capabilities. So the helper mounts file systems, sets file owners, and changes cgroups and the node's
 * network. image/builder/native/README.md describes its operations.
 */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connect } from './host/sockets.ts';
import { timeoutSignal } from './host/time.ts';
import { orNull } from './or-null.ts';

/**
 * An operation of the helper. Paths are absolute. Unless the operation says otherwise, they must be below the
 * pods' or the kubelet's directory, and contain no symbolic link. Operations on files and cgroups can safely
 * be repeated, for example after a restart of the agent.
 */
export type HelperRequest =
  | {
      readonly operation: 'mountTmpfs';
      readonly path: string;
      readonly sizeBytes: number;
      readonly mode: number;
    }
  | {
      readonly operation: 'mountHugePages';
      readonly path: string;
      readonly pageBytes: number;
      readonly mode: number;
    }
  /** Mounts a read-only overlay. `layers` are directories, the top one first, separated by colons. */
  | { readonly operation: 'mountLayers'; readonly path: string; readonly layers: string }
  /** Creates a missing target like its source, which may be anywhere. Commas separate the `options`. */
  | {
      readonly operation: 'bindHostPath';
      readonly source: string;
      readonly target: string;
      readonly options: string;
    }
  /** Mounts a part of a volume, which may be anywhere. Creates a missing part as a directory. */
  | {
      readonly operation: 'bindSubPath';
      readonly volume: string;
      readonly subPath: string;
      readonly target: string;
    }
  /** `source` is `SERVER:PATH`. `options` go to the kernel, and must include `addr` and `vers`. */
  | {
      readonly operation: 'mountNfs';
      readonly source: string;
      readonly target: string;
      readonly options: string;
    }
  /** Sets or removes the quota of a directory. Fails with `EOPNOTSUPP` on a file system without quotas. */
  | { readonly operation: 'limitSize'; readonly path: string; readonly sizeBytes?: number }
  | { readonly operation: 'unmount'; readonly path: string }
  | { readonly operation: 'makeDirectory'; readonly path: string; readonly mode: number }
  /** Removes a file or directory tree. Never enters a mount: unmounts it, or fails with `EBUSY`. */
  | { readonly operation: 'remove'; readonly path: string; readonly unmount?: boolean }
  /** Removes the data of a volume, which `remove` refuses. Only `erase.ts` may ask for it. */
  | { readonly operation: 'erase'; readonly path: string; readonly keepsTop?: boolean }
  /** Renames durably, within one file system. Fails with `EEXIST` if the target exists. */
  | { readonly operation: 'move'; readonly source: string; readonly target: string }
  /** Returns the disk space of a file or directory tree. File systems that are mounted in it do not count. */
  | { readonly operation: 'measure'; readonly path: string }
  /**
   * Makes the directory `target` equal to `source`, and returns the bytes that it wrote. It fails with
   * `ENOSPC` before the disk has less than `spareBytes`, and ends if the client leaves. The file `index` lets
   * the next pass skip unchanged files. Only `isLast` runs at full priority, and needs `syncTree` afterwards.
   */
  | {
      readonly operation: 'copyTree';
      readonly source: string;
      readonly target: string;
      readonly index: string;
      readonly spareBytes?: number;
      readonly isLast?: boolean;
    }
  /** Writes the file system of a directory to its disk. */
  | { readonly operation: 'syncTree'; readonly path: string }
  /** The text changes whenever a file of the tree is written. Fails with `ETIMEDOUT` after `seconds`. */
  | { readonly operation: 'fingerprint'; readonly path: string; readonly seconds: number }
  /** Checks the path of a `hostPath` volume, which may be anywhere. Creates it if the type allows that. */
  | { readonly operation: 'checkHostPath'; readonly path: string; readonly type: string }
  | {
      readonly operation: 'setOwner';
      readonly path: string;
      readonly user?: number;
      readonly group?: number;
      readonly mode?: number;
    }
  /** Makes a pod's `fsGroup` the group owner of a volume. */
  | {
      readonly operation: 'shareWithGroup';
      readonly path: string;
      readonly group: number;
      /** Do nothing if the top directory already has the group and its permissions. */
      readonly onRootMismatch?: boolean;
      readonly readOnly?: boolean;
    }
  | {
      readonly operation: 'makeCgroup';
      /** The path in CRI's form, for example /kubepods/burstable/podUID. */
      readonly path: string;
      /** Values for the files of the cgroup, such as `{ 'memory.max': '67108864' }`. */
      readonly settings?: Readonly<Record<string, string>>;
    }
  /** Freezes the cgroup on each line of `input`, until the connection closes or the time is over. */
  | { readonly operation: 'freezeCgroups'; readonly input: string; readonly seconds: number }
  | { readonly operation: 'removeCgroup'; readonly path: string }
  /**
   * Makes the kernel forget UDP connections to the listed frontends that lead to no listed endpoint. Each
   * line of `input` has the address and port of a frontend, and optionally those of an endpoint.
   */
  | { readonly operation: 'forgetStaleConnections'; readonly input: string }
  /** Makes the kernel forget all connections from and to this address. */
  | { readonly operation: 'forgetAddress'; readonly address: string }
  /** `input` has the lines for `ip -batch -`. */
  | { readonly operation: 'ip'; readonly input: string; readonly isIPv6?: boolean }
  /** `input` has the rules for `nft -f -`. `namespace` is the path of a pod's network. */
  | { readonly operation: 'nft'; readonly input: string; readonly namespace?: string }
  /** Makes the directory the writable layer of a new container. `snapshot` is containerd's directory. */
  | { readonly operation: 'keepLayer'; readonly path: string; readonly snapshot: string }
  /** The text has a line `AGE /PATH` for each file that was written within this time. Ages are seconds. */
  | { readonly operation: 'listWritten'; readonly path: string; readonly seconds: number }
  /** The text has a line `FAMILY NAME HANDLE` for each of Trivet's tables that has rules. */
  | { readonly operation: 'listTables' }
  /**
   * Sends the IPv4 packet in `input` (hexadecimal) as a pod, and waits for a packet to `port`. The text is
   * `arrived`, `lost`, or `dropped` with a line for the table and one for the chain.
   */
  | { readonly operation: 'probePath'; readonly input: string; readonly port: number }
  /** Reserves the blocks of a file, and shows it as a loop device. Repeat it to grow both. */
  | {
      readonly operation: 'attachFile';
      readonly path: string;
      readonly sizeBytes: number;
      readonly loop: number;
    }
  | { readonly operation: 'detachFile'; readonly loop: number }
  /** `input` is a command line of `drbdsetup` or `drbdmeta`. */
  | { readonly operation: 'drbd'; readonly input: string }
  /** Fails with `EUCLEAN` if the file system is damaged, or lacks its folder `data`. */
  | {
      readonly operation: 'mountReplica';
      readonly path: string;
      readonly minor: number;
      readonly formatIfBlank: boolean;
      /** `salvage` makes it from the files that have lost their names. `create` fails if there are any. */
      readonly ifDataMissing: 'refuse' | 'create' | 'salvage';
    }
  /** Runs e2fsck on a DRBD device. The text has its exit code, a line break, and its output. */
  | { readonly operation: 'checkReplica'; readonly minor: number; readonly repair: boolean }
  /** Fails with `EUCLEAN` if the root directory in the file of a copy is damaged. */
  | { readonly operation: 'checkRoot'; readonly path: string }
  /** The text has eight characters for each block of 4 KiB: its checksum, or dashes if it is unreadable. */
  | {
      readonly operation: 'checksumBlocks';
      readonly loop: number;
      readonly first: number;
      readonly count: number;
    }
  | { readonly operation: 'growFileSystem'; readonly path: string; readonly sizeBytes: number }
  /** Sets the sysctls for the relay between nodes, whose link must exist. */
  | { readonly operation: 'allowRelay'; readonly isIPv6: boolean }
  /** `input` has the settings for `wg syncconf`. */
  | { readonly operation: 'wg'; readonly interface: 'trivet0' | 'wg0'; readonly input: string };

/** An operation that sends data. `path` may be anywhere, in the running system or in `slot`. */
export interface HelperRead {
  readonly operation: 'describeImages' | 'archiveImage';
  readonly path: string;
  readonly slot?: VeritySlot;
}

/** Joins the connection to the Unix socket at `path`, which stays open for a while if the client dies. */
export interface HelperRelay {
  readonly operation: 'relay';
  readonly path: string;
  readonly lingerSeconds: number;
}

/** A root file system and its hash tree: their block devices, and the parameters of dm-verity. */
export interface VeritySlot {
  readonly data: string;
  readonly hashes: string;
  readonly blocks: number;
  readonly rootHash: string;
  readonly salt: string;
}

/** A message has at most 1,024 bytes, and JSON needs at most six for each. */
const maxAnswerBytes = 8192;

export class HelperError extends Error {
  override readonly name = 'HelperError';
  /** The name of an errno, such as ENOENT. ECONNRESET if the helper ended without an answer. */
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export interface HelperAnswer {
  /** Set only in the answers to `measure` and `copyTree`. */
  readonly bytes?: number;
  readonly files?: number;
  /** Set only if the operation says so. */
  readonly text?: string;
}

export type AskHelper = (request: HelperRequest) => Promise<HelperAnswer>;

type Answer =
  | (HelperAnswer & { readonly ok: true })
  | { readonly ok: false; readonly error: string; readonly message: string };

/**
 * Resolves when the operation is done. Several operations can run at the same time.
 * @throws HelperError
 */
export async function askHelper(
  request: HelperRequest,
  socketPath = '/run/trivet/helper.sock',
  signal?: AbortSignal,
): Promise<HelperAnswer> {
  const socket = connect(socketPath);
  if (signal !== undefined) addAbortSignal(signal, socket);
  socket.end(`${JSON.stringify(request)}\n`);
  const answer = await text(socket).catch((cause: NodeJS.ErrnoException) => {
    const message = `The helper at ${socketPath} cannot be reached: ${cause.message}`;
    throw new HelperError(cause.code ?? 'EIO', message, { cause });
  });
  return requireSuccess(request, answer);
}

/** Yields the data before the answer. The data is complete only if the generator ends without an error. */
export async function* readFromHelper(
  request: HelperRead,
  socketPath: string,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const socket = addAbortSignal(signal, connect(socketPath));
  socket.end(`${JSON.stringify(request)}\n`);
  let rest: Buffer = Buffer.alloc(0);
  for await (const piece of socket as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, piece]);
    if (rest.length > maxAnswerBytes) yield rest.subarray(0, -maxAnswerBytes);
    rest = rest.subarray(-maxAnswerBytes);
  }
  const end = rest.lastIndexOf('\n', -2);
  requireSuccess(request, rest.toString('utf8', end + 1));
  yield rest.subarray(0, end);
}

/** Returns the connection after the helper's answer. The caller must send something before it gets data. */
export async function relayThroughHelper(
  request: HelperRelay,
  socketPath: string,
  limitMilliseconds: number,
): Promise<Socket> {
  const socket = connect(socketPath);
  socket.write(`${JSON.stringify(request)}\n`);
  try {
    const signal = timeoutSignal(limitMilliseconds);
    const [answer = ''] = await Promise.race(['data', 'end'].map((name) => once(socket, name, { signal })));
    requireSuccess(request, String(answer));
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function requireSuccess(request: { readonly operation: string }, answer: string): HelperAnswer {
  if (answer === '') {
    throw new HelperError('ECONNRESET', `The helper ended during the operation ${request.operation}`);
  }
  const result = readAnswer(answer);
  if (result === null)
    throw new HelperError(
      'ECONNRESET',
      `The helper ended while it answered the operation ${request.operation}`,
    );
  if (!result.ok) throw new HelperError(result.error, result.message);
  return result;
}

/** Returns null if the answer is incomplete. */
function readAnswer(text: string): Answer | null {
  return orNull(() => JSON.parse(text) as Answer);
}
