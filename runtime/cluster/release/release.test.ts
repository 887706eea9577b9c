import t from 'tap';
import { encodeCommand } from '../../datastore/state-machine/command-codec.ts';
import { mayOutdatedWrite } from './outdated-writes.ts';
import { planRelease } from './plan-release.ts';

const updated = { name: 'a', report: { features: ['kubernetes-1.36'], isOnTrial: false } };

t.test('the switch needs the setting, and every member updated, online and not on trial', async (t) => {
  const ready = { current: '1.32', wanted: '1.36', members: [updated] } as const;
  t.strictSame(planRelease(ready), { release: '1.36', warning: null });
  t.match(planRelease({ ...ready, wanted: undefined }), { release: /^1.32$/, warning: /upgrade-kubernetes/ });
  t.strictSame(planRelease({ ...ready, wanted: '1.32' }), { release: '1.32', warning: null });
  t.match(planRelease({ ...ready, current: '1.36', wanted: '1.32' }), {
    release: /^1.36$/,
    warning: /cannot return/,
  });
  for (const [report, warning] of [
    [null, /b is offline/],
    [{ features: [], isOnTrial: false }, /b needs an update/],
    [{ ...updated.report, isOnTrial: true }, /b is trying/],
  ] as const) {
    const members = [updated, { name: 'b', report }];
    t.match(planRelease({ ...ready, members }), { release: /^1.32$/, warning });
    t.equal(planRelease({ ...ready, members, wanted: undefined }).warning, null);
  }
});

t.test('an outdated member writes its own Node and plain keys, but no other object', async (t) => {
  const mayDelete = (key: string): boolean => {
    const success = [{ operation: 'delete', key: Buffer.from(key) }] as const;
    const body = { kind: 'transaction', compare: [], success, failure: [] } as const;
    return mayOutdatedWrite(encodeCommand({ session: 1, sequence: 1, acknowledged: 0, body }), 'old');
  };
  const keys = [
    '/registry/minions/old',
    '/mine',
    '/registry/minions/older',
    '/registry/pods/a/b',
    '\0trivet/leaders/workloads',
  ];
  t.strictSame(keys.filter(mayDelete), keys.slice(0, 2));
});
