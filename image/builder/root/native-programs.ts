/**
 * Places the small C programs of `image/builder/native/` in a tree. One program has several jobs. The name it
 * is invoked under selects the job.
 */
import { placeCopy, placeLink } from './place.ts';

const program = 'usr/lib/trivet/native';
const names: Readonly<Record<string, string>> = {
  'usr/lib/trivet/helper': 'native',
  'usr/lib/trivet/drbd-handler': 'native',
  'usr/lib/trivet/cni/trivet': '../native',
  'usr/lib/trivet/cni/loopback': '../native',
  // containerd looks for plugins here, where pods can add their own.
  'opt/cni/bin/trivet': '/usr/lib/trivet/native',
  'opt/cni/bin/loopback': '/usr/lib/trivet/native',
};

/** @param file the compiled program. */
export async function placeNativePrograms(tree: string, file: string): Promise<void> {
  await placeCopy(tree, program, file);
  for (const [link, target] of Object.entries(names)) await placeLink(tree, link, target);
}
