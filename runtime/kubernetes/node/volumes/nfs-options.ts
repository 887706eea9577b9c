/**
 * Turns the `mountOptions` of an NFS volume into options for the kernel, as mount.nfs does. (nfs(5)) Pure.
 */
import { isIPv6 } from 'node:net';
import { ConfigError } from '../container/config-error.ts';

export interface NfsOptions {
  /** The versions of the protocol to try, in this order. */
  readonly versions: readonly string[];
  /** Null if the options name none. */
  readonly port: number | null;
  readonly others: readonly string[];
}

const versions4 = ['4.2', '4.1', '4.0'];
/** Options of fstab, those that are in force anyway, and those for access times, which the server keeps. */
const needless =
  /^(defaults|_netdev|nofail|(no)?auto|[bf]g|retry=.*|x-.*|rw|exec|suid|dev|(no)?(dir|rel|strict)?atime|)$/;
const versionOption = /^(?:(?:nfs)?vers=|v(?=\d))(.*)$/;

/** @throws ConfigError */
export function readNfsOptions(mountOptions: readonly string[]): NfsOptions {
  const all = mountOptions.flatMap((text) => text.split(',')).map((one) => one.trim());
  const last = (pattern: RegExp) =>
    all.map((one) => pattern.exec(one)?.[1]).findLast((one) => one !== undefined);
  const lacking = last(/^(sec=krb5.*|xprtsec=m?tls|(?:proto=)?(?:udp|rdma)6?)$/);
  if (lacking !== undefined)
    throw new ConfigError(`Trivet does not support the mount option ${JSON.stringify(lacking)}: remove it`);
  const port = last(/^port=(.*)$/) ?? '0';
  if (!/^\d+$/.test(port) || Number(port) > 65_535)
    throw new ConfigError('the mount option "port" must be a number up to 65535');
  const versions = versionsOf(last(versionOption), last(/^minorversion=(.*)$/));
  const others = all.filter(
    (one) => ![needless, versionOption, /^minorversion=/].some((form) => form.test(one)),
  );
  return { versions, port: Number(port) || null, others };
}

function versionsOf(version: string | undefined, minor: string | undefined): readonly string[] {
  const exact = minor !== undefined && (version ?? '4') === '4' ? `4.${minor}` : version;
  if (exact === undefined) return [...versions4, '3'];
  if (exact === '4') return versions4;
  if (exact === '3' || versions4.includes(exact)) return [exact];
  throw new ConfigError('the mount option "nfsvers" must be 3, 4, 4.0, 4.1 or 4.2');
}

export function kernelOptions({ others }: NfsOptions, version: string, address: string): string {
  const protocol = isIPv6(address) ? 'tcp6' : 'tcp';
  // Locks of version 3 need rpc.statd on the node. Without it, they hold only among the pods of one node.
  const defaults = version === '3' ? ['nolock', `mountproto=${protocol}`] : [];
  return [`vers=${version}`, `proto=${protocol}`, ...defaults, ...others, `addr=${address}`].join(',');
}
