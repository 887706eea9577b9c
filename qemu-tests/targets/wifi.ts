/**
 * Tests that a machine with the Raspberry Pi's image joins the Wi-Fi network in its `machine.yaml`. Linux
 * emulates the radios (mac80211_hwsim) inside one machine. An access point uses the second radio, and the
 * image's own services use the first.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { Machine } from '../../image/local/qemu/machine/machine.ts';
import { withBootFiles } from '../scenarios/testing/stage.ts';
import { buildRecipe } from '../trivet-command.ts';

export const wifiRecipe = 'recipes/raspberry-pi-4.yaml';

/**
 * The access point uses channel 13, which a device may use only if a country is configured. So the test shows
 * that the country's radio regulations are applied. The network's name and password contain characters that
 * usually need escaping in a configuration file.
 */
const settings = `network:
  wifi:
    country: DE
    networks: [{ ssid: 'kitchen "5"', password: 'a long "password\\' }]
`;

const variant = (recipe: string): string => `extends: ${recipe}
name: raspberry-pi-4-wifi
# The published recipe includes the programs for Wi-Fi, without a network.
packages: [hostapd]
console: [tty0, "ttyAMA0,115200"]
kernel:
  # The firmware of a real radio encrypts and decrypts. The emulated radio needs kernel modules for that.
  modules: [mac80211_hwsim, ccm, cmac, ctr, gcm, aes_generic]
  commandLine: "systemd.journald.forward_to_console=1"
files:
  - path: /etc/hostapd/air.conf
    mode: "0600"
    content: |
      interface=wlan1
      country_code=DE
      hw_mode=g
      channel=13
      ssid2="kitchen "5""
      wpa=2
      wpa_key_mgmt=WPA-PSK
      rsn_pairwise=CCMP
      wpa_passphrase=a long "password\\
  - path: /usr/lib/systemd/system/air.service
    content: |
      [Service]
      ExecStartPre=/usr/bin/busybox modprobe mac80211_hwsim
      ExecStart=/usr/sbin/hostapd /etc/hostapd/air.conf
  - path: /usr/lib/systemd/network/05-air.network
    content: |
      [Match]
      Name=wlan1
enable: [air.service]
`;

const joinedLines = [
  /wpa_supplicant.*wlan0: CTRL-EVENT-CONNECTED/,
  /systemd-networkd.*wlan0: Configuring with .*10-wifi\.network/,
  /systemd-networkd.*wlan0: Gained IPv6LL/,
];

/** Long, because the machine is emulated without KVM. */
const limitSeconds = 1800;

/**
 * @returns the seconds from power-on until the image has joined. If it does not join, the error message
 * contains the end of the console.
 */
export async function joinWifi(directory: string): Promise<number> {
  mkdirSync(directory, { recursive: true });
  const recipe = path.join(directory, 'wifi.yaml');
  writeFileSync(recipe, variant(path.relative(directory, path.resolve(wifiRecipe))));
  const image = await buildRecipe(recipe, { outputDirectory: path.join(directory, 'out'), quiet: true });
  const machine = await Machine.create({
    name: 'wifi',
    directory,
    image: withBootFiles(openImage(image), directory, { 'machine.yaml': settings }),
    memoryMebibytes: 512,
    direct: false,
    diskBytes: 2 * 1024 ** 3,
    networkSocket: null,
    macAddress: '52:54:00:00:00:01',
  });
  try {
    const startedAt = performance.now();
    await machine.powerOn();
    const report = (): string => machine.report();
    await waitUntil({ what: 'wlan0 has joined its network', limitSeconds, report }, async () =>
      joinedLines.every((expected) => machine.console.lines.some((line) => expected.test(line)))
        ? true
        : null,
    );
    return (performance.now() - startedAt) / 1000;
  } finally {
    await machine.close();
  }
}
