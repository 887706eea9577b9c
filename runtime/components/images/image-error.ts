/** A failed operation on the site's images. The message consists of full sentences. */
import { AdminRefusal } from '../../admin/server.ts';

export type ImageErrorCode = 'invalid' | 'damaged' | 'missing' | 'full' | 'unavailable' | 'oneCopy' | 'inUse';

export class ImageError extends AdminRefusal {
  override readonly code: ImageErrorCode;

  constructor(code: ImageErrorCode, message: string) {
    super(code, message);
    this.code = code;
  }
}
