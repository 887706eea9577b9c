import { mkdirSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { earlierImagesOf, readRootImages } from '../../../runtime/kubernetes/node/engine/root-images.ts';
import { writeImage } from '../../../runtime/kubernetes/node/engine/testing/write-image.ts';
import { imagesDirectory } from '../../builder/containers/make-images.ts';
import { carryImages } from './carry-images.ts';

t.test('carryImages keeps the previous version, and wanted images of older ones', async (t) => {
  const directory = t.testdir();
  const system = (version: number) => path.join(directory, String(version));
  for (const version of [1, 2, 3, 4]) {
    for (const name of [`web:${version}`, 'same:1']) {
      const image = path.join(system(version), imagesDirectory, name.split(':')[0]!);
      mkdirSync(path.join(image, 'rootfs'), { recursive: true });
      writeImage(image, '', { name: `trivet.local/${name}` });
    }
    carryImages(system(version - 1), system(version), ['trivet.local/web:1']);
  }
  const { images } = readRootImages(earlierImagesOf(path.join(system(4), imagesDirectory)));
  t.strictSame(images.map(({ name }) => name).sort(), ['trivet.local/web:1', 'trivet.local/web:3']);
});
