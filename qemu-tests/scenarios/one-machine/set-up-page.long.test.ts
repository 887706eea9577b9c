/**
 * Boots a PC whose shop has got a new router: its Wi-Fi password and its fixed address on the cable are both
 * useless. `../testing/set-up-page.sh` plays the router and a phone with emulated radios, and Chromium is
 * that phone's browser. `TRIVET_SCREENSHOTS=1` renews the picture of the manual.
 */
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { sentencesOf } from '../../../runtime/base/problems/problem.ts';
import { openPage, startBrowser } from '../../../runtime/components/dashboard/testing/browser.ts';
import { freePorts } from '../../../runtime/testing/free-ports.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { stageDirectory, stageImage, withBootFiles } from '../testing/stage.ts';

const [label, newPassword, nextPassword] = ['k7mq-2xfd-9tbw', 'new "secret" 2027', 'from head office'];
const settings = `# The settings of device 1.
hostname: oslo-1
setUp: { password: ${label} }
network:
  interfaces: [{ mac: "52:54:00:00:00:01", dhcp: false, addresses: [192.0.2.11/24], gateway: 192.0.2.1 }]
  wifi: { country: DE, networks: [{ ssid: "Kari & <Co>", password: the old password }] }
`;
const long = { timeout: 1_800_000 };

t.setTimeout(5_400_000);
const [shellPort = 0, phonePort = 0, cablePort = 0, peerPort = 0, apiPort = 0] = await freePorts(5);
const forwards = Object.entries({ 23: shellPort, 80: phonePort, 6443: apiPort, 7443: peerPort }).map(
  ([inner, outer]) => `hostfwd=tcp:127.0.0.1:${outer}-:${inner}`,
);
const cable = `net=203.0.113.0/24,dhcpstart=203.0.113.50,hostfwd=tcp:127.0.0.1:${cablePort}-:80`;
const card = (id: string, macEnd: string, network: string): string[] => [
  '-netdev',
  `user,id=${id},restrict=on,ipv6=off,${network}`,
  '-device',
  `virtio-net-pci,netdev=${id},mac=52:54:00:00:00:${macEnd},romfile=`,
];
const extraArguments = [...card('cable', '01', cable), ...card('test', '99', forwards.join())];
const image = await stageImage('qemu-tests/scenarios/testing/set-up-page.yaml');
const directory = stageDirectory(t);
const machine = await Machine.create({
  name: 'shop',
  directory,
  image: withBootFiles(image, directory, { 'machine.yaml': settings }),
  memoryMebibytes: 1024,
  diskBytes: 4 * 1024 ** 3,
  direct: true,
  networkSocket: null,
  macAddress: '52:54:00:00:00:01',
});
const browser = await startBrowser();
t.teardown(() => Promise.all([browser.close(), machine.close()]));
const faults: string[] = [];
let [output, wholeOutput] = ['', ''];
machine.console.onLine((line) => {
  output += `${line}\n`;
  wholeOutput += `${line}\n`;
});

/** Runs a command in the machine, and returns its output. */
function run(command: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port: shellPort, signal: AbortSignal.timeout(40_000) });
  socket.write(`exec 2>&1\n${command}\nexit\n`);
  return readAll(socket);
}

function until(pattern: RegExp, read = async () => output, limitSeconds = 200): Promise<RegExpExecArray> {
  let text = '';
  const report = (): string => `${text.slice(-1_500)}\n${machine.report()}`;
  return waitUntil(
    { what: `a text matches ${pattern}`, limitSeconds, pauseMilliseconds: 2_000, report },
    async () => {
      text = await read();
      return pattern.exec(text);
    },
  );
}

const inPhone = (command: string) => run(`/usr/bin/ip netns exec phone /usr/bin/busybox ${command}`);
const problems = async () =>
  (await machine.request('status')).problems!.map((one) => `${one.code}: ${sentencesOf(one)}`).join('\n');
const savedSettings = () => run('cat /efi/machine.yaml');
const radioAddress = () => run('/usr/bin/ip -4 -br address show wlan0');

async function boot(): Promise<void> {
  output = '';
  await machine.powerOn({ extraArguments });
  await until(/ready/, () => run('echo ready'), 900);
  await run(`sh /run/start-router '${newPassword}'`);
}

/** Joins the set-up network, opens the page and enters the label's password. */
async function logIn() {
  await run(`sh /run/start-phone setup-oslo-1 ${label}`);
  // The network can pause until the first request has arrived.
  await until(
    /lease 192\.168\.77\.\d+ router 192\.168\.77\.1 dns 192\.168\.77\.1.*Network of oslo-1/s,
    async () =>
      (await inPhone('udhcpc -i wlan2 -n -q -t 3 -s /usr/lib/take-lease')) +
      (await inPhone('wget -q -T 5 -O - http://192.168.77.1/generate_204')),
  );
  const page = await openPage(browser, `http://127.0.0.1:${phonePort}/`, faults);
  await page.getByLabel('Password on the machine’s label').fill(label);
  await page.getByRole('button').click();
  await page.getByText('Try this network').waitFor();
  return page;
}

async function publish(network: string): Promise<void> {
  const file = path.join(directory, 'network.yaml');
  writeFileSync(file, network);
  const secret = ['-n', 'kube-system', 'secret', 'generic', 'trivet-network', `--from-file=${file}`];
  writeFileSync(
    `${file}.json`,
    await kubectl(kubeconfig, ['create', ...secret, '--dry-run=client', '-o', 'json']),
  );
  output = '';
  await kubectl(kubeconfig, ['apply', '--server-side', '--validate=false', '-f', `${file}.json`]);
}
const kubeconfig = path.join(directory, 'kubeconfig');

await t.test('a machine without contact opens its page, and says how to reach it', long, async (t) => {
  await boot();
  const advice =
    /Wi-Fi network "setup-oslo-1" with a phone, and open http:\/\/192\.168\.77\.1, or .* http:\/\/203\.0\.113\.50/;
  t.ok(await until(advice, problems, 600));
  t.notMatch(output, /ordering cycle/);
});

await t.test('a client without the label’s password changes nothing', long, async (t) => {
  const page = await openPage(browser, `http://127.0.0.1:${cablePort}/`, faults);
  await page.getByRole('textbox').fill('k7mq-2xfd-0000');
  await page.getByRole('button').click();
  t.match(await page.getByRole('alert').innerText(), /The password is wrong/, 'on the cable');
  const body = new URLSearchParams({
    token: '',
    link: 'wifi',
    ssid: 'Kari & <Co>',
    wifiPassword: newPassword,
  });
  t.equal((await fetch(page.url(), { method: 'POST', body })).status, 403);
  await run('sh /run/start-phone setup-oslo-1 k7mq-2xfd-0000');
  await until(/WRONG_KEY/, () => run('cat /run/phone.log'));
  t.notMatch(await run('cat /run/phone.log'), /CTRL-EVENT-CONNECTED/, 'on the set-up network');
  t.notMatch(output, /tries new settings/);
  t.equal(await savedSettings(), settings);
});

await t.test('a phone reaches only the page, and a wrong Wi-Fi password goes back', long, async (t) => {
  const page = await logIn();
  t.match(
    await inPhone('nslookup -type=a captive.example.net 192.168.77.1'),
    /example\.net\nAddress: 192\.168\.77\.1/,
  );
  t.match(await inPhone('nc -w 3 192.168.77.1 7443 </dev/null'), /timed out/);
  t.equal(await page.getByLabel('Name of the Wi-Fi network').inputValue(), 'Kari & <Co>');
  await page.getByLabel('Wi-Fi password').fill('a typing error');
  await page.getByRole('button').click();
  t.match(await page.getByRole('status').innerText(), /is trying the new network/);
  await until(/The network is as before again/);
  t.equal(await savedSettings(), settings);
  t.ok(await until(/set-up page was undone.*could not join the Wi-Fi network/, problems));
});

await t.test('the right Wi-Fi password stays, and the page closes', long, async (t) => {
  const page = await logIn();
  t.match(await page.getByRole('alert').innerText(), /undone. The machine could not join/);
  await page.getByLabel('Wi-Fi password').fill(newPassword);
  if (process.env.TRIVET_SCREENSHOTS === '1')
    await page.screenshot({ path: 'docs/set-up-page.png', clip: { x: 0, y: 0, width: 390, height: 720 } });
  await page.getByRole('button').click();
  await until(/The network is saved/);
  t.match(await radioAddress(), /^wlan0 +UP +198\.51\.100\.2\d\/24[^.]*$/);
  t.match(await savedSettings(), /^# The settings of device 1\.\nhostname: oslo-1\n.*new \\"secret\\" 2027/s);
  await until(/^(?!.*(SetUpPageOpen|NetworkChangeUndone))/s, problems);
  t.ok(
    await until(/^inactive/, () => run('/usr/bin/systemctl is-active trivet-network'), 30),
    'no process stays',
  );
  t.notMatch(await run('/usr/sbin/nft list tables; /usr/bin/ip address'), /set-?up/);
  t.strictSame(faults, []);
});

await t.test('the machine passes the password on to its cluster', long, async (t) => {
  const keys = copyOperatorKey(directory);
  await until(/kubeconfig/, () => writeKubeconfig({ peerPort, apiPort }, kubeconfig, keys));
  t.ok(await until(/trivet-wifi/, () => kubectl(kubeconfig, ['-n', 'kube-system', 'get', 'secrets'])));
});

await t.test('a wrong address from head office goes back, also across a power cut', long, async (t) => {
  const saved = await savedSettings();
  await publish('interfaces: [{ name: wlan0, dhcp: false, addresses: [192.0.2.77/24], gateway: 192.0.2.1 }]');
  await until(/192\.0\.2\.77/, radioAddress);
  await machine.cutPower();
  await boot();
  t.match(await until(/wlan0: Configuring with \S+/), [/10-wifi\.network/], 'the old settings are in force');
  await until(/network was undone\..*(The router did not answer|Nobody answered)/, problems, 600);
  t.ok(await until(/198\.51\.100\.2\d/, radioAddress));
  t.equal(await savedSettings(), saved);
});

await t.test('a right address stays', long, async (t) => {
  await publish(
    'interfaces: [{ name: wlan0, dhcp: false, addresses: [198.51.100.77/24], gateway: 198.51.100.1 }]',
  );
  await until(/The network is saved/);
  t.match(await radioAddress(), /^wlan0 +UP +198\.51\.100\.77\/24 *$/m);
  t.match(await savedSettings(), /198\.51\.100\.77/);
  t.ok(await until(/^(?!.*NetworkChangeUndone)/s, problems));
});

await t.test('a password that comes before its router is used when the router changes', long, async (t) => {
  await publish(`wifi: { country: DE, networks: [{ ssid: "Kari & <Co>", password: ${nextPassword} }] }`);
  await until(/network was undone\..*could not join/, problems);
  output = '';
  await run(`sh /run/start-router '${nextPassword}'`);
  await until(/The network is saved/, undefined, 480);
  t.match(await savedSettings(), nextPassword);
  t.notMatch(output, /setup-oslo-1/, 'without a page');
  for (const secret of [label, 'secret" 2027', nextPassword])
    t.notMatch(wholeOutput + (await problems()), secret);
});
