/** The index of a kernel with a few modules. */
import { parseIndex } from '../../root/module-index.ts';

const modules = `ata/ahci: scsi/scsi_mod
scsi/scsi_mod:
scsi/sd_mod: scsi/scsi_mod
scsi/stex: scsi/scsi_mod
scsi/st: scsi/scsi_mod
scsi/qla2xxx/qla2xxx: scsi/scsi_mod
block/drbd/drbd:
hid/usbhid/usbhid:
hid/hid-picolcd: media/rc/rc-core
media/rc/rc-core:
i2c/i2c-dev:
i2c/busses/i2c-i801:
net/dummy:
net/ethernet/broadcom/bnx2:
watchdog/iTCO_wdt:
watchdog/it87_wdt:`;

const tables = {
  dep: modules.replace(/[\w/-]+/g, 'kernel/drivers/$&.ko.xz'),
  softdep: '',
  builtin: 'kernel/drivers/nvme/host/nvme.ko\n',
  alias: `alias pci:v*d*sv*sd*bc01sc06i01* ahci
alias scsi:t-0x00* sd_mod
alias pci:v00001077d00002532sv*sd*bc*sc*i* qla2xxx
alias pci:v00008086d000054A3sv*sd*bc*sc*i* i2c_i801
alias pci:v000014E4d0000164Asv0000103Csd00003101bc*sc*i* bnx2
alias usb:v*p*d*dc*dsc*dp*ic03isc*ip*in* usbhid
alias rtnl-link-dummy dummy`,
};

export const smallIndex = parseIndex((table) => tables[table]);
