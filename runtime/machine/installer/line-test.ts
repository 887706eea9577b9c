/**
 * The test at the end of a factory's line: the first start of a machine that was installed over the network.
 * The agent does not run meanwhile, so the machine gets no identity, and its voucher stays unused.
 */
import path from 'node:path';
import { readTextIfPresent, syncDirectory, writeFileDurably } from '../../base/files/durable.ts';
import { rmSync } from '../../base/host/files.ts';
import { type FactoryAnswer, type FactoryReport, lineTestName } from './factory-protocol.ts';
import type { InstallerHost } from './installer-host.ts';
import { deliverReport } from './report-to-factory.ts';

export type TestResult = Omit<Extract<FactoryReport, { kind: 'tested' }>, 'kind'>;

export interface LineTestHost extends Pick<InstallerHost, 'tell' | 'pauseOneSecond'> {
  readonly bootPartition: string;
  readonly whileWritable: (work: () => void) => Promise<void>;
  readonly test: () => Promise<TestResult>;
  readonly send: (url: string, report: FactoryReport) => Promise<FactoryAnswer>;
}

/** A USB device can take this long to appear after the start. */
const deviceSeconds = 15;

/** @returns whether the machine has passed. Otherwise, its next start repeats the test. */
export async function runLineTest(host: LineTestHost): Promise<boolean> {
  const marker = path.join(host.bootPartition, lineTestName);
  const url = readTextIfPresent(marker)?.trim() ?? '';
  const report = (one: FactoryReport) => deliverReport(() => host.send(url, one), host);
  host.tell('Testing this machine for the factory');
  let result = await host.test();
  if (result.missingDevices.length > 0) {
    for (let seconds = 0; seconds < deviceSeconds; seconds += 1) await host.pauseOneSecond();
    result = await host.test();
  }
  const { files, failure } = await report({ kind: 'tested', ...result });
  if (files === undefined) {
    host.tell(`TEST FAILED: ${failure}. Repair the machine, and start it again.`);
    return false;
  }
  // The marker goes last, so that a power cut leaves no machine without its bundle.
  await host.whileWritable(() => {
    for (const [name, text] of Object.entries(files))
      writeFileDurably(path.join(host.bootPartition, name), text);
    rmSync(marker, { force: true });
    syncDirectory(host.bootPartition);
  });
  await report({ kind: 'finished' });
  host.tell('TEST PASSED. The machine switches off, and is ready for its customer.');
  return true;
}
