import t from 'tap';
import { copyConsistently } from './copy-consistently.ts';
import { rulesOf } from './pod-rules.ts';

const podWith = (annotations: Record<string, string>) => ({
  metadata: { name: 'db', annotations },
  spec: { containers: [{ name: 'main' }] },
});

/** Returns the passes, and the verdict. The pod starts after `startsAfter` passes. */
async function copy({ mode = 'freeze', bytes = 1e9, holds = [true], startsAfter = 0 }): Promise<string> {
  const passes: string[] = [];
  const { consistency } = await copyConsistently({
    backUp: async (options) =>
      JSON.stringify({ snapshot_id: passes.push(options[0] ?? 'all'), total_bytes_processed: bytes }),
    observe: async () =>
      passes.length < startsAfter
        ? { pods: [], runs: '' }
        : { pods: [podWith({ 'trivet/backup-mode': mode })], runs: 'db' },
    freezer: {
      whileFrozen: async (_pods, _seconds, work) => {
        const result = await work();
        passes.push(`[${passes.pop()}]`);
        return { result, hasHeld: holds.shift()! };
      },
    },
    freezeSeconds: 60,
    now: () => 0,
  });
  return `${passes.join(' ')} ${consistency}`;
}

t.test('pods are frozen only for the second pass', async (t) => {
  t.equal(await copy({}), 'all [--parent=1] frozen');
  t.equal(await copy({ bytes: 1 }), 'all [--force] frozen');
  t.equal(await copy({ mode: 'reread' }), 'all [--force] frozen');
  t.equal(await copy({ mode: 'live' }), 'all live');
  t.equal(await copy({ startsAfter: 9 }), 'all idle');
});

t.test('a pass during which a pod ran is repeated, or reported', async (t) => {
  t.equal(await copy({ startsAfter: 1 }), 'all [--parent=1] frozen');
  t.equal(await copy({ holds: [false, true] }), 'all [--parent=1] [--parent=2] frozen');
  t.equal(await copy({ holds: [false, false] }), 'all [--parent=1] [--parent=2] torn');
});

t.test('rulesOf reads both kinds of hooks, and names an invalid annotation', async (t) => {
  const hooks = {
    'trivet/backup-before': '[ -e x ]',
    'post.hook.backup.velero.io/command': '/thaw',
    'post.hook.backup.velero.io/timeout': '1m30s',
  };
  t.match(rulesOf(podWith(hooks)), {
    before: { command: ['sh', '-c', '[ -e x ]'], container: 'main' },
    after: { command: ['/thaw'], timeoutSeconds: 90 },
  });
  for (const name of ['mode', 'before', 'timeout', 'on-error', 'container'])
    t.throws(
      () => rulesOf(podWith({ ...hooks, [`trivet/backup-${name}`]: '["x' })),
      new RegExp(`backup-${name} of the pod db must`),
    );
});
