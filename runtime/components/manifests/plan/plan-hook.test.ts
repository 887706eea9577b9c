import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { planHelmReleases } from './plan-helm-releases.ts';
import { type HookFacts, planHook } from './plan-hook.ts';

const metadata = { name: 'a', annotations: { 'trivet/release': 'shop' } };
const job = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { ttlSecondsAfterFinished: 0 } };
const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
const wanted = (manifest: ApiObject) => ({
  key: 'a',
  manifest,
  place: null,
  live: manifest,
  appliedVersion: null,
});
const plan = (manifest: ApiObject, facts: Partial<HookFacts> = {}) =>
  planHook(
    { kind: 'run', event: 'pre-upgrade', hook: wanted(manifest) },
    { live: null, setId: 'own', run: '1', nowMilliseconds: 0, ...facts },
  );
const created = (manifest: ApiObject) => (plan(manifest) as { body: ApiObject }).body;

t.test('planHook reads the result of a Job, and repeats a failed one later', async (t) => {
  const ended = (type: string) => ({
    ...created(job),
    status: { conditions: [{ type, status: 'True', lastTransitionTime: '1970-01-01T00:00:00Z' }] },
  });
  t.strictSame(created(job).spec, {}, 'the Job does not delete itself');
  t.equal(plan(job, { live: ended('Complete') }).kind, 'done');
  t.equal(plan(job, { live: ended('Failed'), nowMilliseconds: 599_000 }).kind, 'wait');
  t.equal(plan(job, { live: ended('Failed'), nowMilliseconds: 600_000 }).kind, 'remove');
});

t.test('planHook interrupts only a changed Job, and deletes no data and no foreign object', async (t) => {
  const running = { live: created(job), run: '2' };
  t.equal(plan(job, running).kind, 'wait');
  t.same(plan({ ...job, spec: {} }, running), { kind: 'remove', propagation: 'Foreground' });
  t.match(plan(job, { live: job }), { kind: 'wait', reason: /Somebody else/ });
  t.equal(plan(claim, { live: created(claim), run: '2' }).kind, 'apply');
});

t.test('planHelmReleases upgrades only what is installed', async (t) => {
  const actionOf = (live: ApiObject, recorded = new Map()) =>
    planHelmReleases([wanted(live)], '2', recorded)[0]?.progress.action;
  t.equal(actionOf(job), 'upgrade');
  t.equal(actionOf(claim), 'install', 'a PVC outlives its chart');
  t.equal(actionOf(job, new Map([['shop', { run: '1', action: 'install', done: 1, total: 2 }]])), 'install');
});
