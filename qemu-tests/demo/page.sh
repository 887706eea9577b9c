#!/usr/bin/busybox sh
# A page that shows which machine answers. page.yaml sets NODE_NAME.
busybox mkdir -p /run/page
echo "<!doctype html><title>Trivet</title><h1>Hello from $NODE_NAME</h1>" >/run/page/index.html
echo 'server.port = 8080
server.document-root = "/run/page"
server.upload-dirs = ("/run")
index-file.names = ("index.html")' >/run/page.conf
# BusyBox's web server starts a process for each request, which is too slow on an emulated machine.
# lighttpd does not. It exits at once on SIGTERM, without finishing its requests.
exec /usr/sbin/lighttpd -D -f /run/page.conf
