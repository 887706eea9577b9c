/** Faults in the rules of replicated volumes. The simulation must find each one. */
import type { Patch } from '../mutations.ts';

const inFile = (name: string) => (find: string, replace: string) => ({
  file: `runtime/components/storage/${name}.ts`,
  find,
  replace,
});
const arbiter = inFile('arbiter');
const node = inFile('node/plan-copy');

export const mutations: Readonly<Record<string, Patch>> = {
  'a writer goes on alone without a record': arbiter(
    '? withPeerOutdated(record, node) : null',
    '? record : null',
  ),
  'any writer may go on alone': arbiter('isTrusted && hasAllWrites && record.writer === node', 'true'),
  'a deposed writer can connect again': arbiter(', generation: record.generation + 1 }', ' }'),
  'an outdated copy becomes the writer': node(
    "own.state === 'current' ? [...planPeer",
    'true ? [...planPeer',
  ),
  'a copy is current before it has caught up': node('if (!isMirrored(device)) return [];', ''),
  'a late copy counts as current': node("record.phase === 'blank' ? 'current' : 'partial'", "'current'"),
  'a failed disk stays current': node('seen.hasFailed || (device', '(device'),
  'a writer is deposed at once': node('aloneMilliseconds >= deposeMilliseconds', 'true'),
  'a fast failover does not wait for the link': node('aloneMilliseconds >= takeoverMilliseconds', 'true'),
  'an isolated writer keeps its pods': inFile('node/observed-copy')('isIsolated || ', ''),
  'a restored record needs no comparison': node('peer === undefined ? isWhole : isEqual', 'true'),
  'the other copy compares for the writer': node(
    'isMirrored(device) && !device.isPeerPrimary',
    'isMirrored(device)',
  ),
  'a restored pair of copies is not corrected': node('known.generation > record.generation', 'false'),
  'the only current copy is trusted after a disk error': node('(mayHaveFailed &&', '(false &&'),
};
