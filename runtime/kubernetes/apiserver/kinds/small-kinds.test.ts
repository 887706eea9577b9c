/** Tests kinds that need only one test each. */
import t from 'tap';
import { apiServices } from './apiregistration/api-services.ts';
import { leases } from './coordination/leases.ts';
import { endpointSlices } from './discovery/endpoint-slices.ts';
import { events } from './events/events.ts';
import { runtimeClasses } from './node/runtime-classes.ts';
import { priorityClasses } from './scheduling/priority-classes.ts';
import { systemPriorityClasses } from './scheduling/system-priority-classes.ts';
import {
  created,
  errorsOfNew,
  errorsOfStatus,
  errorsOfUpdate,
  patched,
  withDefaults,
} from './testing/strategy-steps.ts';

t.test('leases lose the fields of coordinated leader election, and invalid leases are refused', async (t) => {
  const lease = {
    kind: 'Lease',
    apiVersion: 'coordination.k8s.io/v1',
    metadata: { name: 'l' },
    spec: { holderIdentity: 'h' },
  };
  t.same(created(leases, patched(lease, { spec: { strategy: 'OldestEmulationVersion' } })).spec, lease.spec);
  t.same(errorsOfNew(leases, patched(lease, { spec: { leaseDurationSeconds: 0, leaseTransitions: -1 } })), [
    'spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0',
    'spec.leaseTransitions: Invalid value: -1: must be greater than or equal to 0',
  ]);
  t.match(leases, { createsOnUpdate: true, needsVersion: true });
});

t.test('priority classes get the defaults of the API, and invalid ones are refused', async (t) => {
  const own = {
    kind: 'PriorityClass',
    apiVersion: 'scheduling.k8s.io/v1',
    metadata: { name: 'p' },
    value: 5,
  };
  t.match(created(priorityClasses, own), {
    preemptionPolicy: 'PreemptLowerPriority',
    metadata: { generation: 1 },
  });
  for (const system of systemPriorityClasses) t.same(errorsOfNew(priorityClasses, system), []);
  t.same(errorsOfNew(priorityClasses, { ...own, value: 1000000001, preemptionPolicy: 'Ask' }), [
    'value: Forbidden: maximum allowed value of a user defined priority is 1000000000',
    'preemptionPolicy: Unsupported value: "Ask": supported values: "PreemptLowerPriority", "Never"',
  ]);
  t.same(errorsOfNew(priorityClasses, patched(own, { metadata: { name: 'system-x' } })), [
    "metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for system use only. error: system-x is not a known system priority class",
  ]);
  t.same(errorsOfUpdate(priorityClasses, own, { value: 6 }), [
    'value: Forbidden: may not be changed in an update.',
  ]);
});

t.test('invalid runtime classes are refused, and old node labels in them cause a warning', async (t) => {
  const plain = { kind: 'RuntimeClass', apiVersion: 'node.k8s.io/v1', metadata: { name: 'r' }, handler: 'h' };
  const tolerations = [{ key: 'a' }, { key: 'a' }];
  t.same(
    errorsOfNew(runtimeClasses, {
      ...plain,
      overhead: { podFixed: { cpu: '-1' } },
      scheduling: { tolerations },
    }),
    [
      'overhead.limits[cpu]: Invalid value: "-1": must be greater than or equal to 0',
      'scheduling.tolerations[1]: Duplicate value: {"key":"a"}',
    ],
  );
  const nodeSelector = { 'beta.kubernetes.io/os': 'linux' };
  t.same(runtimeClasses.warn?.(created(runtimeClasses, { ...plain, scheduling: { nodeSelector } }), null), [
    'scheduling.nodeSelector: deprecated since v1.14; use "kubernetes.io/os" instead',
  ]);
  t.same(errorsOfUpdate(runtimeClasses, plain, { handler: 'i' }), [
    'handler: Invalid value: "i": field is immutable',
  ]);
});

t.test('endpoint slices get the defaults of the API, and invalid ones are refused', async (t) => {
  const slice = {
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata: { name: 's' },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'], deprecatedTopology: { a: 'b' } }],
    ports: [{ port: 80 }],
  };
  const whole = created(endpointSlices, slice);
  t.match(whole.ports, [{ name: '', protocol: 'TCP', port: 80 }]);
  t.notOk('deprecatedTopology' in (whole.endpoints as object[])[0]!);
  const endpoints = [
    { addresses: ['::1', '127.0.0.1'], hostname: 'A' },
    { addresses: [], hints: { forZones: [{ name: 'a' }, { name: 'a' }] } },
  ];
  const errors = errorsOfNew(endpointSlices, { ...slice, endpoints, ports: [{}, { protocol: 'X' }] });
  t.match(errors, [
    'endpoints[0].addresses[0]: Invalid value: "::1": must be a valid IPv4 address',
    'endpoints[0].addresses[0]: Invalid value: "::1": may not be in the loopback range (127.0.0.0/8, ::1/128)',
    'endpoints[0].addresses[1]: Invalid value: "127.0.0.1": may not be in the loopback range (127.0.0.0/8, ::1/128)',
    /^endpoints\[0\]\.hostname: Invalid value: "A": a lowercase RFC 1123 label/,
    'endpoints[1].addresses: Required value: must contain at least 1 address',
    'endpoints[1].hints.forZones[1].name: Duplicate value: "a"',
    'ports[1].name: Duplicate value: ""',
    'ports[1].protocol: Unsupported value: "X": supported values: "SCTP", "TCP", "UDP"',
  ]);
  const names = { addressType: 'FQDN', endpoints: [{ addresses: ['a.example.com.', 'a', 'a_b.c'] }] };
  t.match(errorsOfNew(endpointSlices, { ...slice, ...names }), [
    'endpoints[0].addresses[1]: Invalid value: "a": should be a domain with at least two segments separated by dots',
    /^endpoints\[0\]\.addresses\[2\]: Invalid value: "a_b\.c": a lowercase RFC 1123 subdomain/,
  ]);
  t.same(errorsOfNew(endpointSlices, patched(slice, { addressType: '' })), ['addressType: Required value']);
  t.same(
    errorsOfUpdate(endpointSlices, slice, {
      addressType: 'IPv6',
      endpoints: [{ addresses: ['2001:db8::1'] }],
    }),
    ['addressType: Invalid value: "IPv6": field is immutable'],
  );
  const labeled = endpointSlices.prepareUpdate?.(patched(whole, { metadata: { labels: { a: 'b' } } }), whole);
  t.equal(labeled?.metadata.generation, 1, 'a change of labels raises the generation');
});

t.test('invalid events of events.k8s.io are refused, and a note cannot be changed', async (t) => {
  const event = {
    kind: 'Event',
    apiVersion: 'events.k8s.io/v1',
    metadata: { name: 'e', namespace: 'd' },
    eventTime: '2026-01-01T00:00:00.000000Z',
    reportingController: 'c.io/x',
    reportingInstance: 'i',
    action: 'a',
    reason: 'r',
    type: 'Normal',
    regarding: { namespace: 'd' },
  };
  t.same(errorsOfNew(events, event), []);
  t.same(
    errorsOfNew(events, {
      ...event,
      type: 'Odd',
      deprecatedCount: 3,
      series: { count: 1, lastObservedTime: null },
    }),
    [
      'series.count: Invalid value: "": should be at least 2',
      'series.lastObservedTime: Required value',
      'type: Invalid value: "": has invalid value: Odd',
      'count: Invalid value: "": needs to be unset',
    ],
  );
  t.same(errorsOfUpdate(events, event, { note: 'other' }), [
    'message: Invalid value: "other": field is immutable',
  ]);
});

t.test('API services get their first status, and invalid ones are refused', async (t) => {
  const local = {
    kind: 'APIService',
    apiVersion: 'apiregistration.k8s.io/v1',
    metadata: { name: 'v1.g.io', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { group: 'g.io', version: 'v1', groupPriorityMinimum: 1000, versionPriority: 15 },
  };
  t.has(created(apiServices, local).status, {
    conditions: [
      { type: 'Available', status: 'True', reason: 'Local', lastTransitionTime: '2026-01-01T00:00:00Z' },
    ],
  });
  t.same(errorsOfNew(apiServices, local), []);
  const remote = patched(local, {
    spec: { service: { name: 's' }, insecureSkipTLSVerify: true, caBundle: 'AAAA' },
  });
  t.match(withDefaults(apiServices, remote).spec, { service: { port: 443 } });
  t.same(created(apiServices, remote).status, {});
  t.same(errorsOfNew(apiServices, remote), [
    'spec.service.namespace: Required value',
    'spec.insecureSkipTLSVerify: Invalid value: true: may not be true if caBundle is present',
  ]);
  t.same(
    errorsOfNew(
      apiServices,
      patched(local, { spec: { version: 'v2', versionPriority: 0, caBundle: 'AAAA' } }),
    ),
    [
      'metadata.name: Invalid value: "v1.g.io": must be `spec.version+"."+spec.group`: "v2.g.io"',
      'spec.versionPriority: Invalid value: 0: must be positive and less than 1000',
      'spec.caBundle: Invalid value: "3 bytes": local APIServices may not have a caBundle',
    ],
  );
  t.same(errorsOfStatus(apiServices, local, {}, { conditions: [{ type: 'Available', status: 'Yes' }] }), [
    'status.conditions[0].status: Unsupported value: "Yes": supported values: "True", "False", "Unknown"',
  ]);
});
