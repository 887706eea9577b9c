/**
 * Mounts an NFS export for a pod, at the kubelet's path. The agent never touches the mount: with a server
 * that does not answer, even `stat` would block its thread for ever. (pkg/volume/nfs)
 */
import { isIP, isIPv6 } from 'node:net';
import path from 'node:path';
import { HelperError } from '../../../base/helper.ts';
import { readFileSync } from '../../../base/host/files.ts';
import { lookup } from '../../../base/host/names.ts';
import { connect } from '../../../base/host/sockets.ts';
import type { NFSVolumeSource } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { ConfigError } from '../container/config-error.ts';
import { Semaphore } from '../pods/semaphore.ts';
import { publishPod } from './kubelet-layout.ts';
import { kernelOptions, type NfsOptions, readNfsOptions } from './nfs-options.ts';
import type { ProvidedVolume, VolumeContext } from './volume-context.ts';

export interface NfsVolume extends NFSVolumeSource {
  /** The name of the PersistentVolume, or of the pod's volume. */
  readonly name: string;
  readonly mountOptions?: readonly string[];
}

type NfsContext = Pick<VolumeContext, 'paths' | 'api' | 'ask'>;

const ports = { nfs: 2049, portMapper: 111 };
const connectMilliseconds = 3_000;
/** Mounts that hang must leave most of the helper's connections to others. */
const turns = new Semaphore(8);
const advice: Readonly<Record<string, string>> = {
  EACCES: "the server refuses this node: add the node's address to the export",
  EPERM: "the server refuses this node: add the node's address to the export",
  ENOENT: 'the server does not export this path to this node',
  ENODEV: "this node's kernel has no NFS",
  EPROTONOSUPPORT: 'the server or this kernel lacks this version of NFS: change nfsvers in mountOptions',
  ECONNRESET: 'the server has not answered within 30 s',
};
const lockAdvice =
  'NFS version 3 is not used for writing, because its locks do not hold between nodes. Enable version 4 on the server, make the volume read-only, or use a PersistentVolume with the mount option "nolock"';

/** @throws ApiError, ConfigError, HelperError */
export async function provideNfs(context: NfsContext, volume: NfsVolume): Promise<ProvidedVolume> {
  const { paths, ask } = context;
  const options = readNfsOptions(volume.mountOptions ?? []);
  const isReadOnly = volume.readOnly === true || options.others.includes('ro');
  const target = path.join(paths.published, 'volumes/kubernetes.io~nfs', volume.name);
  // The kubelet's directory may be a link, so compare only the end of the path.
  const end = target.slice(path.dirname(paths.published).length);
  if (!readFileSync('/proc/self/mountinfo', 'latin1').includes(`${end} `)) {
    await publishPod(paths, ask);
    await ask({ operation: 'makeDirectory', path: target, mode: 0o750 });
    await mount(context, { ...volume, readOnly: isReadOnly }, options, target);
  }
  return { kind: 'remote', path: target, isReadOnly };
}

async function mount(
  context: NfsContext,
  volume: NfsVolume,
  options: NfsOptions,
  target: string,
): Promise<void> {
  const server = volume.server.replace(/^\[(.*)\]$/, '$1');
  const source = `${isIPv6(server) ? `[${server}]` : server}:${volume.path}`;
  const failed = (reason: string) =>
    new ConfigError(`${JSON.stringify(source)} cannot be mounted: ${reason}`);
  const addresses = await addressesOf(context, server);
  if (addresses.length === 0)
    throw failed("this node cannot resolve the server's name: correct it, or use an address");
  const reached = await reach(addresses, options);
  if (reached === null) throw failed(`the server does not answer at port ${options.port ?? ports.nfs}`);
  const errors: HelperError[] = [];
  const reasons = () =>
    errors
      .filter(({ code }) => code !== 'EPROTONOSUPPORT')
      .map(({ code, message }) => advice[code] ?? message);
  for (const version of reached.versions) {
    // Like mount.nfs on a machine without rpc.statd, because writers on two nodes would both get a lock.
    if (version === '3' && !volume.readOnly && !options.others.includes('nolock'))
      throw failed([...reasons().slice(0, 1), lockAdvice].join('. '));
    const request = { source, target, options: kernelOptions(options, version, reached.address) };
    try {
      await turns.take(() => context.ask({ operation: 'mountNfs', ...request }));
      return;
    } catch (error) {
      if (!(error instanceof HelperError) || error.cause !== undefined) throw error;
      errors.push(error);
      // A server may export a path only with some versions.
      if (!['EPROTONOSUPPORT', 'EINVAL', 'ENOENT', 'EPERM', 'EACCES'].includes(error.code)) break;
    }
  }
  throw failed(reasons()[0] ?? advice.EPROTONOSUPPORT!);
}

/** The node's resolver does not know the names of Services. */
async function addressesOf({ api }: NfsContext, server: string): Promise<readonly string[]> {
  const [, name, namespace = ''] =
    /^([a-z0-9-]+)\.([a-z0-9-]+)\.svc(\.cluster\.local\.?)?$/.exec(server) ?? [];
  if (name === undefined)
    return (await lookup(server, { all: true }).catch(() => [])).map((one) => one.address);
  const service = await api.find({ ...resources.services, namespace, name });
  return (service?.spec?.clusterIPs ?? []).filter(isIP);
}

/** Finds the versions that are worth trying, because the kernel would wait minutes for a closed port. */
async function reach(addresses: readonly string[], { versions, port, others }: NfsOptions) {
  const asksPortMapper = port === null || !others.some((one) => one.startsWith('mountport='));
  for (const address of addresses) {
    const [has4, has3] = await Promise.all([
      versions[0] !== '3' && isOpen(address, port ?? ports.nfs),
      versions.includes('3') && isOpen(address, asksPortMapper ? ports.portMapper : port),
    ]);
    if (has4 || has3) return { address, versions: versions.filter((one) => (one === '3' ? has3 : has4)) };
  }
  return null;
}

function isOpen(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, timeout: connectMilliseconds });
  return new Promise<boolean>((resolve) => {
    for (const event of ['connect', 'timeout', 'error']) socket.on(event, () => resolve(event === 'connect'));
  }).finally(() => socket.destroy());
}
