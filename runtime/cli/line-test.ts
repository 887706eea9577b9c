/** `trivet disks test`: connects the factory's test with this machine's hardware. */
import { checkHardware } from '../agent/administration/hardware/check-hardware.ts';
import type { Finding } from '../agent/administration/hardware/finding.ts';
import { readMachineSerial } from '../cluster/enrolment/machine-serial.ts';
import { manifestsFile, objectsIn, readListText } from '../components/manifests/read/manifest-list.ts';
import { deviceLabel, readDeviceObject } from '../config/devices-schema.ts';
import { findUnits } from '../kubernetes/node/devices/named/find-units.ts';
import { type MachineDevices, machineDevices } from '../kubernetes/node/devices/named/machine-devices.ts';
import { installerHost } from '../machine/installer/installer-host.ts';
import { runLineTest, type TestResult } from '../machine/installer/line-test.ts';
import { sendReport } from '../machine/installer/report-to-factory.ts';
import { withSecondAttempt } from '../machine/updates/boot-partition.ts';
import { readDevice } from '../machine/updates/device.ts';

/** The other warnings depend on the recipe or on the factory's network. */
const faultyTopics: readonly Finding['topic'][] = ['disk', 'temperature', 'power'];
/** A disk fails if a sync takes a third of this time. A site would still work with a disk near that limit. */
const electionMilliseconds = 3_000;

export function testForFactory(): Promise<boolean> {
  const device = readDevice();
  return runLineTest({
    ...installerHost,
    bootPartition: device.paths.bootPartition,
    whileWritable: (work) => withSecondAttempt(device, work),
    send: sendReport,
    test: async () => ({
      ...judgeMachine(await checkHardware('/var', electionMilliseconds), readListText(manifestsFile)),
      serial: readMachineSerial(),
      version: `${device.image.name} ${device.image.version}`,
    }),
  });
}

export function judgeMachine(
  findings: readonly Finding[],
  manifests: string,
  devices: MachineDevices = machineDevices(),
): Omit<TestResult, 'serial' | 'version'> {
  const warnings = (isFault: boolean): string[] =>
    findings
      .filter(({ result, topic }) => result === 'warning' && faultyTopics.includes(topic) === isFault)
      .map(({ topic, text }) => `${topic}: ${text}`);
  const missingDevices = objectsIn(manifests)
    .filter(({ kind, metadata }) => kind === 'ConfigMap' && metadata.labels?.[deviceLabel] !== undefined)
    .map(readDeviceObject)
    .filter(({ name, definition }) => !definition || findUnits(name, definition, devices).length === 0)
    .map(({ name }) => name);
  return { faults: warnings(true), remarks: warnings(false), missingDevices };
}
