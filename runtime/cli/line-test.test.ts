import t from 'tap';
import { judge, note } from '../agent/administration/hardware/finding.ts';
import { deviceObject } from '../config/devices-schema.ts';
import { judgeMachine } from './line-test.ts';

t.test('judgeMachine tells faults from remarks, and looks for the devices of the application', async (t) => {
  const findings = [
    note('machine', 'PC'),
    judge('disk', 'fast', false),
    judge('power', 'low', 'fix'),
    judge('clock', 'wrong', 'set'),
  ];
  const items = [
    deviceObject('present', { path: '/dev/null' }),
    deviceObject('absent', { path: '/dev/no-such-device' }),
    { kind: 'ConfigMap', metadata: { name: 'other' } },
  ];
  t.strictSame(judgeMachine(findings, JSON.stringify({ items })), {
    faults: ['power: low; fix'],
    remarks: ['clock: wrong; set'],
    missingDevices: ['absent'],
  });
});
