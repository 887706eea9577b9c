/** The codes for problems of container images and their engine. */
import type { Entries } from '../entry.ts';

export const imageCodes = {
  ImageNotCopied: {
    command: 'trivet image list',
    help: 'A node cannot copy an image of the site. Check its free space, and that a node with the image is online.',
  },
} as const satisfies Entries;
