/** Writes the configuration files of containerd and of the pod network. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export interface ContainerdPaths {
  /** The directory for all files. */
  readonly directory: string;
  readonly socket: string;
  /** The name of the pause image, whose container holds the namespaces of a pod. */
  readonly pauseImage: string;
}

/** Writes all files. Returns the path of the configuration. */
export function writeConfiguration(paths: ContainerdPaths): string {
  const file = path.join(paths.directory, 'config.toml');
  writeFileSync(file, configuration(paths));
  writeNetwork(paths.directory);
  return file;
}

function configuration({ directory, socket, pauseImage }: ContainerdPaths): string {
  return `
version = 2
root = "${directory}/data"
state = "${directory}/state"
disabled_plugins = [
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs",
  "io.containerd.snapshotter.v1.blockfile", "io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt",
  "io.containerd.internal.v1.restart", "io.containerd.internal.v1.tracing",
]
${imageTimeouts()}
[grpc]
  address = "${socket}"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseImage}"
  stream_server_address = "127.0.0.1"
  # Build machines may forbid containerd to lower the oom_score_adj of a process.
  restrict_oom_score_adj = true
  enable_cdi = true
  cdi_spec_dirs = ["${directory}/cdi"]
  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "${directory}/registries"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/trivet/cni"
    conf_dir = "${directory}/network"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    default_runtime_name = "default"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.default]
      runtime_type = "io.containerd.runc.v2"
      pod_annotations = ["io.containerd.runc.v2.group"]
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.default.options]
        BinaryName = "/usr/bin/crun"
`;
}

/** Returns the table `timeouts` of the image's configuration, so that tests use the limits of a device. */
function imageTimeouts(): string {
  const file = '../../../../../image/builder/root/files/usr/lib/trivet/containerd.toml';
  const text = readFileSync(path.resolve(import.meta.dirname, file), 'utf8');
  return /^\[timeouts\]\n(?: .*\n)*/m.exec(text)?.[0] ?? '';
}

/** The address at which pods reach the private host. */
export const nodeAddress = '10.42.0.1';

function writeNetwork(directory: string): void {
  const network = path.join(directory, 'network');
  mkdirSync(network);
  const plugin = { type: 'trivet', ranges: [{ pods: '10.42.0.0/24', node: nodeAddress }] };
  const list = { cniVersion: '1.0.0', name: 'trivet', plugins: [plugin] };
  writeFileSync(path.join(network, '10-trivet.conflist'), JSON.stringify(list));
}
