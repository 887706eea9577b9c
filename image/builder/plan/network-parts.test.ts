import t from 'tap';
import { setUpMarks } from '../../../runtime/config/machine/network-files.ts';
import { readSettings, settingsFiles } from '../../../runtime/config/machine/read-settings.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { planImage } from './plan.ts';

const planOf = (text: string, target = 'generic') =>
  planImage(parseRecipe(`name: a\narchitecture: arm64\ntarget: ${target}\n${text}`, 'r.yaml'), '1');
const uplink = (fields: string): string => `network: { secondUplink: { ${fields} } }`;
const probes = 'probes: ["203.0.113.10:443"]';

t.test('an image gets only the programs and firmware that its recipe asks for', async (t) => {
  const wifi = 'network: { wifi: {} }';
  t.strictSame(planOf('').extraPackages, []);
  t.strictSame(planOf(uplink('')).extraPackages, ['conntrack', 'usb-modeswitch']);
  t.ok(planOf(uplink('modem: {}')).extraPackages.includes('modemmanager'));
  t.match(planOf(wifi).extraPackages.join(), /^firmware-iwlwifi,firmware-realtek,w/);
  t.match(
    planOf(`${wifi}\nkernel: { wifiDrivers: [mediatek] }`).extraPackages.join(),
    /^firmware-mediatek,w/,
  );
  t.match(planOf(wifi, 'raspberry-pi').baseFiles.join(), /43456-sdio.bin/);
  t.ok(planOf(wifi, 'raspberry-pi-5').extraModules.includes('brcmfmac'));
});

t.test('settings that could have no effect, and secrets in a recipe, are refused', async (t) => {
  for (const [text, message, target] of [
    [uplink('link: usb'), /probes/],
    [uplink(probes), /link/],
    [uplink('link: usb, probes: [example.net]'), /IPv4 address with a TCP port/],
    [uplink(`link: modem, ${probes}`), /apn: internet/],
    [uplink('modem: { apn: a }'), /only with "link: modem"/],
    [uplink(`link: modem, ${probes}, modem: { apn: a, pin: "4711" }`), /pin: would be readable/],
    [uplink(`link: wlan0, ${probes}`), /needs Wi-Fi/],
    [
      `network: { interfaces: [{ name: eth1 }], secondUplink: { link: eth1, ${probes} } }`,
      /always uses DHCP/,
    ],
    [uplink(''), /target: generic/, 'cloud'],
    ['kernel: { wifiDrivers: [intel] }', /no effect without Wi-Fi/],
    ['board: { clock: ds3231 }', /only for a Raspberry Pi/],
    ['board: { buses: [spi] }', /no driver for the SPI/, 'raspberry-pi-5'],
  ] as const)
    t.throws(() => planOf(text, target), message, text);
});

t.test("a machine's PIN is in no message, and only root can read it", async (t) => {
  const read = (pin: string) =>
    readSettings(uplink(`link: modem, ${probes}, modem: { apn: a, pin: ${pin} }`), 'm');
  for (const pin of ['4711', '"4711x"']) t.throws(() => read(pin), /^(?!.*4711).*modem\.pin/s);
  const files = settingsFiles(read('"4711"').settings).filter(({ content }) => content.includes('4711'));
  t.strictSame(
    files.map(({ mode }) => mode),
    [0o600],
  );
});

t.test('the set-up page needs a password in machine.yaml, and a recipe can switch it off', async (t) => {
  const isOff = (text: string) => JSON.stringify(planOf(text)).includes(setUpMarks.off);
  t.strictSame([isOff(''), isOff('network: { setUpPage: false }')], [false, true]);
  const hasPassword = (text: string) =>
    settingsFiles(readSettings(text, '').settings).some(({ path }) => path === setUpMarks.password);
  t.strictSame(
    [hasPassword('hostname: a'), hasPassword('setUp: { password: k7mq-2xfd-9tbw }')],
    [false, true],
  );
  t.throws(() => hasPassword('setUp: { password: tiny }'), /12 to 63(?!.*tiny)/);
});
