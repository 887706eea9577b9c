import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { processorsByZone, zoneHints, zoneLabel } from './zone-hints.ts';

function node(zone: string, cpu: string, status = 'True'): ApiObject {
  const metadata = { labels: zone === '' ? {} : { [zoneLabel]: zone } };
  return {
    kind: 'Node',
    apiVersion: 'v1',
    metadata,
    status: { allocatable: { cpu }, conditions: [{ type: 'Ready', status }] },
  };
}

/** The argument and the result have one letter per endpoint: its zone, and the zone that it serves. */
function hinted(zones: string, nodes: readonly ApiObject[]): string {
  const endpoints = [...zones].map((zone, index) => ({
    addresses: [`10.0.0.${index}`],
    zone,
    conditions: { ready: true },
  }));
  return [...zoneHints(endpoints, processorsByZone(nodes)).values()].join('');
}

t.test('zoneHints gives each zone endpoints in proportion to its processors', async (t) => {
  const equal = [node('a', '2'), node('b', '2000m')];
  t.equal(hinted('abab', equal), 'abab');
  t.equal(hinted('aaaa', equal), 'aabb');
  t.equal(hinted('aabb', [node('a', '6'), node('b', '2')]), 'aaba');
  t.equal(hinted('ab', [...equal, node('', '2', 'False')]), 'ab', 'only ready nodes count');
});

t.test('zoneHints gives no hints if an endpoint would be overloaded, or a zone is unknown', async (t) => {
  const equal = [node('a', '2'), node('b', '2')];
  t.equal(hinted('aab', equal), '');
  t.equal(hinted('aa', [node('a', '2')]), '');
  t.equal(hinted('ab', [...equal, node('', '2')]), '');
});
