/** Printers for the kinds of dynamic resource allocation. Pure. */
import { isSet } from '../../../api/objects/read-path.ts';
import { isDeleted } from '../format.ts';
import type { Printers } from '../printer.ts';
import { age, column, name, printer, text } from '../printer.ts';

export const devicePrinters: Printers = {
  'resource.k8s.io/deviceclasses': printer([name, age]),
  'resource.k8s.io/resourceclaims': printer([name, column('State', claimState), age]),
  'resource.k8s.io/resourceclaimtemplates': printer([name, age]),
  'resource.k8s.io/resourceslices': printer([
    name,
    text('Node', 'spec.nodeName'),
    text('Driver', 'spec.driver'),
    text('Pool', 'spec.pool.name'),
    age,
  ]),
};

function claimState(claim: unknown): string {
  const states = {
    deleted: isDeleted(claim),
    allocated: isSet(claim, 'status', 'allocation'),
    reserved: isSet(claim, 'status', 'reservedFor'),
  };
  return (
    Object.entries(states)
      .flatMap(([state, holds]) => (holds ? state : []))
      .join(',') || 'pending'
  );
}
