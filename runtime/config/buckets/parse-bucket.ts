/** Reads a bucket's address as providers and their tools show it, for fleets and for backups. Pure. */
import { type ProviderHost, recogniseHost } from './providers.ts';

export interface ParsedBucket {
  /**
   * `s3:https://HOST/BUCKET/PATH`. A text that names no bucket stays as it is, so the caller must validate
   * it.
   */
  readonly address: string;
  /** The given region, or else the one in the host. */
  readonly region: string | undefined;
  /** Null unless the host is that of a known provider. */
  readonly host: ProviderHost | null;
}

/** The prefixes with which Amazon's tools name a bucket without a host. */
export const amazonShortForm = /^(s3:\/\/|arn:aws:s3:::)/;

export function parseBucket(text: string, givenRegion?: string): ParsedBucket {
  // restic leaves out `https://`.
  const address = text
    .replace(amazonShortForm, 's3:s3.amazonaws.com/')
    .replace(/^s3:(?!\w+:\/\/|\/)/, 's3:https://');
  const url = URL.parse(address.replace(/^(s3:)?(?![\w:]+:\/\/)/, 'https://').replace(/^s3:/, ''));
  const host = url && recogniseHost(url.hostname);
  if (!url || !host) return { address, region: givenRegion, host: null };
  const region = givenRegion ?? host.region ?? undefined;
  // Amazon's global host only redirects to a bucket outside us-east-1, and sites follow no redirects.
  const isGlobal = host.endpoint === 's3.amazonaws.com' && region !== undefined;
  url.hostname = isGlobal
    ? `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`
    : host.endpoint;
  if (host.bucket !== null) url.pathname = `/${host.bucket}${url.pathname}`.replace(/\/$/, '');
  return { address: `s3:${url.href}`, region, host };
}
