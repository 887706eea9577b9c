/** The format of `/usr/lib/trivet/boot-loader/`, which `image/builder/boot/uefi.ts` writes. */
import * as z from 'zod';

/** The signed systemd-boot. */
export const programName = 'loader.efi';
export const descriptionName = 'loader.json';

export const descriptionSchema = z.object({
  /** The paths of the program on the boot partition, in the order in which they are replaced. */
  copies: z.array(z.string()).readonly(),
  /** The certificate of the program's signature: DER in base64. */
  certificate: z.string(),
  /** The program's Authenticode digest: SHA-256 in hexadecimal. */
  digest: z.string(),
  /** Whether the TPM has the key of the data partition, bound to the state of Secure Boot. */
  encryptsData: z.boolean(),
});

export type LoaderDescription = z.infer<typeof descriptionSchema>;

/** Takes the path that firmware starts. If shim is there, it starts the returned path. */
export function pathBehindShim(path: string): string {
  return path.replace(/BOOT(\w+\.EFI)$/, (_, suffix: string) => `grub${suffix.toLowerCase()}`);
}
