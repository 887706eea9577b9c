#!/bin/sh
# Answers the two requests to systemd that an update and a shutdown need. power-requests.ts is the other side.
case $1 in
reboot) : >/run/trivet/reboot ;;
is-system-running) [ -e /run/trivet/stopping ] && echo stopping || echo running ;;
*)
	echo 'A local node has no systemd.' >&2
	exit 1
	;;
esac
