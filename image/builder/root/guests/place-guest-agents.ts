/**
 * Adds the guest agents of hypervisors to a root. Each folder here selects Debian's files in `contents.txt`,
 * and has its own ones in `files/`. udev starts an agent when it finds the hypervisor's device.
 */
import path from 'node:path';
import type { ImagePlan } from '../../plan/plan.ts';
import { guestAgentNames } from '../../recipe/guest-agents.ts';
import { addLibraries } from '../libraries.ts';
import { readList } from '../list-file.ts';
import { placeCopy, placeLink, placeTree } from '../place.ts';
import { listTree, selectPaths } from '../select.ts';

export const guestFileDirectories = ['shared', ...guestAgentNames].map(filesOf);

export async function placeGuestAgents(
  tree: string,
  packageTree: string,
  { guestAgents, architecture }: Pick<ImagePlan, 'guestAgents' | 'architecture'>,
): Promise<void> {
  if (guestAgents.length === 0) return;
  const available = await listTree(packageTree);
  for (const name of ['shared', ...guestAgents]) {
    const list = `${name}/contents.txt`;
    const patterns = await readList(new URL(list, import.meta.url));
    const selected = selectPaths(available, patterns, architecture, `guests/${list}`);
    for (const file of selected) await placeCopy(tree, file, path.join(packageTree, file));
    await addLibraries(tree, selected, [packageTree], architecture);
    await placeTree(tree, filesOf(name));
  }
  const clock = 'trivet-host-clock.service';
  await placeLink(tree, `usr/lib/systemd/system/multi-user.target.wants/${clock}`, `../${clock}`);
}

function filesOf(name: string): string {
  return path.join(import.meta.dirname, name, 'files');
}
