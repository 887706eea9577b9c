/** Checks the board itself: its model, watchdog, clock and sensors. */

import { dateNow } from '../../../base/host/time.ts';
import { version } from '../../../base/version.ts';
import { readThermalZones } from '../../../kubernetes/node/stats/machine-load.ts';
import { fieldsOf, numberOf, type SystemFiles } from '../../../kubernetes/node/stats/system-files.ts';
import { type Finding, judge, note } from './finding.ts';

/** A Raspberry Pi begins to slow down at this temperature. */
const hotCelsius = 80;

export function describeMachine({ read }: SystemFiles): readonly Finding[] {
  const dmi = (name: string): string => read(`/sys/class/dmi/id/${name}`);
  const model =
    read('/sys/firmware/devicetree/base/model') || `${dmi('sys_vendor')} ${dmi('product_name')}`.trim();
  const processor = /^model name *: (.*)/m.exec(read('/proc/cpuinfo'))?.[1] ?? process.arch;
  const cores = read('/proc/stat').match(/^cpu\d/gm)?.length ?? 1;
  const { MemTotal = 0 } = fieldsOf(read('/proc/meminfo'));
  return [
    `${model || 'unknown model'}, firmware ${dmi('bios_version') || 'unknown'}`,
    `${cores} x ${processor}, ${Math.round(MemTotal / 2 ** 20)} MiB of memory`,
    `Trivet ${version}, Linux ${read('/proc/sys/kernel/osrelease')}`,
  ].map((text) => note('machine', text));
}

export function checkWatchdog({ read, list }: SystemFiles): readonly Finding[] {
  const all = list('/sys/class/watchdog').map((name) => {
    const of = (file: string): string => read(`/sys/class/watchdog/${name}/${file}`);
    return { identity: of('identity') || name, state: of('state'), timeout: of('timeout') };
  });
  const used = all.find(({ state }) => state === 'active') ?? all[0];
  const hangs = 'a machine that hangs will not restart by itself';
  if (used === undefined) return [judge('watchdog', 'none', hangs)];
  const { identity, state, timeout } = used;
  if (state === '') return [note('watchdog', `${identity}, whose state the kernel does not show`)];
  if (state !== 'active') return [judge('watchdog', `${identity}, not in use`, hangs)];
  return [
    judge(
      'watchdog',
      `${identity}, ${timeout} s`,
      /^Software/.test(identity) && 'it cannot restart a kernel that hangs',
    ),
  ];
}

export function checkClock({ read, list }: SystemFiles): readonly Finding[] {
  const chip = read('/sys/class/rtc/rtc0/name');
  const source = read('/sys/devices/system/clocksource/clocksource0/current_clocksource') || 'unknown';
  const time = `${new Date(dateNow()).toISOString()}, counted by ${source}`;
  return [
    chip
      ? judge('clock', `hardware clock ${chip}`, false)
      : note('clock', 'no hardware clock, so each start needs a time server'),
    list('/run/systemd/timesync').includes('synchronized')
      ? judge('clock', `${time}, set by a time server`, false)
      : list('/run/trivet-host-clock').includes('following')
        ? judge('clock', `${time}, set by the hypervisor`, false)
        : judge('clock', time, 'systemd-timesyncd has reached no time server: check time.servers'),
  ];
}

export function checkSensors(files: SystemFiles): readonly Finding[] {
  const { read, list } = files;
  const chips = list('/sys/class/hwmon').map(
    (chip) => (file: string) => read(`/sys/class/hwmon/${chip}/${file}`),
  );
  const zones = readThermalZones(files);
  const others = chips.flatMap((of) => {
    const type = of('name');
    const millidegrees = numberOf(of('temp1_input'));
    const isZone = zones.some((zone) => zone.type.replaceAll('-', '_') === type);
    return millidegrees === undefined || isZone ? [] : { type, celsius: millidegrees / 1000 };
  });
  const temperatures = [...zones, ...others].map(({ type, celsius }) =>
    judge(
      'temperature',
      `${type}: ${Math.round(celsius)} °C`,
      celsius >= hotCelsius && 'improve the cooling',
    ),
  );
  const isPi = read('/sys/firmware/devicetree/base/model').startsWith('Raspberry Pi');
  const isUnwatched = isPi && chips.every((of) => of('in0_lcrit_alarm') === '');
  return [
    ...(temperatures.length > 0 ? temperatures : [note('temperature', 'no sensor with a driver')]),
    ...chips
      .filter((of) => of('in0_lcrit_alarm') === '1')
      .map(() => judge('power', 'the voltage is too low', 'use a stronger power supply')),
    ...(isUnwatched
      ? [note('power', 'this kernel cannot see low voltage: use the official power supply')]
      : []),
  ];
}
