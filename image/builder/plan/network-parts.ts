/** Plans the programs, drivers and units for Wi-Fi, a second uplink, and the names of network cards. Pure. */
import {
  imageSettingsPaths,
  machineSettingsPaths,
  setUpMarks,
  wifiDropIn,
} from '../../../runtime/config/machine/network-files.ts';
import type { Recipe } from '../recipe/schema.ts';
import { wifiDrivers } from '../recipe/wifi-drivers.ts';
import type { Target } from '../targets.ts';
import { joinParts, type OptionalParts, wantedBy } from './optional-parts.ts';

export function networkParts(recipe: Recipe, target: Target): OptionalParts {
  const { wifi, secondUplink, setUpPage } = recipe.network;
  return joinParts([
    setUpPage ? {} : { settings: [{ path: setUpMarks.off, content: '' }] },
    target.kernelFlavour === 'full' ? cardNameParts(recipe, target) : {},
    wifi === undefined ? {} : wifiParts(recipe, target),
    secondUplink === undefined ? {} : uplinkParts,
    secondUplink?.modem === undefined ? {} : modemParts,
  ]);
}

/** The cards of these Ethernet drivers get the first names. A further driver here would rename cards. */
const firstDrivers: Readonly<Partial<Record<Target['name'], string>>> = {
  generic: `hv_netvsc xen_netfront vmxnet3 e1000 e1000e igb igc ixgbe i40e ice r8169 tg3 bnxt_en bnx2 alx
    atlantic mlx4_core mlx5_core pcnet32 8139cp 8139too`,
  'raspberry-pi': 'genet smsc95xx lan78xx',
  'raspberry-pi-5': 'macb',
};

function cardNameParts({ kernel }: Recipe, target: Target): OptionalParts {
  const drivers = wordsOf('virtio_net r8152 ax88179_178a cdc_ether', firstDrivers[target.name]);
  const content = `${[...drivers, ...kernel.modules].join(' ').replaceAll('-', '_')}\n`;
  return {
    settings: [{ path: '/usr/lib/trivet/cards/first-drivers', content }],
    links: [wantedBy('multi-user.target', 'trivet-card-names.service')],
  };
}

/**
 * Leaves the handshake to wpa_supplicant (the bits are FWSUP and SAE). The firmware's own handshake fails
 * with many routers that offer both WPA2 and WPA3.
 */
const broadcomOptions = {
  path: '/usr/lib/modprobe.d/10-trivet-wifi.conf',
  content: 'options brcmfmac feature_disable=0x82000\n',
};

function wifiParts({ kernel }: Recipe, target: Target): OptionalParts {
  const names = kernel.wifiDrivers ?? (target.name === 'generic' ? ['intel', 'realtek'] : ['broadcom']);
  const drivers = names.map((name) => wifiDrivers[name]);
  const ofKernel = target.needsBackports ? 'backportsModules' : 'stableModules';
  // Only Broadcom's chips do without the kernel's ciphers.
  const ciphers = `ccm gcm ctr cmac ${target.needsBackports ? 'aes' : 'ghash-generic'}`;
  // The Wi-Fi networks in a machine's own settings replace those of the recipe. Debian's unit never restarts.
  const content = `[Service]
BindReadOnlyPaths=-${machineSettingsPaths.wifi}:${imageSettingsPaths.wifi}
Restart=always
RestartSec=5
`;
  return {
    components: ['non-free-firmware'],
    packages: ['wpasupplicant', 'wireless-regdb', ...drivers.map(({ firmware }) => firmware)],
    // The firmware for the Raspberry Pi 400's radio is in the package of the boot firmware.
    baseFiles:
      target.name === 'raspberry-pi'
        ? ['bin', 'txt', 'clm_blob'].map((ending) => `usr/lib/firmware/brcm/brcmfmac43456-sdio.${ending}`)
        : [],
    modules: [
      ...drivers.flatMap((driver) => wordsOf(driver.modules, driver[ofKernel])),
      ...(names.every((name) => name === 'broadcom') ? [] : wordsOf(ciphers)),
    ],
    settings: [{ path: wifiDropIn, content }, ...(names.includes('broadcom') ? [broadcomOptions] : [])],
    links: [
      // The package's maintainer script would make these links, but the builder runs no such scripts. The
      // linked file says which radio channels a country allows.
      ...['regulatory.db', 'regulatory.db.p7s'].map((name) => ({
        path: `/usr/lib/firmware/${name}`,
        target: `${name}-debian`,
      })),
      // If multi-user.target started wpa_supplicant, the boot would wait for a radio that may never appear.
      wantedBy('sys-subsystem-net-devices-wlan0.device', 'wpa_supplicant@wlan0.service'),
    ],
  };
}

/** Many sticks first pose as a CD drive. usb-modeswitch ends that, and needs a shell and a few programs. */
const uplinkParts: OptionalParts = {
  packages: ['conntrack', 'usb-modeswitch'],
  modules: ['cdc_ether', 'cdc_ncm', 'rndis_host', 'usb-storage'],
  settings: [
    {
      // Both drivers match sticks that run Linux, and the first one takes the stick. Only cdc_ether reads its
      // MAC address, by which machine.yaml may name it.
      path: '/usr/lib/modprobe.d/10-trivet-uplink.conf',
      content: 'softdep cdc_subset pre: cdc_ether\n',
    },
    {
      path: '/usr/lib/udev/usb_modeswitch',
      content: `#!/usr/bin/busybox sh
case $1 in --*) exit ;; esac
exec /usr/bin/systemctl --no-block restart "usb_modeswitch@\${1##*/}.service"
`,
      mode: 0o755,
    },
    {
      path: '/usr/lib/systemd/system/usb_modeswitch@.service.d/trivet.conf',
      content: '[Service]\nEnvironment=PATH=/usr/lib/trivet/uplink/bin\nStateDirectory=usb_modeswitch\n',
    },
  ],
  links: [
    wantedBy('multi-user.target', 'trivet-uplink.service'),
    ...['cat', 'echo', 'tar', 'uname'].map((name) => ({
      path: `/usr/lib/trivet/uplink/bin/${name}`,
      target: '../../../../bin/busybox',
    })),
  ],
};

const modemParts: OptionalParts = {
  packages: ['modemmanager'],
  baseFiles: ['usr/bin/dbus-daemon'],
  modules: wordsOf(
    'qmi_wwan cdc_mbim huawei_cdc_ncm qcserial sierra sierra_net',
    'mhi_pci_generic mhi_wwan_ctrl mhi_wwan_mbim iosm mtk_t7xx',
  ),
};

function wordsOf(...texts: readonly (string | undefined)[]): readonly string[] {
  return texts.join(' ').trim().split(/\s+/);
}
