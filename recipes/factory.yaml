# For factories that write thousands of disks for PCs and servers with UEFI. The build makes one image for each architecture.
#
#   trivet build factory --development    makes out/factory/x86_64/ and out/factory/arm64/
#   trivet flash IMAGE /dev/sdX --yes --config site-17.yaml
#
# To let each machine join its cluster only once, write a recipe site-17.yaml that extends this one and has a "cluster" section.
# Then make a bundle for each machine:
#
#   trivet factory batch site-17.yaml --count 100 --out batch-1 --prefix pos
#   trivet flash IMAGE /dev/sdX --yes --config batch-1/bundles/ID/trivet.yaml
#
# Each machine makes its own identity at its first start, so images have none. This image also names no cluster. A machine waits
# until its boot partition has a trivet.yaml with a "cluster" section. --config puts that file there when the disk is written.

# Part of the image's file name. Lower-case letters, digits, hyphens and underscores.
name: factory

# The image's version, which is also part of its file name. Default: Trivet's own version. An update must have a higher version.
# version: "1.0"

architecture: [x86_64, arm64]
target: generic

# There is no "cluster" section, so that one image works for all sites. Put the section into trivet.yaml,
# or here for a single cluster:
# cluster:
#   name: kitchen
#   secret: …            # at least 16 characters: openssl rand -hex 16
#   expect: 3
#   enrolment:
#     vouchers: [k1.…]   # admits only machines of these batches; trivet factory batch prints the key and puts it into bundles

# Settings of the agent. docs/settings.md lists them.
agent:
  admin:
    # A hypervisor's private channel to the machine (QEMU: -device virtconsole). No real hardware has one.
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
# console: [tty0]

# The boot partition must have room for three kernel images. A slot must have room for the root file system of this version and
# of later ones.
# sizes:
#   esp: 160M
#   slot: 256M

# The largest size of the data partition. The rest of the disk stays free. Default: the whole disk.
# data:
#   maxSize: 8G
#   encrypt: tpm2     # only the machine's TPM 2.0 can open it, or the operator's recovery key (trivet recovery-key)

# If a new version is not healthy within this time, the machine returns to the old one.
# update:
#   healthSeconds: 300
