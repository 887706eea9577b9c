/** Tests a machine with a bond, a static route and a syslog server, and asks for its hardware report. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { escapeValue } from '../../../image/local/qemu/machine/command-line.ts';
import { freePorts } from '../../../runtime/testing/free-ports.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { formingLimitSeconds, stageImage, stageLab, withBootFiles } from '../testing/stage.ts';

// The router and the syslog server are outside of the bond's network, so all traffic needs the static route.
const settings = `hostname: bonded
network:
  interfaces: [{ name: eth0, dhcp: false, addresses: [10.77.0.11/29] }]
  bonds:
    - name: bond0
      links: [eth0, eth1]
      mtu: 9000
      dhcp: false
      addresses: [10.77.0.11/29]
      routes: [{ to: 10.77.0.0/29, via: 10.77.0.1 }]
node: { syslog: { server: "tcp://10.77.0.2:80" } }
`;
const rsyslog = '/usr/sbin/rsyslogd';
const needsRsyslog = { skip: !existsSync(rsyslog) && 'apt-get install rsyslog' };

t.setTimeout(3_000_000);
const image = await stageImage();
const lab = stageLab(t, image, { direct: true });
const at = (name: string): string => path.join(lab.directory, name);
const [syslogPort] = (await freePorts(1)) as [number];
const { peerPort } = (await lab.addGateway(1, syslogPort)).forwards[0]!;
const server = ['--server', `127.0.0.1:${peerPort}`, '--keys', copyOperatorKey(lab.directory)];
const ask = (...words: string[]) => trivet([...words, ...server]);
const machine = await lab.addMachine({
  image: withBootFiles(image, lab.directory, {
    'machine.yaml': settings,
    'trivet.yaml': 'cluster: { expect: 1 }\nnode: { containers: off }\n',
  }),
});
const warnings = async () => (await machine.request('status')).warnings.join('\n');
const received = async () => readFileSync(at('received'), 'utf8');

function untilText(read: () => Promise<string>, pattern: RegExp): Promise<string> {
  let text = '';
  return waitUntil(
    {
      what: `a text matches ${pattern}`,
      limitSeconds: 180,
      pauseMilliseconds: 1_000,
      report: () => text.slice(-2_000),
    },
    async () => {
      text = await read();
      return pattern.test(text) ? text : null;
    },
  );
}

/** Returns a function that stops the server. */
function startRsyslog(): () => Promise<unknown> {
  writeFileSync(
    at('rsyslog.conf'),
    `module(load="imtcp")
input(type="imtcp" address="127.0.0.1" port="${syslogPort}")
template(name="fields" type="string" string="%hostname%|%app-name%|%pri-text%|%msg%\\n")
action(type="omfile" file="${at('received')}" template="fields")
`,
  );
  const words = ['--pdeathsig', 'KILL', rsyslog, '-n', '-iNONE', '-f', at('rsyslog.conf')];
  const child = spawn('setpriv', words, { stdio: 'ignore' });
  return async () => child.kill('SIGKILL') && once(child, 'close');
}

const secondPort = escapeValue(await lab.virtualSwitch.addPort('second'));
await machine.powerOn({
  extraArguments: [
    '-netdev',
    `stream,id=second,server=off,addr.type=unix,addr.path=${secondPort}`,
    '-device',
    'virtio-net-pci,netdev=second,mac=52:54:00:00:01:01,romfile=,speed=1000,duplex=full',
    // The cloud image has no driver for this card.
    '-device',
    'rtl8139,romfile=',
  ],
});
await waitForCluster([machine], formingLimitSeconds);

await t.test("check-hardware answers from inside the agent's sandbox", async (t) => {
  const report = await untilText(() => ask('check-hardware'), /2 of 2 links up, MTU 9000/);
  t.comment(report);
  t.match(report, /^note +machine +QEMU/m);
  t.match(report, /^warning +driver +none for the network device pci:v000010ECd00008139/m);
  t.match(report, /^ok +watchdog +i6300ESB timer, 60 s/m);
  t.match(report, /^ok +clock +hardware clock rtc_cmos/m);
  t.match(report, /^ok +link +eth1 \(virtio_net\): 1000 Mbit\/s, MTU 9000/m);
  t.match(report, /disk +\d+ syncs: median/);
  t.notMatch(report, /52:54:00|10\.77\.0|bonded/);
});

await t.test('the bond keeps serving when either link is pulled', async (t) => {
  for (const cable of ['net', 'second']) {
    await machine.setLink(cable, false);
    await ask('kv', 'put', 'pulled', cable);
    t.match(await ask('kv', 'get', 'pulled'), cable);
    t.match(await ask('check-hardware'), /^warning +link +bond0 .*1 of 2 links up/m);
    await machine.setLink(cable, true);
    await untilText(() => ask('check-hardware'), /2 of 2 links up/);
  }
});

await t.test('a syslog server that starts late gets the log since the boot', needsRsyslog, async (t) => {
  await untilText(warnings, /The log does not reach tcp:/);
  t.teardown(startRsyslog());
  const log = await untilText(received, /key=pulled/);
  t.match(log, /^bonded\|kernel\|kern\.notice\|Linux version/m);
  t.match(log, /^bonded\|systemd\|daemon\.info\|Started/m);
  await untilText(received, /bond0: \(slave eth1\): link status definitely down/);
  await ask('kv', 'put', 'while-connected', '1');
  await untilText(received, /key=while-connected/);
  await untilText(warnings, /^(?!.*The log does not reach)/s);
});

await t.test('after an outage of the server, the log continues where it stopped', needsRsyslog, async (t) => {
  await ask('kv', 'put', 'during-outage', '1');
  t.teardown(startRsyslog());
  const log = await untilText(received, /key=during-outage/);
  t.equal(log.match(/\|Linux version/g)?.length, 1);
  t.notMatch(log, /messages left the journal/);
});
