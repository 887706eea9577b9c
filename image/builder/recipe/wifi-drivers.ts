/** The families of Wi-Fi chips that `kernel.wifiDrivers` can name. */

interface WifiDriver {
  readonly firmware: string;
  /**
   * Separated by spaces. A driver requests some of these by name when it starts, which the module files do
   * not show.
   */
  readonly modules: string;
  readonly stableModules?: string;
  readonly backportsModules?: string;
}

export const wifiDriverNames = ['intel', 'realtek', 'mediatek', 'qualcomm', 'broadcom'] as const;

export const wifiDrivers: Readonly<Record<(typeof wifiDriverNames)[number], WifiDriver>> = {
  intel: { firmware: 'firmware-iwlwifi', modules: 'iwlwifi iwlmvm iwldvm', backportsModules: 'iwlmld' },
  realtek: {
    firmware: 'firmware-realtek',
    modules: `rtl8xxxu rtl8188ee rtl8192ee rtl8723be rtl8821ae rtw88_8723de rtw88_8723du rtw88_8821ce
      rtw88_8821cu rtw88_8822be rtw88_8822bu rtw88_8822ce rtw88_8822cu rtw89_8851be rtw89_8852ae
      rtw89_8852be rtw89_8852bte rtw89_8852ce rtw89_8922ae`,
  },
  mediatek: {
    firmware: 'firmware-mediatek',
    modules: 'mt7601u mt76x0u mt76x2e mt76x2u mt7615e mt7663u mt7921e mt7921u mt7925e mt7925u',
  },
  qualcomm: {
    firmware: 'firmware-atheros',
    modules: 'ath9k ath10k_pci ath11k_pci ath12k qrtr-mhi',
    stableModules: 'michael_mic',
    backportsModules: 'ath12k_wifi7',
  },
  broadcom: { firmware: 'firmware-brcm80211', modules: 'brcmfmac brcmfmac-wcc brcmfmac-cyw brcmfmac-bca' },
};
