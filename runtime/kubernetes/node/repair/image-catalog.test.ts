import { writeFileSync } from 'node:fs';
import t from 'tap';
import { diskMark } from '../../../base/files/disk-records.ts';
import { catalogDirectory } from './image-catalog.ts';

t.test("the catalog is on the disk that has containerd's data", async (t) => {
  const data = t.testdir({
    pods: {
      disks: {
        ssd: {},
        'disks.json': JSON.stringify([
          { name: 'ssd', use: ['images'], uuid: '1', isFormatted: true, problem: '' },
        ]),
      },
    },
  });
  const disk = `${data}/pods/disks/ssd`;
  t.equal(catalogDirectory(data, data), `${data}/image-catalog`, 'the disk is missing');
  writeFileSync(`${disk}/${diskMark}`, '');
  t.equal(catalogDirectory(data, disk), `${disk}/image-catalog`);
  t.equal(catalogDirectory(data, '/proc'), `${data}/image-catalog`, 'containerd uses another file system');
});
