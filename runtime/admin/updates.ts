/** The administration methods by which `trivet update install` works together with the cluster. */

/** The largest piece of an update file in one request. */
export const updatePieceBytes = 512 * 1024;

/** `risk`: the restart would stop the cluster or a volume. `refused`: the version has failed at this site. */
export type RestartAnswer =
  { readonly kind: 'now' } | { readonly kind: 'wait' | 'risk' | 'refused'; readonly text: string };

declare module './methods.ts' {
  interface AdminMethods {
    /** Asks whether this machine may start the version that it has installed. It is sent again and again. */
    'update.restart': {
      params: { version: string; retry: boolean; force: boolean; waitedSeconds: number };
      result: RestartAnswer;
    };
    /** Begins or continues an upload. `head` has the file's first piece in base64. */
    'update.begin': {
      params: { sha256: string; sizeBytes: number; head: string; retry: boolean };
      result: { version: string; presentBytes: number };
    };
    'update.piece': { params: { sha256: string; offset: number; data: string }; result: Empty };
    /** Lets all machines install the uploaded file. */
    'update.offer': { params: { sha256: string }; result: Empty };
  }
}
