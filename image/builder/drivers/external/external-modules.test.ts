import t from 'tap';
import { requireFirmwareKeys } from './external-modules.ts';

t.test('requireFirmwareKeys says why Secure Boot would refuse the modules', async (t) => {
  const lacking = '\nCONFIG_MODULE_SIG=y\nCONFIG_INTEGRITY_PLATFORM_KEYRING=y\n';
  const usual = `${lacking}CONFIG_LOAD_UEFI_KEYS=y\n`;
  const realTime = `${usual}CONFIG_EFI_DISABLE_RUNTIME=y\n`;
  t.doesNotThrow(() => requireFirmwareKeys(usual, 'quiet'));
  t.doesNotThrow(() => requireFirmwareKeys(realTime, 'quiet efi=runtime'));
  t.throws(() => requireFirmwareKeys(lacking, 'quiet'), /lacks CONFIG_LOAD_UEFI_KEYS/);
  t.throws(() => requireFirmwareKeys(realTime, 'quiet'), /efi=runtime/);
  for (const words of ['noefi', 'efi=runtime efi=debug,noruntime'])
    t.throws(() => requireFirmwareKeys(usual, words), /efi=runtime/);
});
