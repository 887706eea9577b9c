/** Reads what restic prints, and turns its failures into advice. Pure. */

/** Exit codes of restic. */
export const exitCodes = { unreadFiles: 3, noRepository: 10, locked: 11, wrongPassword: 12 } as const;

export const noSpace = /no space left|quota|is full|minimum free drive|insufficient storage|cap exceeded/i;

/** `unknown`: restic has printed nothing that this file recognizes. `other`: any further known cause. */
type ResticFault = 'damaged' | 'unknown' | 'other';

const advice: readonly (readonly [RegExp, string, ResticFault?])[] = [
  [/difference between the request time/i, 'The bucket refuses this machine’s time: correct its clock'],
  [
    /signature|access key|access denied|forbidden/i,
    'The bucket refuses the key: check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the key’s rights',
  ],
  [
    /(BucketExists|List\(key\) failed): The specified key/,
    'The address seems to have the bucket in its host: write s3:https://HOST/BUCKET/PATH',
  ],
  [/x509:/, 'The bucket’s certificate is not trusted: give its CA, or correct the address'],
  [/dial tcp|HTTP response to HTTPS/, 'The bucket cannot be reached: check its address and the network'],
  [noSpace, 'There is no space left: free some, or enlarge the PVC or bucket'],
  [
    /ciphertext verification|not found in (the )?(repository|index)|invalid data returned/,
    'The backup is damaged: use another one, and see "trivet backups check"',
    'damaged',
  ],
];

const adviceByCode: Readonly<Record<number, string>> = {
  [exitCodes.noRepository]: 'There are no backups at this address: check it.',
  [exitCodes.locked]: 'Another program has locked the repository: try again later.',
  [exitCodes.wrongPassword]:
    'The repository has another key, so it belongs to another cluster: restore that cluster with "trivet restore --from", or choose another address. If the host begins with the bucket’s name, move that name into the path.',
  137: 'restic was killed, probably for lack of memory: leave more memory free on the machine.',
};

export class ResticError extends Error {
  override readonly name = 'ResticError';
  readonly fault: ResticFault;
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;

  constructor(exitCode: number, stderr: string, stdout = '') {
    const { fault, message } = explain(exitCode, stderr);
    super(message);
    this.fault = fault;
    this.exitCode = exitCode;
    this.stdout = stdout;
    this.stderr = stderr;
  }
}

function explain(
  exitCode: number,
  stderr: string,
): { readonly fault: ResticFault; readonly message: string } {
  const message = adviceByCode[exitCode];
  if (message !== undefined) return { fault: 'other', message };
  const lines = stderr
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map(textOf);
  for (const [pattern, text, fault = 'other'] of advice) {
    const line = lines.find((one) => pattern.test(one));
    if (line !== undefined) return { fault, message: `${text} (${line}).` };
  }
  return {
    fault: 'unknown',
    message: `restic has failed (${[...new Set([lines[0], lines.at(-1)])].join('; ')}).`,
  };
}

/** File names come from pods, so control characters are replaced. */
function textOf(line: string): string {
  const text = /"message":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? line;
  return text
    .replace(/^.* retrying after \S+ |^Fatal: |\.$/g, '')
    .replace(/\p{Cc}/gu, '?')
    .slice(0, 300);
}

/**
 * restic takes a file that it cannot download for a damaged one. Returns an error for such a file, unless the
 * storage has answered that it is missing or too short.
 * @param countsRetries whether a download counts that restic will repeat
 */
export function findFailedDownload(stderr: string, countsRetries: boolean): Error | null {
  const failure = countsRetries
    ? /^Load\(.*\) (failed|returned error).*(?=\n)/gm
    : /^Load\(.*\) failed.*(?=\n)/gm;
  const line = stderr
    .match(failure)
    ?.find((one) => !/does not exist|key not found|too.short|\(416\)|requested range/i.test(one));
  if (line === undefined) return null;
  return new Error(
    `A file of the backups cannot be downloaded: check the network, and the bucket’s limits and storage class (${textOf(line)}).`,
  );
}

/** Whether `backup --json` has missed only files that were deleted or replaced while it read them. */
export function hasOnlyVanished({ exitCode, stderr }: ResticError): boolean {
  const errors = stderr.split('\n').filter((line) => /"message_type":"error".*\}$/.test(line));
  const vanished = /(no such file or directory|not a directory|changed type, refusing to archive)\s*"\}/;
  return (
    exitCode === exitCodes.unreadFiles && errors.length > 0 && errors.every((line) => vanished.test(line))
  );
}

/**
 * Runs a backup again with `--force` if a repair has removed data of its parent snapshot. restic reports that
 * like an unreadable file.
 */
export function despiteRepairs(backUp: (options: readonly string[]) => Promise<string>): Promise<string> {
  return backUp([]).catch((error: unknown) => {
    if (error instanceof ResticError && /storing the file again|could be damaged/.test(error.stderr))
      return backUp(['--force']);
    throw error;
  });
}

/** Reads the last line of `backup --json`. */
export function summaryOf(stdout: string): { readonly snapshot: string; readonly bytes: number } {
  const summary = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
  return { snapshot: summary.snapshot_id, bytes: summary.total_bytes_processed };
}
