/** The codes for problems of container images and their engine. */
import type { Entries } from '../entry.ts';

export const imageCodes = {
  ImageNotCopied: {
    command: 'trivet image list',
    help: 'A node cannot copy an image of the site. Check its free space, and that a node with the image is online.',
  },
  SystemImageNotKept: {
    help: 'A node cannot copy a container image out of its system, for [an update or a rollback](site-images.md#images-of-other-versions). Free space on its data partition. If its slot is damaged, load the image with `trivet image load`.',
  },
} as const satisfies Entries;
