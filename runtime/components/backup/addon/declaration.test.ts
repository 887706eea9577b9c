import t from 'tap';
import { addonsSchema } from '../../../config/addons/schema.ts';

const stored = (repository: string) =>
  addonsSchema.safeParse({ backup: { repository } }).data?.backup?.repository;

t.test('a bucket’s address is stored in a form that released versions accept', async (t) => {
  const regional = 's3:https://s3.eu-west-1.amazonaws.com/shops';
  t.equal(stored('s3://shops/prod'), 's3:https://s3.amazonaws.com/shops/prod');
  t.equal(stored('arn:aws:s3:::a.b'), 's3:https://s3.amazonaws.com/a.b');
  t.equal(stored('https://shops.s3.eu-west-1.amazonaws.com/prod'), `${regional}/prod`);
  t.equal(stored('s3:https://shops.s3.eu-west-1.amazonaws.com'), regional);
  t.equal(stored('s3:minio:9000/shops'), 's3:https://minio:9000/shops');
  for (const text of ['s3://minio:9000/b', 's3:id:key@a.test/b', 's3:/a/../b', 's3://'])
    t.equal(stored(text), undefined, text);
});

t.test('an address that released versions accept stays as it is', async (t) => {
  for (const text of ['', 's3:/mnt/usb', 's3:https://shops.s3.eu-west-1.amazonaws.com/prod/'])
    t.equal(stored(text), text);
});
