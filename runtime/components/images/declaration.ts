/** Declares the component that keeps and shares the site’s container images. */
import type { Declaration } from '../declaration.ts';

export const images = {
  name: 'images',
  lease: 'workloads',
  hasMethods: true,
  problems: {
    ImageNotCopied: {
      command: 'trivet image list',
      help: 'A node cannot copy an image of the site. Check its free space, and that a node with the image is online.',
    },
    SystemImageNotKept: {
      help: 'A node cannot copy a container image out of its system, for [an update or a rollback](site-images.md#images-of-other-versions). Free space on its data partition. If its slot is damaged, load the image with `trivet image load`.',
    },
  },
} as const satisfies Declaration;
