# Real machines, for machines.long.test.ts. `devices` has those of the source's PCI devices that matter for disks, network
# and watchdog, once each, in the form of `lspci -n`. `tree` is a device tree of Debian's kernel. `inferred` says what the
# source does not show. Where a line has no prog-if, the usual one of its class is assumed.
# The IDs from bsdhw and linuxhw were collected by the contributors of bsd-hardware.info and linux-hardware.org (CC BY 4.0).

- name: Raspberry Pi 4 B
  recipe: raspberry-pi-4
  source: https://packages.debian.org/trixie/linux-image-arm64
  tree: bcm2711-rpi-4-b.dtb

- name: Raspberry Pi 400
  recipe: raspberry-pi-4
  source: https://packages.debian.org/trixie/linux-image-arm64
  tree: bcm2711-rpi-400.dtb

- name: Raspberry Pi CM4 on its IO board
  recipe: raspberry-pi-4
  source: https://packages.debian.org/trixie/linux-image-arm64
  tree: bcm2711-rpi-cm4-io.dtb

- name: Raspberry Pi 5, C1
  recipe: raspberry-pi-5
  source: https://packages.debian.org/trixie-backports/linux-image-arm64
  tree: bcm2712-rpi-5-b.dtb

- name: Raspberry Pi 5, D0
  recipe: raspberry-pi-5
  source: https://packages.debian.org/trixie-backports/linux-image-arm64
  tree: bcm2712-d-rpi-5-b.dtb

- name: Beelink EQ13 (Alder Lake-N)
  recipe: usb-x86_64
  source: https://github.com/linuxhw/LsPCI/blob/e486a8fcbf97/Mini%20Pc/AZW/EQ/EQ13/78811F28FB63/MX-23/6.1.0-21-AMD64/X86_64/1F081F6AE3
  devices: |
    00:0d.0 0c03: 8086:464e (prog-if 30)
    00:14.0 0c03: 8086:54ed (prog-if 30)
    00:17.0 0106: 8086:54d3 (prog-if 01)
    00:1f.0 0601: 8086:5481
    00:1f.4 0c05: 8086:54a3
    01:00.0 0200: 10ec:8168

- name: GMKtec NucBox G2 (N100)
  recipe: usb-x86_64
  source: https://github.com/linuxhw/LsPCI/blob/2b8a02bcf741/Desktop/GMKtec/NucBox/NucBox%20G2/9F0050C8F15F/UBUNTU-22.04/5.15.0-104-GENERIC/X86_64/F0C4A21D72
  devices: |
    00:0d.0 0c03: 8086:464e (prog-if 30)
    00:14.0 0c03: 8086:54ed (prog-if 30)
    00:17.0 0106: 8086:54d3 (prog-if 01)
    00:1a.0 0805: 8086:54c4 (prog-if 01)
    00:1f.0 0601: 8086:5481
    00:1f.4 0c05: 8086:54a3
    01:00.0 0200: 10ec:8168

- name: Intel NUC 12 Pro
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Intel%20Client%20Systems/NUC12/NUC12WSHi3/8F3CF734C3AF/OPNSENSE-23.1.1/13.1-RELEASE-P6/AMD64/727CA24F1C
  devices: |
    00:0d.0 0c03: 8086:461e (prog-if 30)
    00:0d.2 0c03: 8086:463e (prog-if 40)
    00:0d.3 0c03: 8086:466d (prog-if 40)
    00:14.0 0c03: 8086:51ed (prog-if 30)
    00:17.0 0106: 8086:51d3 (prog-if 01)
    00:1f.0 0601: 8086:5182
    00:1f.4 0c05: 8086:51a3
    01:00.0 0108: 8086:faf0 (prog-if 02)
    64:00.0 0200: 8086:15f3

- name: Intel NUC 8
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Intel%20Client%20Systems/NUC8/NUC8i5BEH/255AA59ABDA7/GHOSTBSD-20.04.02/13.0-STABLE/AMD64/31B995146E
  devices: |
    00:14.0 0c03: 8086:9ded (prog-if 30)
    00:17.0 0106: 8086:9dd3 (prog-if 01)
    00:1f.0 0601: 8086:9d84
    00:1f.4 0c05: 8086:9da3
    00:1f.6 0200: 8086:15be
    6d:00.0 0108: 144d:a808 (prog-if 02)
    6e:00.0 ff00: 10ec:522a

- name: Lenovo ThinkCentre M720q
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Lenovo/ThinkCentre/ThinkCentre%20M720q%2010T8S3X100/D56992CB6612/OPNSENSE-22.7.8/13.1-RELEASE-P3/AMD64/A7C2E16F5C
  devices: |
    00:14.0 0c03: 8086:a36d (prog-if 30)
    00:17.0 0106: 8086:a352 (prog-if 01)
    00:1f.0 0601: 8086:a308
    00:1f.4 0c05: 8086:a323
    00:1f.6 0200: 8086:15bc
    01:00.0 0200: 8086:1521
    02:00.0 0108: 144d:a80a (prog-if 02)

- name: Protectli VP2420
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Desktop/Protectli/VP/VP2420/E90D8EE114FD/OPNSENSE-23.1.1/13.1-RELEASE-P6/AMD64/AC2228FA2B
  devices: |
    00:14.0 0c03: 8086:4b7d (prog-if 30)
    00:17.0 0106: 8086:4b63 (prog-if 01)
    00:1a.0 0805: 8086:4b47 (prog-if 01)
    00:1f.0 0601: 8086:4b00
    00:1f.4 0c05: 8086:4b23
    01:00.0 0200: 8086:15f3

- name: Dell Wyse 5070
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Dell/Wyse/Wyse%205070%20Thin%20Client/6159C9CD886E/OPNSENSE-22.1.2/13.0-STABLE/AMD64/AC38D3156D
  inferred: This chip’s watchdog depends on an ACPI device or table, which the source does not show.
  devices: |
    00:12.0 0106: 8086:31e3 (prog-if 01)
    00:15.0 0c03: 8086:31a8 (prog-if 30)
    00:1c.0 0805: 8086:31cc (prog-if 01)
    00:1f.0 0601: 8086:31e8
    00:1f.1 0c05: 8086:31d4
    01:00.0 0200: 10ec:8168

- name: HP t630
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Hewlett-Packard/t630/t630%20Thin%20Client/766906F5D7C3/FREEBSD-13.0-P11/13.0-RELEASE-P11/AMD64/DE45E5A021
  devices: |
    00:10.0 0c03: 1022:7914 (prog-if 30)
    00:11.0 0106: 1022:7901 (prog-if 01)
    00:12.0 0c03: 1022:7908 (prog-if 20)
    00:14.0 0c05: 1022:790b
    00:14.3 0601: 1022:790e
    01:00.0 0200: 10ec:8168

- name: HP t740
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Mini%20Pc/Hewlett-Packard/t740/t740%20Thin%20Client/9A7311DE9B92/OPNSENSE-23.1.1/13.1-RELEASE-P6/AMD64/9CC3FAA610
  devices: |
    00:14.0 0c05: 1022:790b
    00:14.3 0601: 1022:790e
    01:00.0 0200: 8086:150e
    02:00.0 0200: 10ec:8168
    02:00.4 0c03: 10ec:816d (prog-if 20)
    04:00.0 0108: 15b7:5006 (prog-if 02)
    05:00.3 0c03: 1022:15e0 (prog-if 30)
    05:00.4 0c03: 1022:15e1 (prog-if 30)
    06:00.0 0106: 1022:7901 (prog-if 01)

- name: Fujitsu Futro S920
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Desktop/Fujitsu/FUTRO/FUTRO%20S920/01723471222E/OPNSENSE-22.7.7/13.1-RELEASE-P3/AMD64/2714F36ACA
  devices: |
    00:10.0 0c03: 1022:7814 (prog-if 30)
    00:11.0 0106: 1022:7801 (prog-if 01)
    00:12.0 0c03: 1022:7807 (prog-if 10)
    00:12.2 0c03: 1022:7808 (prog-if 20)
    00:14.0 0c05: 1022:780b
    00:14.3 0601: 1022:780e
    03:00.0 0200: 8086:10bc
    05:00.0 0200: 10ec:8168

- name: Siemens SIMATIC IPC227E
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Desktop/SIEMENS/SIMATIC/SIMATIC%20IPC227E/EF72B0445D0F/OPNSENSE-21.7.7/12.1-RELEASE-P21-HBSD/AMD64/9940CDEAAE
  devices: |
    00:13.0 0106: 8086:0f23 (prog-if 01)
    00:14.0 0c03: 8086:0f35 (prog-if 30)
    00:1d.0 0c03: 8086:0f34 (prog-if 20)
    00:1f.0 0601: 8086:0f1c
    00:1f.3 0c05: 8086:0f12
    02:00.0 0200: 8086:1533

- name: Advantech UNO-2483G
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Desktop/Advantech/UNO-2483/UNO-2483G-474AE/7C214E1E874B/OPNSENSE-22.7.10/13.1-RELEASE-P5/AMD64/D453F64B4F
  devices: |
    00:14.0 0c03: 8086:9c31 (prog-if 30)
    00:19.0 0200: 8086:155a
    00:1d.0 0c03: 8086:9c26 (prog-if 20)
    00:1f.0 0601: 8086:9c43
    00:1f.2 0106: 8086:9c03 (prog-if 01)
    00:1f.3 0c05: 8086:9c22
    04:00.0 0200: 8086:1533

- name: Dell PowerEdge R640
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Server/Dell/PowerEdge/PowerEdge%20R640/2A30F8C38231/OPNSENSE-22.10.2/13.1-RELEASE-P7/AMD64/7E2A57616B
  devices: |
    00:11.5 0106: 8086:a1d2 (prog-if 01)
    00:14.0 0c03: 8086:a1af (prog-if 30)
    00:17.0 0106: 8086:a182 (prog-if 01)
    00:1f.0 0601: 8086:a1c1
    00:1f.4 0c05: 8086:a1a3
    19:00.0 0104: 1000:005d (prog-if 00)
    1a:00.0 0200: 8086:1563

- name: Dell PowerEdge R710
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Server/Dell/PowerEdge/PowerEdge%20R710/14070C55BFA0/OPNSENSE-22.1.10/13.0-STABLE/AMD64/81586F6D39
  devices: |
    00:1a.0 0c03: 8086:2937 (prog-if 00)
    00:1a.1 0c03: 8086:2938 (prog-if 00)
    00:1a.7 0c03: 8086:293c (prog-if 20)
    00:1d.0 0c03: 8086:2934 (prog-if 00)
    00:1d.1 0c03: 8086:2935 (prog-if 00)
    00:1d.7 0c03: 8086:293a (prog-if 20)
    00:1f.0 0601: 8086:2918
    00:1f.2 0101: 8086:2921 (prog-if 8f)
    01:00.0 0200: 14e4:1639
    03:00.0 0104: 1000:0079 (prog-if 00)
    04:00.0 0107: 1000:0072 (prog-if 00)
    05:00.0 0200: 1077:8020

- name: HPE ProLiant DL20 Gen10
  recipe: usb-x86_64
  source: https://github.com/bsdhw/PCIconf/blob/1d3286f500ac/Server/HPE/ProLiant/ProLiant%20DL20%20Gen10/59AD6BA78D10/OPNSENSE-21.7.2/12.1-RELEASE-P20-HBSD/AMD64/2B827CE498
  devices: |
    00:14.0 0c03: 8086:a36d (prog-if 30)
    00:17.0 0106: 8086:a352 (prog-if 01)
    00:1f.0 0601: 8086:a30a
    01:00.0 0880: 103c:3306
    01:00.4 0c03: 103c:22f6 (prog-if 20)
    02:00.0 0200: 8086:1521

- name: Compulab fitlet3
  recipe: usb-x86_64
  source: https://github.com/home-assistant/operating-system/issues/2589
  inferred: The SMBus controller is that of the VP2420, which has the same chipset.
  devices: |
    00:17.0 0106: 8086:4b63
    00:1d.1 0200: 8086:4ba1
    00:1f.0 0601: 8086:4b00
    00:1f.4 0c05: 8086:4b23

- name: Mini PC with Motorcomm YT6801
  recipe: usb-x86_64
  source: https://github.com/home-assistant/operating-system/issues/4962
  backports: true
  inferred: Only the network card is known, and its PCI class is assumed.
  devices: |
    01:00.0 0200: 1f0a:6801

- name: EC2 m9g (Graviton)
  recipe: cloud-arm64
  source: https://github.com/SpareCores/sc-inspector-data/blob/e7c7bc36c046/data/aws/m9g.large/lstopo/stdout
  devices: |
    00:04.0 0108: 1d0f:8061
    27:00.0 0200: 1d0f:ec20

- name: EC2 with Nitro, x86_64
  recipe: cloud-x86_64
  source: https://github.com/ipxe/ipxe/issues/255
  inferred: The IDs are those of the same devices in an m9g.
  devices: |
    00:04.0 0108: 1d0f:8061
    00:05.0 0200: 1d0f:ec20

- name: Google Cloud C4
  recipe: cloud-x86_64
  source: https://github.com/SpareCores/sc-inspector-data/blob/647509adcee5/data/gcp/c4-standard-2/lstopo/stdout
  devices: |
    00:03.0 0200: 1ae0:0042
    03:00.0 0108: 1ae0:001f

- name: Google Cloud with virtio
  recipe: cloud-x86_64
  source: https://github.com/elasticluster/elasticluster/pull/504
  inferred: The IDs are virtio’s for the named devices.
  devices: |
    00:03.0 0000: 1af4:1004
    00:04.0 0200: 1af4:1000

- name: Azure D2s v6
  recipe: cloud-x86_64
  source: https://github.com/SpareCores/sc-inspector-data/blob/68a581942a16/data/azure/Standard_D2s_v6/lstopo/stdout
  devices: |
    7870:00:00.0 0200: 1414:00ba
    c05b:00:00.0 0108: 1414:00a9

- name: Hetzner Cloud CX23
  recipe: cloud-x86_64
  source: https://github.com/SpareCores/sc-inspector-data/blob/241662f9a7d0/data/hcloud/cx23/0/lstopo/stdout
  devices: |
    00:1f.2 0106: 8086:2922
    01:00.0 0200: 1af4:1041
    06:00.0 0100: 1af4:1048
