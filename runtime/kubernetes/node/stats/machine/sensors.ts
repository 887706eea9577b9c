/** Temperatures, fans, the power supply and clock rates, under the names of Prometheus' node exporter. */
import { gauge } from '../../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../../apiserver/metrics/metric-types.ts';
import { readThermalZones } from '../machine-load.ts';
import { seriesOf } from '../series.ts';
import { numberOf, type SystemFiles } from '../system-files.ts';

/** Reading these chips sends a command to a disk, for which the agent's thread would have to wait. */
const slowChips = ['drivetemp', 'nvme'];

export function sensorMetrics(files: SystemFiles): readonly Metric[] {
  const zones = readThermalZones(files).map(({ celsius, ...labels }) => ({ labels, value: celsius }));
  return [
    gauge('node_thermal_zone_temp', 'Degrees Celsius.', zones),
    ...chipMetrics(files),
    ...frequencyMetrics(files),
  ];
}

function chipMetrics({ read, list }: SystemFiles): readonly Metric[] {
  const root = '/sys/class/hwmon';
  const chips = list(root)
    .map((chip) => ({ chip, chip_name: read(`${root}/${chip}/name`).trim() }))
    .filter((one) => !slowChips.includes(one.chip_name));
  const all = chips.flatMap(({ chip }) => list(`${root}/${chip}`).map((file) => ({ chip, file })));
  const metric = (name: string, help: string, pattern: RegExp, divisor = 1): Metric => {
    const samples = all.flatMap(({ chip, file }) => {
      const sensor = pattern.exec(file)?.[1];
      if (sensor === undefined) return [];
      const value = numberOf(read(`${root}/${chip}/${file}`));
      return value === undefined ? [] : { labels: { chip, sensor }, value: value / divisor };
    });
    return gauge(`node_hwmon_${name}`, help, samples);
  };
  const names = chips.map((labels) => ({ labels, value: 1 }));
  return [
    gauge('node_hwmon_chip_names', 'The names of the chips.', names),
    metric('temp_celsius', 'Temperature.', /^(temp\d+)_input$/, 1000),
    metric('temp_crit_celsius', 'Critical temperature.', /^(temp\d+)_crit$/, 1000),
    metric('fan_rpm', 'Speed of the fan.', /^(fan\d+)_input$/),
    metric('in_lcrit_alarm_volts', '1 if the voltage is too low.', /^(in\d+)_lcrit_alarm$/),
  ];
}

function frequencyMetrics({ read, list }: SystemFiles): readonly Metric[] {
  const root = '/sys/devices/system/cpu';
  const rows = list(root)
    .flatMap((name) => /^cpu(\d+)$/.exec(name)?.[1] ?? [])
    .map((cpu) => ({
      labels: { cpu },
      hertz: (kind: string) =>
        Number(read(`${root}/cpu${cpu}/cpufreq/scaling_${kind}_freq`)) * 1000 || undefined,
    }));
  const metric = seriesOf('node_cpu_scaling_frequency', rows);
  return [
    metric('hertz', 'Current clock rate.', ({ hertz }) => hertz('cur')),
    metric('max_hertz', 'Highest clock rate allowed.', ({ hertz }) => hertz('max')),
  ];
}
