/** The limits and the status of the addon `remote-access`. */

/** The longest opening. A site that needs more has the setting `open=always`. */
export const maxOpenMinutes = 1_440;
export const usualOpenMinutes = 60;

export interface RemoteAccessStatus {
  /** The name from which the site's listeners on the relay are derived. */
  readonly listenerName: string;
  /** As `ssh-ed25519 AAAA…`. Null until this machine has the site's key. */
  readonly publicKey: string | null;
  readonly relay: string;
  readonly user: string;
  readonly isAlwaysOpen: boolean;
  /** The rest of the present opening; 0 if there is none. */
  readonly secondsLeft: number;
  /** The fingerprint of this machine's own key, as 64 hexadecimal digits. */
  readonly fingerprint: string;
  /** One sentence about this machine. */
  readonly text: string;
}
