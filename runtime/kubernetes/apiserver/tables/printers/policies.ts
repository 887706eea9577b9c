/** Printers for policies about pods, requests and objects, and for leases. Pure. */
import { booleanAt, isSet, listAt, numberAt, objectAt, stringAt } from '../../../api/objects/read-path.ts';
import { compareText, conditionOf, formatSelector } from '../format.ts';
import type { Printers } from '../printer.ts';
import { age, type Cell, type Column, column, name, nameOf, printer, text } from '../printer.ts';

const paramKind = column('ParamKind', (object) => {
  const kind = objectAt(object, 'spec', 'paramKind');
  if (!isSet(object, 'spec', 'paramKind')) return '<unset>';
  return `${stringAt(kind, 'apiVersion')}/${stringAt(kind, 'kind')}`;
});

const webhookConfigurations = printer([
  name,
  column('Webhooks', (object) => listAt(object, 'webhooks').length, {
    type: 'integer',
    description: 'Webhooks indicates the number of webhooks registered in this configuration',
  }),
  age,
]);

const admissionPolicyBindings = printer([
  name,
  text('PolicyName', 'spec.policyName'),
  column('ParamRef', (object) => {
    const reference = objectAt(object, 'spec', 'paramRef');
    const parameter = stringAt(reference, 'name');
    // If the reference has no namespace, the cell shows `*` instead.
    if (parameter !== '') return `${stringAt(reference, 'namespace') || '*'}/${parameter}`;
    return isSet(reference, 'selector') ? formatSelector(reference.selector) : '<unset>';
  }),
  age,
]);

export const policyPrinters: Printers = {
  'policy/poddisruptionbudgets': printer([
    name,
    column('Min Available', (object) => amount(object, 'minAvailable'), {
      description: 'The minimum number of pods that must be available.',
    }),
    column('Max Unavailable', (object) => amount(object, 'maxUnavailable'), {
      description: 'The maximum number of pods that may be unavailable.',
    }),
    column('Allowed Disruptions', (object) => numberAt(object, 'status', 'disruptionsAllowed'), {
      type: 'integer',
      description: 'Calculated number of pods that may be disrupted at this time.',
    }),
    age,
  ]),
  'scheduling.k8s.io/priorityclasses': printer([
    name,
    column('Value', (object) => numberAt(object, 'value'), { type: 'integer' }),
    column('Global-Default', (object) => booleanAt(object, 'globalDefault') ?? false, { type: 'boolean' }),
    age,
    text('PreemptionPolicy', 'preemptionPolicy'),
  ]),
  'node.k8s.io/runtimeclasses': printer([name, text('Handler', 'handler'), age]),
  'coordination.k8s.io/leases': printer([name, text('Holder', 'spec.holderIdentity'), age]),
  'admissionregistration.k8s.io/mutatingwebhookconfigurations': webhookConfigurations,
  'admissionregistration.k8s.io/validatingwebhookconfigurations': webhookConfigurations,
  'admissionregistration.k8s.io/mutatingadmissionpolicies': printer([
    name,
    column('Mutations', (object) => listAt(object, 'spec', 'mutations').length, { type: 'integer' }),
    paramKind,
    age,
  ]),
  'admissionregistration.k8s.io/validatingadmissionpolicies': printer([
    name,
    column('Validations', (object) => listAt(object, 'spec', 'validations').length, {
      type: 'integer',
      description: 'Validations indicates the number of validation rules defined in this configuration',
    }),
    paramKind,
    age,
  ]),
  'admissionregistration.k8s.io/validatingadmissionpolicybindings': admissionPolicyBindings,
  'admissionregistration.k8s.io/mutatingadmissionpolicybindings': admissionPolicyBindings,
  'flowcontrol.apiserver.k8s.io/flowschemas': {
    ...printer([
      name,
      text('PriorityLevel', 'spec.priorityLevelConfiguration.name'),
      column('MatchingPrecedence', (object) => numberAt(object, 'spec', 'matchingPrecedence')),
      text('DistinguisherMethod', 'spec.distinguisherMethod.type', '<none>'),
      age,
      column('MissingPL', (object) => stringAt(conditionOf(object, 'Dangling'), 'status') || '?', {
        description: 'references a broken or non-existent PriorityLevelConfiguration',
      }),
    ]),
    // Sort flow schemas in the order in which the server evaluates them.
    compare: (a, b) =>
      numberAt(a, 'spec', 'matchingPrecedence') - numberAt(b, 'spec', 'matchingPrecedence') ||
      compareText(nameOf(a), nameOf(b)),
  },
  'flowcontrol.apiserver.k8s.io/prioritylevelconfigurations': printer([
    name,
    text('Type', 'spec.type'),
    limit('NominalConcurrencyShares', 'nominalConcurrencyShares'),
    limit('Queues', 'limitResponse', 'queuing', 'queues'),
    limit('HandSize', 'limitResponse', 'queuing', 'handSize'),
    limit('QueueLengthLimit', 'limitResponse', 'queuing', 'queueLengthLimit'),
    age,
  ]),
};

function limit(title: string, ...path: readonly string[]): Column {
  return column(title, (object) => {
    const limited = objectAt(object, 'spec', 'limited');
    return isSet(limited, ...path) ? numberAt(limited, ...path) : '<none>';
  });
}

/** A number or a percentage. */
function amount(budget: unknown, field: string): Cell {
  if (!isSet(budget, 'spec', field)) return 'N/A';
  return stringAt(budget, 'spec', field) || String(numberAt(budget, 'spec', field));
}
