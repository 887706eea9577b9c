# Builds the shop around the machine. The test's own card moves into the phone's namespace, so that the machine has no
# contact through it. Port 23 of that card runs the test's commands, port 80 leads the phone to the set-up page, and
# two more ports lead an operator to the agent.
set -eu
ip=/usr/bin/ip
/usr/sbin/modprobe mac80211_hwsim radios=3
for name in router phone; do $ip netns add $name; done
/usr/sbin/iw phy "$(cat /sys/class/net/wlan1/phy80211/name)" set netns name router
/usr/sbin/iw phy "$(cat /sys/class/net/wlan2/phy80211/name)" set netns name phone
card=$(grep -l 52:54:00:00:00:99 /sys/class/net/*/address | cut -d/ -f5)
$ip link set "$card" netns phone
$ip -n phone address add 10.0.2.15/24 dev "$card"
$ip -n phone link set "$card" up

$ip -n router address add 198.51.100.1/24 dev wlan1
printf 'interface wlan1\nstart 198.51.100.20\nend 198.51.100.29\nlease_file /run/leases\npidfile /run/udhcpd.pid\nopt subnet 255.255.255.0\nopt router 198.51.100.1\n' >/run/udhcpd.conf
: >/run/leases

# Replaces the router's Wi-Fi network. $1 is the password.
cat >/run/start-router <<'END'
[ ! -e /run/hostapd.pid ] || { kill $(cat /run/hostapd.pid /run/udhcpd.pid); sleep 3; }
printf 'interface=wlan1\nhw_mode=g\nchannel=11\nssid=Kari & <Co>\nwpa=2\nwpa_key_mgmt=WPA-PSK\nrsn_pairwise=CCMP\nwpa_passphrase=%s\n' "$1" >/run/hostapd.conf
/usr/bin/ip netns exec router /usr/sbin/hostapd -B -P /run/hostapd.pid /run/hostapd.conf
/usr/bin/ip netns exec router /usr/bin/busybox udhcpd /run/udhcpd.conf
END

# Lets the phone look for the network $1 with the password $2.
cat >/run/start-phone <<'END'
[ ! -e /run/phone.pid ] || { kill $(cat /run/phone.pid); sleep 2; }
printf 'network={\nssid="%s"\npsk="%s"\nscan_freq=2412 2437 2462\n}\n' "$1" "$2" >/run/phone.conf
/usr/bin/ip netns exec phone /usr/sbin/wpa_supplicant -B -P /run/phone.pid -f /run/phone.log -i wlan2 -c /run/phone.conf
END

for port in 6443 7443; do
	$ip netns exec phone /usr/bin/busybox nc -ll -p $port -e /usr/bin/busybox nsenter -t 1 -n /usr/bin/busybox nc 127.0.0.1 $port &
done
$ip netns exec phone /usr/bin/busybox nc -ll -p 80 -e /usr/bin/busybox nc -w 10 192.168.77.1 80 &
exec $ip netns exec phone /usr/bin/busybox nc -ll -p 23 -e /usr/bin/busybox nsenter -t 1 -n /usr/bin/busybox sh
