# A part of observe-contact, which lists the input. Prints these words:
#
#   ask ADDRESS LINK    a gateway or neighbour that has not answered lately
#   joined              the machine has joined a Wi-Fi network
#   radio               somebody answers through Wi-Fi
#   router              a default gateway answers
#   member              a machine with a connection to the peer port answers
#   contact             the machine is a part of its site's network
function after(word, i) {
	for (i = 2; i < NF; i++) if ($i == word) return $(i + 1)
}
function prefix(address, bits, byte) {
	split(address, byte, ".")
	return int((((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]) / size_of(bits))
}
function size_of(bits, size) {
	for (size = 1; bits < 32; bits++) size *= 2
	return size
}
# The kernel remembers a new router after the set-up page has returned the address that it had from there.
function is_in_network(address, network, half) {
	if (address ~ /:/) return !routes4
	for (network in networks) {
		split(network, half, "/")
		if (prefix(address, half[2] + 0) == prefix(half[1], half[2] + 0)) return 1
	}
}
function ask(address, link) {
	if (!((address, link) in asked) && asks++ < 64) print "ask", address, link
	asked[address, link]
}

$1 == "link" { links[$2]; if ($3 == "up") up[$2] }
$1 == "wifi" { wants_wifi = 1 }
$1 == "route4" && after("dev") in links { routes4++ }
# A new router announces IPv6 also to a machine whose fixed IPv4 address is useless there.
($1 == "route4" || $1 == "route6" && !routes4) && after("via") && after("dev") in up { gateways[after("via"), after("dev")] }
$1 == "address" && $3 in up && !/trivet:setup/ { networks[$5]; if (/scope global/) has_address = 1 }
$1 == "socket" && $7 == "ESTABLISHED" && ($5 ~ /:7443$/ || $6 ~ /:7443$/) {
	sub(/^::ffff:/, "", $6)
	sub(/(%.*)?:[0-9]+$/, "", $6)
	peers[$6]
}
$1 == "neighbour" && $4 in up {
	if ($2 in peers) members[after("lladdr")]
	if (/ REACHABLE/) answers[$2, $4] = after("lladdr")
	else if (after("lladdr")) silent[$2, $4]
}

END {
	for (key in gateways) if (key in answers) router = 1; else { split(key, part, SUBSEP); ask(part[1], part[2]) }
	for (key in silent) { split(key, part, SUBSEP); ask(part[1], part[2]) }
	for (key in answers) {
		split(key, part, SUBSEP)
		if (answers[key] in members) member = 1
		else if (is_in_network(part[1])) visitor = 1
		else continue
		if (part[2] ~ /^wlan/) radio = 1
	}
	if ("wlan0" in up) print "joined"
	if (radio) print "radio"
	if (router) print "router"
	if (member) print "member"
	# A site without a router may be silent all night. It lacks nothing while its links are as they were set up.
	is_as_set_up = !routes4 && !(wants_wifi && "wlan0" in links && !("wlan0" in up))
	if (router || visitor || is_as_set_up && (member || has_address)) print "contact"
}
