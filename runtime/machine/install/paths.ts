/**
 * The paths of an installation on an ordinary Linux system. Nothing is written to /usr/bin or /usr/lib, which
 * belong to the distribution's packages.
 */
export const installPaths = {
  library: '/usr/local/lib/trivet',
  program: '/usr/local/lib/trivet/trivet',
  /** A link to `program`, so that users can run it as `trivet`. */
  command: '/usr/local/bin/trivet',
  /** Lists everything that `trivet install` has created. */
  record: '/usr/local/lib/trivet/installed.json',
  /** The content of the archive with the container engine. */
  engine: '/usr/local/lib/trivet/engine',
  images: '/usr/local/lib/trivet/images',
  /** Exists only while `trivet install` tries the machine with the programs of a package. */
  staged: '/usr/local/.trivet-package',
  configDirectory: '/etc/trivet',
  /** Written by `trivet install` only. It has the paths that differ from those of an appliance. */
  ownConfig: '/etc/trivet/config.yaml',
  /** The machine's configuration, like `trivet.yaml` on the boot partition of an appliance. */
  config: '/etc/trivet/trivet.yaml',
  /** A copy of `config`, between a removal that keeps the data and the next installation. */
  keptConfig: '/var/lib/trivet/kept-trivet.yaml',
  networkManager: '/etc/NetworkManager/conf.d/trivet.conf',
  units: '/etc/systemd/system',
  data: '/var/lib/trivet',
  kubelet: '/var/lib/trivet/kubelet',
  /** A link to `kubelet`, at the path that charts expect. */
  kubeletLink: '/var/lib/kubelet',
  podLogs: '/var/log/pods',
  /** Links to these logs. Other programs may use the directory too. */
  podLogLinks: '/var/log/containers',
  runtime: '/run/trivet',
  /** Exists only on an appliance. */
  imageFacts: '/usr/lib/trivet/image.json',
} as const;

/** The socket of an installation's own container engine. The distribution may run its own engine too. */
export const engineSocket = `${installPaths.runtime}/containerd/containerd.sock`;
