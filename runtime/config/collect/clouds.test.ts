import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { type Dmi, dmiFields } from './cloud.ts';
import { cloudNames, clouds, findCloud } from './clouds.ts';
import { commonMachine, simulatedClouds } from './testing/simulated-clouds.ts';

/**
 * Returns the conditions for firmware fields in trivet-config.service. The unit starts if any condition
 * matches.
 */
function unitConditions(): readonly (readonly [field: keyof Dmi, pattern: string])[] {
  const unit = readFileSync(path.resolve('image/builder/units/system/trivet-config.service'), 'utf8');
  return [...unit.matchAll(/^ConditionFirmware=\|smbios-field\((\w+) \$= (\S+)\)$/gm)].map(
    ([, field = '', pattern = '']) => [field as keyof Dmi, pattern],
  );
}

const conditions = unitConditions();
const startsOn = (dmi: Dmi): boolean =>
  conditions.some(([field, pattern]) => path.matchesGlob(dmi[field] ?? '', pattern));

for (const name of cloudNames) {
  t.test(`findCloud recognizes the machines of ${name}, and the unit starts on them`, async (t) => {
    for (const firmware of simulatedClouds[name].firmware) {
      t.equal(findCloud(firmware)?.title, clouds[name].title, JSON.stringify(firmware));
      t.ok(startsOn(firmware), `trivet-config.service needs a condition for ${JSON.stringify(firmware)}`);
    }
    for (const firmware of clouds[name].firmware)
      t.ok(startsOn(firmware), `trivet-config.service needs a condition for ${JSON.stringify(firmware)}`);
  });
}

t.test(
  'findCloud returns null outside the known clouds, and the unit does not start on `commonMachine`',
  async (t) => {
    t.equal(findCloud({}), null);
    t.equal(findCloud(commonMachine), null);
    t.notOk(startsOn(commonMachine));
    t.equal(
      findCloud({ sys_vendor: 'Microsoft Corporation', product_name: 'Virtual Machine' }),
      null,
      "a Hyper-V machine without Azure's asset tag is not in Azure",
    );
    t.equal(findCloud({ product_serial: 'ec2e1916', product_uuid: '0c2e1916' }), null);
    t.equal(findCloud({ product_serial: 'PC-1', product_uuid: 'pc-1' }), null);
    await fc.assert(
      fc.property(fc.record(Object.fromEntries(dmiFields.map((field) => [field, fc.string()]))), (dmi) => {
        return findCloud(dmi) === null;
      }),
    );
  },
);
