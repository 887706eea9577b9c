/** Turns a bucket's address, as providers show it, into the form that all versions of a site read. Pure. */
import { type BucketLocation, locationSchema } from '../../../../runtime/components/bucket/bucket.ts';
import { validateCa } from '../../../../runtime/config/addons/validate-ca.ts';
import { amazonShortForm, parseBucket } from '../../../../runtime/config/buckets/parse-bucket.ts';
import { BuildError } from '../../../base/build-error.ts';

interface Typed {
  readonly address: string;
  readonly region: string | undefined;
  readonly ca: string;
}

/** @throws BuildError */
export function readAddress(typed: Typed): BucketLocation {
  const { address, region, host } = parseBucket(typed.address, typed.region);
  if (amazonShortForm.test(typed.address) && region === undefined)
    refuse('For a bucket at Amazon, add its --region. For another provider, use s3:https://HOST/BUCKET.');
  // These providers refuse a signature for another region. The others accept further names.
  if (host?.region && /Amazon|Wasabi|Scaleway/.test(host.provider) && region !== host.region)
    refuse(`The address names the region ${host.region}: leave out --region.`);
  const { data, error } = locationSchema.safeParse({ address, region, ca: typed.ca });
  if (error) refuse(`The ${error.issues[0]?.path.join()} ${error.issues[0]?.message}.`);
  if (validateCa('ca')(data.ca) !== null) refuse('--ca must name a file with only certificates, in PEM.');
  return data;
}

/** Returns a sentence if the provider's credentials cannot be limited to the files of one site. */
export function describeWideRights({ address }: BucketLocation): string | null {
  const { host } = parseBucket(address);
  if (host === null || host.canConfine) return null;
  return `${host.provider} cannot limit a credential to one site’s files. With one stolen device, a thief could overwrite the reports and orders of all sites.`;
}

function refuse(message: string): never {
  throw new BuildError('usage', message);
}
