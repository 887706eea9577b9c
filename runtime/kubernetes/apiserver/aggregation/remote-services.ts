/** The group-versions that extension servers serve, according to the stored APIServices. */
import type { Store } from '../../../datastore/store.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import { isSet, numberAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import type { APIService } from '../../api/schemas/generated/types/apiregistration-v1.ts';
import { mirrorObjects } from '../storage/mirror.ts';

export interface RemoteService {
  readonly group: string;
  readonly version: string;
  readonly groupPriority: number;
  readonly versionPriority: number;
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  /** Certificates of the trusted authorities in PEM; '' for those that Node.js trusts. */
  readonly authorities: string;
  /** True if the server's certificate is not verified. */
  readonly skipsVerification: boolean;
  readonly isAvailable: boolean;
}

export const apiServicesPrefix = '/registry/apiregistration.k8s.io/apiservices/';
const httpsPort = 443;

/** @param onChange called after every change of an APIService that refers to an extension server */
export function followRemoteServices(store: Store, onChange: () => void) {
  const known = new Map<string, RemoteService>();
  const mirror = mirrorObjects(store, apiServicesPrefix, {
    onPut: (object) => {
      const service = readRemoteService(object);
      const name = object.metadata.name ?? '';
      if (service === null && !known.delete(name)) return;
      if (service !== null) known.set(name, service);
      onChange();
    },
    onRemove: ({ metadata: { name = '' } }) => {
      if (known.delete(name)) onChange();
    },
  });
  return {
    /** Returns null if no extension server serves the group-version. */
    of: (group: string, version: string) => known.get(`${version}.${group}`) ?? null,
    all: () => [...known.values()],
    close: mirror.close,
  };
}

/**
 * @param object an APIService
 * @returns null if the APIService names no service, because this server then serves the group-version itself
 */
export function readRemoteService(object: ApiObject): RemoteService | null {
  const spec = objectAt(object, 'spec');
  if (!isSet(spec.service)) return null;
  const bundle = stringAt(spec, 'caBundle');
  return {
    group: stringAt(spec, 'group'),
    version: stringAt(spec, 'version'),
    groupPriority: numberAt(spec, 'groupPriorityMinimum'),
    versionPriority: numberAt(spec, 'versionPriority'),
    namespace: stringAt(spec, 'service', 'namespace'),
    name: stringAt(spec, 'service', 'name'),
    port: numberAt(spec, 'service', 'port') || httpsPort,
    authorities: Buffer.from(bundle, 'base64').toString('utf8'),
    skipsVerification: spec.insecureSkipTLSVerify === true,
    isAvailable: hasCondition(object as APIService, 'Available'),
  };
}
