import t from 'tap';
import { withAccepted, withNames, withNewPeer } from '../arbiter.ts';
import { sampleCopy, sampleRecord } from '../testing/samples.ts';
import { planCopy } from './plan-copy.ts';

t.test('a clone makes way for a new copy only while its original is sound', async (t) => {
  const firstStep = (change: object, problem = '') => {
    const record = sampleRecord({
      copies: [sampleCopy('a', { problem }), sampleCopy('b', { state: 'new' })],
    });
    const seen = { node: 'b', record, origin: record.origin, files: { id: 1, record }, device: null };
    return planCopy({ ...seen, isClone: true, isPeerOnline: true, ...change } as never)[0]?.kind;
  };
  t.equal(firstStep({}), 'removeFiles');
  t.equal(firstStep({ isClone: false }), undefined);
  t.equal(firstStep({ isPeerOnline: false }), undefined);
  t.equal(firstStep({}, 'its files are missing'), undefined);
});

const oldPair = sampleRecord({
  writer: 'a',
  copies: [sampleCopy('a'), sampleCopy('b', { state: 'outdated' })],
});
const newPair = withNewPeer(oldPair, sampleCopy('a'), 'c');
const { origin } = oldPair;
const keeper = { node: 'a', record: newPair, origin, files: { id: 1, origin, record: oldPair } };

t.test('a node leaves its replaced peer before it forgets that peer', async (t) => {
  const stepsWhile = (connection: string) =>
    planCopy({ ...keeper, hasRightLink: false, device: { connection, disk: 'UpToDate' } } as never);
  for (const connection of ['Connected', 'SyncSource', 'WFConnection'])
    t.strictSame(stepsWhile(connection), [{ kind: 'disconnect' }], connection);
  t.strictSame(stepsWhile('StandAlone'), [{ kind: 'saveRecord' }]);
});

t.test('a failed disk is compared with the replaced peer, also after a restore', async (t) => {
  for (const present of [origin, 'restored/uid']) {
    const seen = { ...keeper, origin: present, hasFailed: true, device: null };
    const doubted = { ...oldPair, dismissed: undefined, origin: '', generation: 2 };
    t.has(planCopy(seen as never), [{ kind: 'record', record: doubted }], present);
    t.strictSame(planCopy({ ...seen, record: doubted } as never), [{ kind: 'saveRecord' }], 'only once');
  }
});

t.test('a failed disk that has moved is compared under the name of its new node', async (t) => {
  for (const before of [oldPair, newPair]) {
    const seen = { ...keeper, node: 'd', record: withNames(before, 'a', 'd'), hasFailed: true, device: null };
    const { copies } = withNames(oldPair, 'a', 'd');
    const doubted = { ...seen.record, copies, retired: null, origin: '', generation: before.generation + 1 };
    t.has(planCopy(seen as never), [{ record: doubted }]);
    t.strictSame(planCopy({ ...seen, record: doubted } as never), [{ kind: 'saveRecord' }], 'only once');
  }
});

t.test('a copy that 0.3.0 has accepted does not wait for its former peer after a disk error', async (t) => {
  const record = { ...withAccepted(oldPair, sampleCopy('a'), origin), acceptedGeneration: undefined };
  const [step] = planCopy({ ...keeper, record, hasFailed: true, device: null } as never);
  t.strictSame(step?.kind === 'record' && step.record.copies, record.copies);
});

t.test('accepting a copy settles an earlier disk error, but no later one', async (t) => {
  const accepted = withAccepted(oldPair, sampleCopy('a'), origin);
  for (const record of [accepted, withNewPeer(accepted, sampleCopy('a'), 'c')]) {
    const seen = { ...keeper, record, hasFailed: true, device: null };
    t.strictSame(planCopy(seen as never), [{ kind: 'attach' }]);
    t.has(planCopy({ ...seen, files: { id: 1, origin, record } } as never), [{ record: { origin: '' } }]);
  }
});

t.test('a failed disk is not compared with a copy that has yet to be made', async (t) => {
  const files = { id: 1, origin, record: newPair };
  const [step] = planCopy({ ...keeper, files, hasFailed: true, device: null } as never);
  t.strictSame(step?.kind === 'record' && step.record.copies, [sampleCopy('a')]);
});

t.test('after a restore, the replaced peer is compared although the disk error is forgotten', async (t) => {
  const [step] = planCopy({ ...keeper, origin: 'restored/uid', hasFailed: false, device: null } as never);
  t.strictSame(step?.kind === 'record' && step.record.copies, oldPair.copies);
});

t.test('the retired copy can still be accepted after the only current disk has failed', async (t) => {
  const files = { id: 1, origin, record: newPair };
  const [step] = planCopy({ ...keeper, files, hasFailed: true, device: null } as never);
  t.strictSame(step?.kind === 'record' && step.record.retired, oldPair.copies[1]);
});
