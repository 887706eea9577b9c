import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import type { Clock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { AskForUpdate } from '../../../cluster/enrolment/update-exchange.ts';
import type { ImageFacts } from '../../../machine/updates/device.ts';
import { ModelSlots } from '../../../machine/updates/testing/model-slots.ts';
import { BlankServer } from './blank-server.ts';
import { BlankUpdate } from './blank-update.ts';

const image = { name: 'shop', architecture: 'x86_64', target: 'cloud' };
const content = randomBytes(200_000);
const sha256 = 'a'.repeat(64);

function open({ version = '1', target = 'cloud', refusal = '' } = {}) {
  const time = { now: 0 };
  const clock = { now: () => time.now, after: () => () => {} } as unknown as Clock;
  const server = new BlankServer({
    image: { ...image, version: '2' } as ImageFacts,
    copies: () => [{ sha256, sizeBytes: content.length }],
    openCopy: (_, offset) => Readable.from([content.subarray(offset)]),
    readOffer: () => ({ version: '2', roots: [] }),
    clock,
  });
  const askAs =
    (publicKey: string): AskForUpdate =>
    (wish) =>
      server.serve({ publicKey, serial: null, proof: null, protocol: 2, ...wish });
  const slots = new ModelSlots({ ...image, target, version });
  const disk = { bytes: Buffer.alloc(0), installs: 0 };
  const start = () =>
    new BlankUpdate({
      readSystem: () => slots.status(),
      root: 0,
      wasMember: () => false,
      download: async ({ sizeBytes }, openBytes) => {
        disk.bytes = Buffer.concat([disk.bytes, await buffer(await openBytes(disk.bytes.length))]);
        if (disk.bytes.length < sizeBytes) throw new Error('It has ended early.');
        return '';
      },
      install: async (_, offered) => {
        disk.installs += 1;
        if (refusal) throw new Error(refusal);
        slots.installByHand(offered.version);
      },
      clock,
      log: createLog(() => {}),
    });
  let update = start();
  const step = async (members = [askAs('own')]) => {
    const result = await update.step(members);
    await setImmediate();
    return result;
  };
  const restart = () => {
    slots.boot();
    update = start();
  };
  return { time, askAs, slots, disk, step, restart };
}

t.test('a blank machine installs the version, and joins only after its trial', async (t) => {
  const { askAs, slots, disk, step, restart } = open();
  const silent: AskForUpdate = () => Promise.reject(new Error('This version does not support "update".'));
  t.has(await step([silent, askAs('own')]), { isWaiting: true });
  t.ok(disk.bytes.equals(content));
  t.has(await step(), { isWaiting: true });
  restart();
  t.match(await step(), { isWaiting: true, text: /on trial/ });
  slots.conclude({ kind: 'good', why: '' });
  t.strictSame(await step(), { isWaiting: false, text: '' });
  t.equal(disk.installs, 1);
});

t.test('a machine with a newer version or another target joins at once', async (t) => {
  for (const other of [{ version: '3' }, { target: 'generic' }])
    t.has(await open(other).step(), { isWaiting: false });
});

t.test('a failed trial or installation is not repeated, and the machine asks to join', async (t) => {
  const failed = open();
  await failed.step();
  for (let tries = 0; tries < 4; tries += 1) failed.restart();
  t.match(await failed.step(), { isWaiting: false, text: /has failed its trial/ });
  const refused = open({ refusal: 'It was not signed.' });
  await refused.step();
  t.match(await refused.step(), { isWaiting: false, text: /could not be installed. It was not signed/ });
  t.strictSame([failed.disk.installs, refused.disk.installs], [1, 1]);
});

t.test('a machine waits for a busy member, but not for ever', async (t) => {
  const { time, askAs, step } = open();
  await askAs('other')({ image: { ...image, version: '1', root: 0 }, read: { sha256, offset: 0 } });
  await step();
  t.has(await step(), { isWaiting: true });
  time.now = 600_000;
  await step();
  t.match(await step(), { isWaiting: false, text: /ended early/ });
});
