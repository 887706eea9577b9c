import { rmSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { protocol } from '../../base/protocol.ts';
import { readBootState } from './boot-state.ts';
import { formatsLine } from './data-formats.ts';
import { installUpdate } from './install.ts';
import { lackingDriversLines, type MachineUse } from './require-compatible.ts';
import { leaveOlderVersion } from './testing/slots.ts';
import { makeContent, makeDevice, makeUpdate } from './testing/update.ts';

/** Returns the refusal, after which the other slot must be unchanged; or "installed". */
async function install(t: Test, lines: string, change: Partial<MachineUse> = {}): Promise<string> {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true }));
  leaveOlderVersion(device);
  const [file, before] = [`${directory}/x.update`, readBootState(device)];
  writeFileSync(file, makeUpdate({ version: '2.0', content: makeContent('2.0', lines) }));
  const use = { siteProtocol: protocol, features: [], drivers: [], ...change };
  try {
    return (await installUpdate(file, device, { retry: false, tell: () => {}, use })).kind;
  } catch (error) {
    t.strictSame(readBootState(device), before);
    return (error as Error).message;
  }
}

const ahead = (steps: number) => `${formatsLine}\nTRIVET_PROTOCOL="${protocol + steps}"\n`;

t.test('a member skips no protocol, but a blank machine may', async (t) => {
  t.equal(await install(t, ahead(1)), 'installed');
  t.match(await install(t, ahead(2)), `First install a version with protocol ${protocol + 1}`);
  t.match(await install(t, ahead(1), { siteProtocol: protocol - 1 }), 'skips a release');
  t.equal(await install(t, ahead(0), { siteProtocol: protocol - 2 }), 'installed');
  t.equal(await install(t, `TRIVET_PROTOCOL="${protocol + 9}"`, { siteProtocol: null }), 'installed');
});

t.test('an update that cannot open the data is refused', async (t) => {
  t.match(await install(t, ''), 'cannot open this machine’s data, which uses state-2');
  t.match(await install(t, ahead(0), { features: ['later'] }), 'which uses later');
});

t.test('an update that has left out a driver in use is refused', async (t) => {
  const lines = ahead(0) + lackingDriversLines(Array.from({ length: 40 }, (_, i) => `d${i}`));
  t.match(await install(t, lines, { drivers: ['ext4', 'd3', 'd39'] }), 'uses: d3, d39.');
  t.equal(await install(t, lines, { drivers: ['ext4'] }), 'installed');
});
