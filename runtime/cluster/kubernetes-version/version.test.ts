import t from 'tap';
import { encodeCommand } from '../../datastore/state-machine/command-codec.ts';
import { mayOutdatedWrite } from './version-duty.ts';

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
