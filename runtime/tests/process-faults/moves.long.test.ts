/** Tests that machines whose addresses have changed find each other again by discovery alone. */
import { spawn } from 'node:child_process';
import path from 'node:path';
import t from 'tap';
import { longOnly } from '../../testing/long-run.ts';
import { sandboxWords } from './sandbox.ts';

t.setTimeout(900_000);
// Run two stories at a time: they mostly wait, and each has its own namespaces.
t.jobs = 2;

const main = path.join(import.meta.dirname, 'moves.ts');
const cannot = sandboxWords() === null && 'this user has no permission to create namespaces';

function run(...words: string[]): Promise<{ status: number | null; output: string }> {
  const child = spawn(process.execPath, [main, ...words], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  return new Promise((resolve) => child.once('close', (status) => resolve({ status, output })));
}

const stories = {
  multicast:
    'nodes find each other by multicast DNS after all of them were moved to another subnet while they were off',
  ipv6: 'nodes without IPv4 form a cluster, and find each other after their link-local addresses changed while they were off',
  names: 'nodes find each other by their host names after all of them got new addresses while they were off',
  services:
    'nodes find each other by the SRV records of a domain after all of them got new addresses while they were off',
  lease:
    'the cluster heals after the IPv4 address of a running follower changes, and then after the address of the leader changes',
  subnet:
    'the cluster heals when a running follower, and then the leader, can be reached only at its link-local IPv6 address',
  flood:
    'during a flood of false announcements, a cluster forms, accepts writes, finds a moved node, and uses only slightly more memory',
};

/**
 * `npm test` skips these stories, because discovery handles the addresses from all sources in the same way.
 */
const longStories = ['names', 'services'];

for (const [story, what] of Object.entries(stories)) {
  const isTooLong = longStories.includes(story) && longOnly.skip;
  t.test(what, { skip: cannot || isTooLong, buffered: true }, async (t) => {
    const { status, output } = await run(story);
    t.comment(output);
    t.equal(status, 0);
    t.match(output, /^formed after/m);
  });
}

t.test('moves refuses an unknown story', async (t) => {
  t.match(await run('nothing'), { status: 2, output: /name a story: multicast, / });
});
