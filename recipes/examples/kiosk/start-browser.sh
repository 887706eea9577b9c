# Shows $URL on the whole screen. If the compositor or the browser ends, so does the container.
set -eu

export HOME=/tmp XDG_RUNTIME_DIR=/tmp
# Open the devices directly. A container has no seat manager and no virtual terminal.
export LIBSEAT_BACKEND=noop
# Also start without a touch screen.
export WLR_LIBINPUT_NO_DEVICES=1
# Draw with the CPU, as --disable-gpu does for the browser.
export WLR_RENDERER=pixman

# The browser would show its error page.
until busybox wget -q -T 10 -O /dev/null "$URL"; do busybox sleep 2; done

# Chromium's own sandbox needs rights that an unprivileged container lacks.
# Without the longer timeout, a busy machine ends a process that is slow to start, and the page stays white.
exec cage -- /usr/lib/chromium/chromium --kiosk --ozone-platform=wayland --disable-gpu --no-sandbox \
  --no-first-run --disable-background-networking --disable-component-update --disable-features=Translate \
  --disable-pinch --ipc-connection-timeout=300 "$URL"
