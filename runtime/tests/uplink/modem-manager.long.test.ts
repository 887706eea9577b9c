/** Runs Debian's ModemManager and mmcli on the image's private bus, with a simulated serial modem. */
import t from 'tap';
import { cannotChangeOwners } from '../../../image/builder/native/testing/namespaces.ts';
import { hostArchitecture } from '../../../image/builder/tools/tools.ts';
import { Modem } from '../../machine/uplink/modem.ts';
import { openDebianMachine, rootFiles } from './testing/debian-machine.ts';

t.setTimeout(600_000);
await t.test(
  'a wrong PIN reaches the SIM once, and the right one leads to a call',
  { skip: cannotChangeOwners, timeout: 600_000 },
  async (t) => {
    const { tree, directory, run, sh, start, until, log } = await openDebianMachine(t);
    const boot = (bootId: string, pin: string) => {
      const modem = new Modem({
        bootId,
        settings: { apn: 'shop.example', pin, user: 'a b', password: "x,y='z\\", roaming: false },
        attemptsFile: `${directory}/attempts`,
        run: (program, words) => run([program, ...words]),
        configureLink: async () => {},
      });
      return () => modem.round(true).then(() => String(modem.fault));
    };
    await sh('mkdir /run/trivet-modem');
    start(`dbus-daemon --nofork --config-file=${rootFiles}/usr/lib/trivet/uplink/bus.conf`);
    start(`node ${import.meta.dirname}/testing/at-modem.ts`);
    await until(() => sh('ls /run/trivet-modem'), /bus/);
    await until(log, /modem listens/);
    // Without a scan, ModemManager touches no port of this computer.
    const plugins = `${tree}/usr/lib/${hostArchitecture.multiarch}/ModemManager`;
    await sh(`mkdir /run/plugins; cp ${plugins}/libmm-plugin-generic.so /run/plugins`);
    start(
      'ModemManager --test-session --no-auto-scan --test-no-qrtr --test-enable --test-plugin-dir=/run/plugins --log-file=/run/log',
    );
    await until(boot('1', '1111'), /No modem was found/);
    const name = 'org.freedesktop.ModemManager1';
    await sh(
      `dbus-send --print-reply --dest=${name} /${name.replaceAll('.', '/')} ${name}.Test.SetProfile string:one string:generic array:string:abstract:modem`,
    );
    for (const bootId of ['1', '2', '3']) await until(boot(bootId, '1111'), /not accepted the PIN/);
    // A serial modem has no network interface.
    await until(boot('4', '0815'), /offers only PPP/);
    t.strictSame(log().match(/(?<=CPIN=")\d+/g), ['1111', '0815']);
    t.match(log(), /CGDCONT=\d,"IP","shop.example"/);
    t.has(JSON.parse(await sh('mmcli -J -b 0')).bearer.properties, {
      user: 'a b',
      password: "x,y='z\\",
      roaming: 'forbidden',
    });
    t.notMatch(await sh('cat /run/log'), /\b0815\b|x,y=|shop\.example/, "ModemManager's log has no setting");
  },
);
