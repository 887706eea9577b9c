import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { planPodRanges } from './plan-pod-ranges.ts';

function node(name: string, podCIDRs?: readonly string[]): ApiObject {
  return { kind: 'Node', apiVersion: 'v1', metadata: { name, uid: name }, spec: { podCIDRs } } as ApiObject;
}

/** Returns the ranges that each node gets. */
function planned(nodes: readonly ApiObject[], ipv4: string): readonly (readonly string[])[] {
  return planPodRanges(nodes, { ipv4, ipv6: 'fd42:1:2' }).map((write) => {
    const { body } = (write as unknown as { patch: { body: { spec: { podCIDRs: string[] } } } }).patch;
    return body.spec.podCIDRs;
  });
}

t.test('planPodRanges gives each node without ranges the first free ranges', async (t) => {
  const nodes = [node('a', ['10.42.1.0/24', 'fd42:1:2:1::/64']), node('b'), node('c')];
  t.same(planned(nodes, '10.42.0.0/16'), [
    ['10.42.2.0/24', 'fd42:1:2:2::/64'],
    ['10.42.3.0/24', 'fd42:1:2:3::/64'],
  ]);
});

t.test('planPodRanges uses all parts of a small range, and no address outside of it', async (t) => {
  const nodes = ['a', 'b', 'c', 'd', 'e'].map((name) => node(name));
  t.same(
    planned(nodes, '172.16.4.0/22').map(([range]) => range),
    ['172.16.5.0/24', '172.16.6.0/24', '172.16.7.0/24', '172.16.4.0/24'],
  );
});
