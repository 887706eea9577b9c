import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { fakeClock, settle } from '../../../testing/fake-clock.ts';
import { sampleRecord } from '../testing/samples.ts';
import { newVolume } from '../volume-object.ts';
import { CopyActor } from './copy-actor.ts';
import { serveHandler } from './handler-server.ts';

const [permit, refusal] = ['4', '1'];

/** A writer that has lost its peer. `onStore` runs while the arbiter stores its decision. */
function frozenWriter(t: Test, onStore: () => void = () => {}) {
  const run = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const ending = new AbortController();
  t.teardown(() => {
    ending.abort();
    rmSync(run, { recursive: true, force: true });
  });
  const { metadata, ...rest } = newVolume('volume', {}, sampleRecord({ writer: 'a' }));
  const volume = { ...rest, metadata: { ...metadata, uid: 'uid' } };
  const seen = { stores: 0, detaches: 0 };
  const store = async (): Promise<boolean> => {
    seen.stores += 1;
    onStore();
    return true;
  };
  const clock = fakeClock();
  const node = {
    name: 'a',
    clusterId: 'cluster',
    directories: { pods: run, kubelet: run, run },
    records: { read: async () => volume, store },
    log: { info: () => {} },
    signal: ending.signal,
    clock,
  } as never;
  const actor = new CopyActor(node, 'volume', 7);
  const device = { connection: 'WFConnection', disk: 'UpToDate', isPrimary: true, isFrozen: true };
  const detached = Promise.withResolvers<void>();
  const abort = (): Promise<void> => {
    seen.detaches += 1;
    return detached.promise;
  };
  Object.assign(actor.drbd, { state: () => device, abort });
  serveHandler(node, () => ({ name: 'volume', actor }) as never);
  const askPermit = async (): Promise<string> => {
    const socket = connect(path.join(run, 'handler.sock'));
    await once(socket, 'connect');
    socket.write('fence-peer trivet-7\n');
    return await text(socket);
  };
  return { actor, device, clock, seen, askPermit, endDetach: detached.resolve };
}

t.test('a writer whose disk is being detached gets no permit, and its peer stays current', async (t) => {
  const { actor, seen, askPermit, endDetach } = frozenWriter(t);
  const aborting = actor.abort();
  t.equal(await askPermit(), refusal);
  t.equal(seen.stores, 0);
  endDetach();
  await aborting;
  t.equal(await askPermit(), permit, 'a device with a disk gets permits again');
});

t.test('a permit is withheld if the detaching begins while the decision is stored', async (t) => {
  const writer = frozenWriter(t, () => void writer.actor.abort());
  t.equal(await writer.askPermit(), refusal);
});

t.test('a permit is withheld if the disk fails while the decision is stored', async (t) => {
  const writer = frozenWriter(t, () => Object.assign(writer.device, { disk: 'Diskless' }));
  t.equal(await writer.askPermit(), refusal);
});

t.test('a disk is detached only after a sent permit has reached the kernel', async (t) => {
  const { actor, device, clock, seen, askPermit } = frozenWriter(t);
  t.equal(await askPermit(), permit);
  void actor.abort();
  await settle();
  await clock.advance(1_000);
  t.equal(seen.detaches, 0);
  device.isFrozen = false;
  await clock.advance(1_000);
  t.equal(seen.detaches, 1);
});

t.test('a lost permit does not keep the disk attached', async (t) => {
  const { actor, clock, seen, askPermit } = frozenWriter(t);
  t.equal(await askPermit(), permit);
  void actor.abort();
  await settle();
  await clock.advance(11_000);
  t.equal(seen.detaches, 1);
});
