# Shows $URL on the whole screen. If the compositor or the browser ends, so does the container.
set -eu

export HOME=/tmp XDG_RUNTIME_DIR=/tmp
# Open the devices directly. A container has no seat manager and no virtual terminal.
export LIBSEAT_BACKEND=noop
# Also start without a touch screen.
export WLR_LIBINPUT_NO_DEVICES=1
# WebKit's own sandbox needs rights that an unprivileged container lacks.
export WEBKIT_DISABLE_SANDBOX_THIS_IS_DANGEROUS=1
# The default resolver needs GNOME's settings, which only the packages' scripts would compile.
export GIO_USE_PROXY_RESOLVER=dummy
export COG_PLATFORM_WL_VIEW_FULLSCREEN=1

# The browser would stay on its error page.
until busybox wget -q -T 10 -O /dev/null "$URL"; do busybox sleep 2; done

# The browser draws its first page at 1024x768, and may leave a black patch on it when it takes the screen's
# size. So an empty page comes first.
first=$(echo "<body bgcolor=black><meta http-equiv=refresh content=\"1;url=$URL\">" | busybox base64 -w 0)

exec cage -- cog --platform=wl --webprocess-failure=exit "data:text/html;base64,$first"
