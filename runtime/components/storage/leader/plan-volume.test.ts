import t from 'tap';
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { explainIncomplete } from '../incomplete-volumes.ts';
import { sampleCopy as copy, gibibyte, sampleMachine as machine, sampleRecord } from '../testing/samples.ts';
import { newVolume } from '../volume-object.ts';
import { healthOf } from './health.ts';
import { chooseMachine, type Machine } from './placement.ts';
import { type ObservedVolume, planVolume } from './plan-volume.ts';

const [a, b, c] = [machine('a'), machine('b'), machine('c')];
const offline = (one: Machine) => ({ ...one, isOnline: false });
const behind = { copies: [copy('a'), copy('b', { state: 'outdated' })] };

function seen(record: Partial<VolumeRecord>, machines: readonly Machine[], seconds = 0): ObservedVolume {
  return {
    record: sampleRecord(record),
    origin: 'cluster/uid',
    machines,
    userNodes: [],
    requestedBytes: gibibyte,
    stalledMilliseconds: () => seconds * 1000,
    replaceAfterMilliseconds: 600_000,
  };
}

t.test(
  'a copy goes where the pod can run, to another domain, and beside the pod’s other volumes',
  async (t) => {
    const choose = (change: Partial<Machine>, ofC: Partial<Machine> = {}) =>
      chooseMachine([a, { ...b, freeBytes: 99 * gibibyte, ...change }, { ...c, ...ofC }], {
        bytes: gibibyte,
        beside: 'a',
      })?.name;
    t.equal(choose({}), 'b');
    for (const change of [
      { domain: 'a' },
      { fitsPod: false },
      { isOnline: false },
      { freeBytes: null },
      { freeBytes: 1 },
    ])
      t.equal(choose(change), 'c');
    t.equal(choose({}, { hasSibling: true }), 'c');
    t.equal(choose({ domain: 'a' }, { domain: 'a' }), 'b', 'one domain still gets two copies');
  },
);

t.test('a copy is replaced after its time, or at once if its machine was removed', async (t) => {
  const replaced = { copies: [{ node: 'a' }, { node: 'c', state: 'new' }], retired: { node: 'b' } };
  t.equal(planVolume(seen(behind, [a, offline(b), c], 599)), null);
  t.has(planVolume(seen(behind, [a, offline(b), c], 600)), replaced);
  t.has(planVolume(seen(behind, [a, c])), replaced);
  t.equal(planVolume(seen(behind, [a, b], 600)), null, 'a broken link does not erase the older copy');
  t.equal(planVolume(seen(behind, [offline(a), b, c], 600)), null, 'an outdated copy is never spread');
  t.has(
    planVolume(seen({}, [a, { ...b, domain: 'a' }, c])),
    { dismissed: 2 },
    'a better domain has appeared',
  );
  const wiped = { copies: [copy('a'), copy('b', { state: 'outdated', problem: 'its files are missing' })] };
  t.has(planVolume(seen(wiped, [a, b], 60))?.copies[1], { node: 'b', id: 3, state: 'new' });
});

t.test(
  'a writer is recalled only after its pods were evicted, and if the other copy is current',
  async (t) => {
    const lost = seen({ writer: 'a' }, [offline(a), b]);
    t.has(planVolume(lost), { isRecalled: true });
    t.equal(planVolume({ ...lost, userNodes: ['a'] }), null);
    t.equal(planVolume(seen({ ...behind, writer: 'a' }, lost.machines)), null);
  },
);

t.test('a volume grows only if both machines have room', async (t) => {
  const large = { ...seen({}, [a, { ...b, freeBytes: gibibyte }]), requestedBytes: 3 * gibibyte };
  t.equal(planVolume(large), null);
  t.equal(healthOf(large, 'n/c').sentence, 'The volume n/c cannot grow to 3Gi. Free space on b.');
  t.has(planVolume({ ...large, machines: [a, b] }), { wantedBytes: 3 * gibibyte });
});

t.test('the health says what to do', async (t) => {
  const health = (...words: Parameters<typeof seen>) => healthOf(seen(...words), 'n/c');
  t.same(health({}, [a, b]), { state: 'healthy', sentence: '' });
  t.match(health({}, [a, offline(b)]), {
    state: 'degraded',
    sentence: /b is offline.*needs 1Gi of free space/,
  });
  t.match(health(behind, [b]), {
    state: 'unavailable',
    sentence: /a was removed.*trivet volumes accept n\/c --node b$/,
  });
  const partial = { copies: [copy('a'), copy('b', { state: 'partial', percent: 5 })] };
  t.equal(health(partial, [a, b]).state, 'syncing');
  t.match(health(partial, [b]).sentence, /restore the PVC from a backup/);
});

t.test('updates wait for a second copy only if it can come', async (t) => {
  const explain = (record: Partial<VolumeRecord>, members = [a, b]) =>
    explainIncomplete([newVolume('v', {}, sampleRecord(record))], members);
  t.match(explain(behind), /v has only one current copy/);
  t.same([explain({}), explain({ copies: [copy('a')] }), explain(behind, [b])], [null, null, null]);
});

t.test('the kept copy is made again only if its volume is blank and it has had a peer', async (t) => {
  const copiesAfter = (phase: VolumeRecord['phase'], state: 'new' | 'outdated') =>
    planVolume(seen({ phase, copies: [copy('a'), copy('b', { state })] }, [a, c]))?.copies.map(
      (one) => `${one.id} ${one.node} ${one.state}`,
    );
  t.strictSame(copiesAfter('blank', 'outdated'), ['3 a new', '4 c new']);
  t.strictSame(copiesAfter('blank', 'new'), ['1 a current', '3 c new']);
  t.strictSame(copiesAfter('opened', 'outdated'), ['1 a current', '3 c new']);
});

t.test('a blank volume survives the loss of both of its first machines in turn', async (t) => {
  const replaced = planVolume(seen({ ...behind, phase: 'blank' }, [a, c]))!;
  t.has(planVolume(seen(replaced, [c, machine('d')])), {
    phase: 'blank',
    copies: [{ node: 'c' }, { node: 'd' }],
  });
});

t.test('a copy leaves a machine that is being removed, as soon as that machine does not write', async (t) => {
  const machines = [{ ...a, isLeaving: true }, b, c];
  t.equal(planVolume(seen({ writer: 'a' }, machines)), null);
  for (const writer of ['b', null]) t.equal(planVolume(seen({ writer }, machines))?.dismissed, copy('a').id);
  const dismissed = { copies: [copy('a', { state: 'outdated' }), copy('b')], dismissed: copy('a').id };
  t.has(planVolume(seen(dismissed, machines)), {
    copies: [{ node: 'b' }, { node: 'c' }],
    retired: { node: 'a' },
  });
  t.equal(planVolume(seen({}, machines.slice(0, 2))), null, 'it stays without another machine');
});
