/** The node agent's interface to the site's shared images (`components/images`). */
import type { PodEvent } from '../events.ts';
import type { Credential } from './credentials.ts';

/** The builder's default host for images of the system. It is no registry. */
export const systemHost = 'trivet.local';
/** containerd's images have this label if they were unpacked from the copy of a system image. */
export const systemCopyLabel = 'trivet/system-copy';

export interface SiteSource {
  /** Returns the loaded or pushed image with this name. No registry is asked for such a name. */
  readonly findLoaded: (image: string) => Promise<OfferedImage | null>;
  /** Returns the image that another version of the system has under this name, on any machine. */
  readonly findOfSystem: (image: string) => Promise<OfferedImage | null>;
  /** Whether a workload, or the rollback of a release, needs the image. */
  readonly isWanted: (image: string) => boolean;
  /** Returns the image that pods of this namespace last used under this name, on any node. */
  readonly findPulled: (namespace: string, image: string) => OfferedImage | null;
  /** Gives containerd the layers that other nodes have. Never rejects. */
  readonly preparePull: (request: PullRequest) => Promise<PreparedPull>;
}

export interface OfferedImage {
  /** Null if the name belongs to the site itself, which lacks the image. */
  readonly digest: string | null;
  /** Afterwards, containerd has the image under its name. Rejects with full sentences. */
  readonly unpack: (signal: AbortSignal) => Promise<void>;
}

export interface PullRequest {
  readonly image: string;
  readonly credentials: readonly Credential[];
  readonly tell: (event: PodEvent) => void;
  /** Called when the registry has sent the manifest. */
  readonly onAnswer: () => void;
  readonly signal: AbortSignal;
}

/** Other nodes wait for the layers of this pull, until it stalls or is disposed. */
export interface PreparedPull extends AsyncDisposable {
  readonly onStall: () => void;
}
