/** Applies the manifests in this machine's image while this node leads and its list counts. */
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { resources } from '../controllers/client/places.ts';
import type { ControllerContext } from '../controllers/controller-context.ts';
import { type ClientOptions, clientAs, masterUser } from '../controllers/open-context.ts';
import type { Log } from '../logging/log.ts';
import { messageOf } from '../message-of.ts';
import { factsIn } from '../rollout/system-facts.ts';
import type { ImageFacts } from '../updates/device.ts';
import { isInForce } from './choose-list.ts';
import { imageInventory, inventoryPlace, problemsIn } from './inventory.ts';
import { hashOfManifests, type ManifestList, manifestsFile, readManifestList } from './manifest-list.ts';
import { manifestsManager, runManifests } from './run-manifests.ts';

export interface ImageManifestsOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly nodeName: () => string | null;
  readonly log: Log;
  /** Null if this machine runs no image of Trivet. */
  readonly image: Pick<ImageFacts, 'name' | 'version'> | null;
  /** The list in the image. Default: `manifestsFile`. */
  readonly file?: string;
}

export interface ImageManifests {
  /** A hash of the manifests; null if the image has none. */
  readonly hash: string | null;
  /** Keeps the manifests applied, until `context.signal` aborts. Writes only through `server`. */
  readonly lead: (context: ControllerContext, server: ClientOptions['server']) => void;
  /** Returns a sentence for each object that is not applied, on every node. */
  readonly warnings: () => Promise<readonly string[]>;
}

const userAgent = `${manifestsManager}/1`;
/** `trivet status` shows at most this many objects. The inventory has all of them. */
const maxWarnings = 5;

export function openManifests(options: ImageManifestsOptions): ImageManifests {
  const { server, nodeName, log, image, file = manifestsFile } = options;
  const hash = image === null ? null : hashOfManifests(file);
  const client = clientAs({ server, userAgent }, masterUser);
  return {
    hash,
    lead: (context, tracked) => {
      if (image === null || hash === null) return;
      const { name, version } = image;
      const list = readOrReport(`${name} ${version}`, file, log);
      if (list === null) return;
      void runManifests(context, {
        inventory: imageInventory,
        client: clientAs({ server: tracked, userAgent }, masterUser),
        list: async () => {
          const nodes = context.informers.of(resources.nodes);
          await nodes.synced;
          const own = nodeName();
          const others = nodes.lister.all().filter(({ metadata }) => metadata.name !== own);
          const facts = others.map(factsIn).filter((one) => one !== null);
          const published = own === null ? null : factsIn(nodes.lister.byKey(own));
          return isInForce({ name, version, hash }, published, facts) ? list : null;
        },
      });
    },
    warnings: async () => {
      const problems = problemsIn(await client.find(inventoryPlace(imageInventory)));
      const more = problems.length - maxWarnings;
      return [
        ...problems.slice(0, maxWarnings).map((problem) => `Not applied from the manifests: ${problem}`),
        ...(more > 0 ? [`${more} more objects of the manifests are not applied.`] : []),
      ];
    },
  };
}

function readOrReport(origin: string, file: string, log: Log): ManifestList | null {
  try {
    return readManifestList(origin, file);
  } catch (error) {
    log.error(
      `The manifests in ${file} are damaged, so they are not applied: build the image again. ${messageOf(error)}`,
    );
    return null;
  }
}
