# A virtual machine on arm64, with UEFI: QEMU/KVM, AWS (Graviton), Google Cloud (Axion), Azure (Cobalt), Hetzner.
#
#   trivet build cloud-arm64 --development    works on a host of any architecture
#   trivet boot  out/cloud-arm64/*.raw --nodes 3
#
# The small kernel has drivers for disks on virtio, SATA and NVMe, for virtio network cards, and for the clouds' own cards.
#
# All machines that start from the same image belong to the same cluster. For real use: trivet recipe new NAME --extends cloud-arm64.

# Part of the image's file name. Lower-case letters, digits, hyphens and underscores.
name: cloud-arm64

# The image's version, which is also part of its file name. Default: Trivet's own version. An update must have a higher version.
# version: "1.0"

architecture: arm64
target: cloud

cluster:
  # Machines with the same name and secret find each other and become one cluster.
  name: trivet
  # By default, the build takes the secret from your keys.
  # New machines start a cluster only when this many have found each other. Use 1 for a single machine.
  expect: 3
  # The secret admits at most "nodes" machines, and only in the first "hours". Machines that come later need
  # "trivet nodes approve". Default: no limit.
  # enrolment: { nodes: 5, hours: 48 }     # serials: ["…"] admits only machines with these serial numbers
  # Set these if each rack or site has its own image. The cluster first spreads its voters over the failure
  # domains. Then it prefers machines with a lower weight (default: 0).
  # failureDomain: rack-1
  # weight: 10
# Settings of the agent. docs/settings.md lists them.
agent:
  admin:
    # The hypervisor's private channel to the machine (QEMU: -device virtconsole). Anybody who can use it controls the machine anyway.
    consoles: [/dev/hvc0]
  # discovery:
  #   addresses: [192.0.2.11, 192.0.2.12]   # for members that multicast DNS does not reach

# The machine's host name. {id} stands for eight digits that differ between machines.
# hostname: edge-{id}

# Links that are not listed here get an address by DHCP.
# network:
#   interfaces:
#     - name: eth0                 # or mac: "02:00:5e:00:53:01"
#       dhcp: false
#       addresses: [192.0.2.11/24]
#       gateway: 192.0.2.1         # may be outside of the network, as with a single address (/32)
#       vlans: [{ id: 20 }]
#   dns: [192.0.2.53]
# time:
#   servers: [ntp.example.net]     # used instead of Debian's servers

# PEM files, relative to this recipe, with certificate authorities that the device trusts in addition to Debian's.
# certificates: [authority.pem]

# The directory with the signing keys, relative to this recipe. "trivet keys create" makes it. Default: the keys in
# ~/.config/trivet/keys that "keyFingerprint" names.
# keys: keys
# Operators may send requests to the machines over the network (trivet status --server, trivet kubeconfig). "key" is the text of
# the operator's file operator.pub. Default: one operator, the person who builds the image, with the key from the directory above
# or from ~/.config/trivet. [] means that the image has no operator.
# operators: [{ name: ada, key: MFkw… }]

# Additional formats. The raw image, its compressed form and its block map are always written.
# formats: [qcow2, vmdk, vhd, vhdx, gce]     # for KVM, EC2, Azure, Hyper-V, Google Cloud (docs/clouds.md)

# Additional Debian packages, which are installed with their dependencies, and units of these packages that start at boot.
# packages: [chrony]
# enable: [chrony.service]
# debian:
#   components: [non-free-firmware]

# Your own files.
# files:
#   - path: /etc/motd
#     content: |
#       Hello.
#   - path: /etc/example.conf
#     source: example.conf     # relative to this recipe
#     mode: "0600"

# Container images that are part of this image, so that pods can start them without a registry.
# images:
#   - name: web                        # pods use trivet.local/web:1
#     debian: [busybox-static]         # Debian packages, with their dependencies
#     command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
#     files: [{ path: /var/www/index.html, source: index.html }]
#   - name: shop
#     archive: shop.tar                # written by docker save, podman save --format oci-archive, …
#     reference: registry.example.com/shop:2.1

# Mirrors, private CAs and credentials (docs/registries.md).
# registries:
#   - { host: docker.io, mirrors: [https://mirror.example.net] }

# kernel:
#   moduleSets: [nfs]                 # larger sets of modules (docs/nodes.md)
#   sysctls: { vm.swappiness: 10 }
#   commandLine: mitigations=off      # added to the kernel's command line
#   modules: [i2c-dev]                # added, and loaded at boot (docs/hardware.md)
# console: [tty0, ttyAMA0]

# The boot partition must have room for three kernel images. A slot must have room for the root file system of this version and
# of later ones.
# sizes:
#   esp: 128M
#   slot: 192M

# The largest size of the data partition. The rest of the disk stays free. Default: the whole disk.
# data:
#   maxSize: 8G
#   encrypt: tpm2     # only the machine's TPM 2.0 can open it, or the operator's recovery key (trivet recovery-key)

# If a new version is not healthy within this time, the machine returns to the old one.
# update:
#   healthSeconds: 300
