/** Recognises the hosts of S3 providers, which can name a bucket and a region. Pure. */

export interface ProviderHost {
  readonly provider: string;
  /** The host without a bucket's name. */
  readonly endpoint: string;
  readonly bucket: string | null;
  readonly region: string | null;
  /** Whether its credentials can be limited to single files. */
  readonly canConfine: boolean;
}

/** `REGION` stands for a region's name. */
const providers: readonly { name: string; host: string; region?: string; canConfine: boolean }[] = [
  { name: 'Amazon S3', host: 's3.amazonaws.com', canConfine: true },
  { name: 'Amazon S3', host: 's3(-fips)?(.dualstack)?[.-]REGION.amazonaws.com(.cn)?', canConfine: true },
  { name: 'Backblaze B2', host: 's3.REGION.backblazeb2.com', canConfine: false },
  {
    name: 'Cloudflare R2',
    host: '[0-9a-f]{32}(.eu|.fedramp)?.r2.cloudflarestorage.com',
    region: 'auto',
    canConfine: false,
  },
  { name: 'DigitalOcean Spaces', host: 'REGION.digitaloceanspaces.com', canConfine: false },
  { name: 'Google Cloud Storage', host: 'storage.googleapis.com', region: 'auto', canConfine: true },
  { name: 'Hetzner', host: 'REGION.your-objectstorage.com', canConfine: true },
  { name: 'OVHcloud', host: 's3.REGION.io.cloud.ovh.net', canConfine: true },
  { name: 'Scaleway', host: 's3.REGION.scw.cloud', canConfine: true },
  { name: 'Wasabi', host: 's3(.REGION)?.wasabisys.com', canConfine: true },
];

/** Returns null for the host of any other server. */
export function recogniseHost(hostname: string): ProviderHost | null {
  for (const { name, host, region, canConfine } of providers) {
    const endpoint = host.replaceAll('.', '\\.').replace('REGION', '(?<region>[a-z0-9-]+)');
    const found = new RegExp(`^((?<bucket>.+)\\.)?(?<endpoint>${endpoint})$`).exec(hostname)?.groups;
    if (found === undefined) continue;
    return {
      provider: name,
      endpoint: found.endpoint!,
      bucket: found.bucket ?? null,
      region: found.region ?? region ?? null,
      canConfine,
    };
  }
  return null;
}
