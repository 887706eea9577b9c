import t from 'tap';
import { isAbandonedStart } from './pod-engine.ts';

t.test(
  'isAbandonedStart tells an interruption from a failure, and from a program that has run',
  async (t) => {
    const create = 'failed to create containerd task';
    t.ok(isAbandonedStart(`${create}: failed to create shim task: context canceled: unknown`));
    t.ok(isAbandonedStart(`${create}: failed to start shim: start failed: : signal: killed: unknown`));
    t.notOk(isAbandonedStart(`${create}: failed to create shim task: runc create failed: signal: killed`));
    t.notOk(isAbandonedStart('failed to start containerd task "a2cd": context canceled: unknown'));
  },
);
