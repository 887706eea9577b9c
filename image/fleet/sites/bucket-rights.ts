/** Describes the rights of a site in the bucket, in the forms that S3 servers read. Pure. */

import type { Bucket } from '../../../runtime/components/bucket/bucket.ts';
import { imagesFolder } from '../../../runtime/components/fleet/format/images.ts';
import { backupFolderOf, type FileKind, pathOf } from '../../../runtime/components/fleet/format/layout.ts';
import type { SiteKey } from '../../../runtime/components/fleet/format/site-key.ts';

type Place = Pick<Bucket, 'name' | 'prefix'>;

function rightsOf({ name, prefix }: Place, site: string) {
  const files = (...kinds: FileKind[]) => kinds.map((kind) => `${name}/${prefix}${pathOf(kind, site)}`);
  return {
    read: [...files('report', 'configuration', 'request'), `${name}/${prefix}${imagesFolder}/*`],
    write: files('report', 'bundle'),
    /** The site may also list and delete these. */
    backups: `${prefix}${backupFolderOf(site)}*`,
  };
}

export function iamPolicyOf(place: Place, site: string) {
  const { read, write, backups } = rightsOf(place, site);
  const allow = (action: string, files: readonly string[]) => ({
    Effect: 'Allow',
    Action: [action],
    Resource: files.map((file) => `arn:aws:s3:::${file}`),
  });
  const own = `${place.name}/${backups}`;
  const Statement = [
    allow('s3:GetObject', [...read, own]),
    allow('s3:PutObject', [...write, own]),
    allow('s3:DeleteObject', [own]),
    { ...allow('s3:ListBucket', [place.name]), Condition: { StringLike: { 's3:prefix': [backups] } } },
  ];
  return { Version: '2012-10-17', Statement };
}

/** SeaweedFS compares the path of a file only with actions that have a wildcard. */
export function seaweedIdentityOf(place: Place, { name, credential }: SiteKey) {
  const { read, write, backups } = rightsOf(place, name);
  return {
    name: `site-${name}`,
    credentials: [{ accessKey: credential.id, secretKey: credential.secret }],
    actions: [
      ...read.map((file) => `Read:${file.replace(/\*$/, '')}*`),
      ...write.map((file) => `Write:${file}*`),
      ...['Read', 'Write', 'List'].map((action) => `${action}:${place.name}/${backups}`),
    ],
  };
}
